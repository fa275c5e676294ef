using Swarm.Store.Consensus.Raft.Disk;

namespace Swarm.Store.Tests.Histories;

/// <summary>A file of a <see cref="VolatileDisk"/>.</summary>
internal sealed class VolatileFile(byte[] synced, Action beforeChange) : IDiskFile
{
    /// <summary>A disk writes this many bytes completely or not at all.</summary>
    private const int Sector = 512;

    private byte[] _synced = synced;
    private byte[] _cached = [.. synced];

    public long Length => _cached.Length;

    public int Read(Span<byte> buffer, long offset)
    {
        var rest = _cached.AsSpan((int)Math.Min(offset, Length));
        var count = Math.Min(buffer.Length, rest.Length);
        rest[..count].CopyTo(buffer);
        return count;
    }

    public void Write(ReadOnlySpan<byte> content, long offset)
    {
        beforeChange();
        Array.Resize(ref _cached, (int)Math.Max(Length, offset + content.Length));
        content.CopyTo(_cached.AsSpan((int)offset));
    }

    public void Truncate(long length)
    {
        beforeChange();
        Array.Resize(ref _cached, (int)length);
    }

    public void Sync()
    {
        beforeChange();
        _synced = [.. _cached];
    }

    public void DropCache() { }

    public void Dispose() { }

    internal VolatileFile AfterKill(Action announce) => new(_synced, announce) { _cached = [.. _cached] };

    /// <summary>The length and each sector are either as they were synced, or as they were written.</summary>
    internal VolatileFile AfterPowerCut(World world, Action announce)
    {
        var left = new byte[world.OneOf(_synced, _cached).Length];
        for (var at = 0; at < left.Length; at += Sector)
        {
            var source = world.OneOf(_synced, _cached);
            if (at < source.Length)
            {
                source.AsSpan(at, Math.Min(Sector, Math.Min(source.Length, left.Length) - at)).CopyTo(left.AsSpan(at));
            }
        }

        return new VolatileFile(left, announce);
    }
}
