using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Win32.SafeHandles;
using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Engine.Volumes.Transfer;

/// <summary>Sends a directory or a file of a client to an empty volume, as a move sends a volume. Blocking.</summary>
public sealed class TreeUpload
{
    private const int SectorSize = 512;

    private readonly string _folder;
    private readonly Func<byte[], bool> _skips;

    /// <summary>The path of a single file in the volume, or <c>null</c> for a directory.</summary>
    private readonly byte[]? _file;
    private readonly byte[] _state;

    /// <param name="path">Is no symbolic link.</param>
    /// <param name="name">The name that a single file gets.</param>
    /// <param name="omitted">The relative paths that are left out of a directory.</param>
    /// <exception cref="IOException">A directory cannot be read.</exception>
    public TreeUpload(string path, string name, IEnumerable<string> omitted, CancellationToken cancellation)
    {
        if (Directory.Exists(path))
        {
            var left = omitted.Select(PathOf).ToList();
            (_folder, _skips) = (path, inner => left.Exists(other => other.SequenceEqual(inner)));
        }
        else
        {
            var only = PathOf(Path.GetFileName(path));
            (_folder, _file, _skips) = (Path.GetDirectoryName(path)!, PathOf(name), inner =>
                inner.Length > 0 && !inner.SequenceEqual(only)
            );
        }

        (Size, _state) = Survey(cancellation);
    }

    /// <summary>The bytes of content, without holes.</summary>
    public long Size { get; }

    /// <summary>A receiver keeps nothing of a tree that lacks its end, which is written only if no file has changed meanwhile.</summary>
    /// <exception cref="IOException">A file cannot be read, or has changed.</exception>
    public void WriteTo(Stream output, CancellationToken cancellation)
    {
        using var root = OpenRoot(_folder);
        var writer = new TreeWriter(output);
        var sender = TreeSender.ToEmpty(writer, cancellation);
        TreeWalk.Run(root, (entry, folder, name) => sender.Write(Renamed(entry), folder, name), _skips, cancellation);
        if (!Survey(cancellation).State.SequenceEqual(_state))
        {
            throw new IOException("it has changed while it was sent: stop the program that writes to it");
        }

        writer.Finish();
    }

    private static byte[] PathOf(string relative) => Encoding.UTF8.GetBytes($"/{relative}".Replace('/', '\0'));

    private TreeEntry Renamed(TreeEntry entry) => _file is not null && entry.Path.Length > 0 ? entry with { Path = _file } : entry;

    /// <summary>Returns the size, and a hash of all paths with their times of change.</summary>
    private (long Size, byte[] State) Survey(CancellationToken cancellation)
    {
        using var root = OpenRoot(_folder);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var size = 0L;
        TreeWalk.Visit(root, TreeWalk.Self, [], Add, _skips, cancellation);
        return (size, hash.GetHashAndReset());

        void Add(SafeFileHandle folder, byte[] name, byte[] path, in Stat stat)
        {
            hash.AppendData(path);
            if (stat.Kind == S_IFREG)
            {
                size += (long)Math.Min(stat.Size, stat.Blocks * SectorSize) / Math.Max(1, stat.Links);
                hash.AppendData(
                    MemoryMarshal.AsBytes<long>([(long)stat.Inode, (long)stat.Size, stat.Changed.Seconds, stat.Changed.Nanoseconds])
                );
            }
        }
    }
}
