using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Registry;
using static Swarm.Images.Archives.DirectoryCalls;
using static Swarm.Images.Archives.FileCalls;

namespace Swarm.Builder.Copying;

/// <summary>
/// Hashes what a copy of a file or directory would contain: names, types, modes, content, link targets, devices and
/// capabilities. Excludes times, and includes owners only if the copy keeps them. A content counts by its own digest, so
/// that a file with a known digest is not read.
/// </summary>
internal sealed class TreeHash : IDisposable
{
    private const int MaxDepth = 512;
    private const int ChunkSize = 256 * 1024,
        MaxPending = 16 * 1024;

    /// <summary>Separates these hashes from those of earlier versions, which contained the contents themselves.</summary>
    private const int Version = -2;

    /// <summary>Marks the end of a directory, and a capability. No length is negative.</summary>
    private const int EndOfFolder = -1,
        Capability = -3;

    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly IncrementalHash _content = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

    /// <summary>Collects small values, because each call of the hash function has a fixed cost.</summary>
    private readonly ArrayBufferWriter<byte> _pending = new();
    private readonly CopySource _source;
    private readonly CancellationToken _cancellation;

    private TreeHash(CopySource source, CancellationToken cancellation) => (_source, _cancellation) = (source, cancellation);

    /// <summary>Returns "file:HEX" or "dir:HEX".</summary>
    /// <exception cref="EngineException">404: the source does not exist.</exception>
    public static string Of(CopySource source, CancellationToken cancellation)
    {
        if (source.Identity is { } identity && source.Excluded.IsEmpty)
        {
            return "dir:" + Digest.Of(Encoding.UTF8.GetBytes($"{identity}\n{source.Path}")).Hex;
        }

        using var root = OpenRoot(source.Root);
        using var hash = new TreeHash(source, cancellation);
        hash.AddNumber(Version);
        if (source.Downloaded)
        {
            hash.AddNumber(1); // archives are extracted from a context but not from a URL
        }

        if (source.Below is not null)
        {
            hash.AddBytes(Encoding.UTF8.GetBytes(source.Below));
        }

        var path = Encoding.UTF8.GetBytes(source.Path);
        using var handle = OpenInRoot(root, path, O_PATH, out var errno) ?? throw Failure("open", path, errno);
        var stat = StatOf(handle);
        if (stat.Kind == S_IFDIR)
        {
            using var folder = OpenInRoot(root, path, O_DIRECTORY, out errno) ?? throw Failure("open", path, errno);
            hash.AddFolder(folder, [], 1);
            return "dir:" + hash.Finish();
        }

        hash.AddHeader(Encoding.UTF8.GetBytes(source.Name), stat);
        if (stat.Kind == S_IFREG)
        {
            using var file = OpenInRoot(root, path, O_NONBLOCK, out errno) ?? throw Failure("open", path, errno);
            hash.AddBytes(source.Digests?.Find(stat.Inode)?.Digest ?? hash.DigestOf(file, path));
        }

        return "file:" + hash.Finish();
    }

    public void Dispose()
    {
        _hash.Dispose();
        _content.Dispose();
    }

    private string Finish()
    {
        _hash.AppendData(_pending.WrittenSpan);
        return Convert.ToHexStringLower(_hash.GetHashAndReset());
    }

    private void AddFolder(SafeFileHandle folder, byte[] path, int depth)
    {
        if (depth > MaxDepth)
        {
            throw EngineException.BadRequest($"directories are nested more than {MaxDepth} levels deep");
        }

        var entries = Entries(folder);
        entries.Sort(static (left, right) => left.Name.AsSpan().SequenceCompareTo(right.Name));
        foreach (var (name, inode) in entries)
        {
            byte[] below = path.Length == 0 ? name : [.. path, (byte)'/', .. name];
            if (_source.Digests?.Find(inode) is { } known)
            {
                if (!_source.Skips(below, isFolder: false))
                {
                    // The files of a client's folder have no attributes, and their owners are not kept.
                    AddHeader(name, new Stat { Mode = (ushort)(S_IFREG | known.File.Mode), Size = (ulong)known.File.Size });
                    AddBytes(known.Digest);
                }
            }
            else if (TryStat(folder, name, out var stat) && !_source.Skips(below, stat.Kind == S_IFDIR))
            {
                AddMember(folder, name, below, stat, depth);
            }
        }

        AddNumber(EndOfFolder);
    }

    private void AddMember(SafeFileHandle folder, byte[] name, byte[] path, in Stat stat, int depth)
    {
        _cancellation.ThrowIfCancellationRequested();
        AddHeader(name, stat);
        if (ExtendedAttributeCalls.GetAt(folder, name, "security.capability") is { } capability)
        {
            AddNumber(Capability);
            AddBytes(capability);
        }

        if (stat.Kind == S_IFLNK)
        {
            AddBytes(ReadLink(folder, name));
        }
        else if (stat.Kind == S_IFREG)
        {
            using var file = OpenAt(folder, name, O_NONBLOCK, out var errno) ?? throw Failure("open", name, errno);
            AddBytes(DigestOf(file, name));
        }
        else if (stat.Kind == S_IFDIR)
        {
            using var child = OpenAt(folder, name, O_DIRECTORY, out var errno) ?? throw Failure("open", name, errno);
            AddFolder(child, path, depth + 1);
        }
    }

    private void AddHeader(byte[] name, in Stat stat)
    {
        AddBytes(name);
        AddNumber(stat.Mode);
        AddNumber(((long)stat.DeviceMajor << 32) | stat.DeviceMinor);
        AddNumber(stat.Kind == S_IFREG ? (long)stat.Size : 0);
        if (_source.KeepsOwner)
        {
            AddNumber(((long)stat.Uid << 32) | stat.Gid);
        }
    }

    private byte[] DigestOf(SafeFileHandle file, byte[] name)
    {
        var chunk = ArrayPool<byte>.Shared.Rent(ChunkSize);
        for (int read; (read = Read(file, chunk, name)) > 0; )
        {
            _cancellation.ThrowIfCancellationRequested();
            _content.AppendData(chunk, 0, read);
        }

        ArrayPool<byte>.Shared.Return(chunk);
        return _content.GetHashAndReset();
    }

    private void AddBytes(ReadOnlySpan<byte> bytes)
    {
        AddNumber(bytes.Length);
        _pending.Write(bytes);
    }

    private void AddNumber(long number)
    {
        if (_pending.WrittenCount >= MaxPending)
        {
            _hash.AppendData(_pending.WrittenSpan);
            _pending.ResetWrittenCount();
        }

        BinaryPrimitives.WriteInt64BigEndian(_pending.GetSpan(sizeof(long)), number);
        _pending.Advance(sizeof(long));
    }
}
