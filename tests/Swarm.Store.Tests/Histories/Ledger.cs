using System.IO.Hashing;
using Swarm.Store.Consensus;

namespace Swarm.Store.Tests.Histories;

/// <summary>A replicated state that is the digest of all entries that it has applied, with their order.</summary>
internal sealed class Ledger : IReplicatedState
{
    /// <summary>Makes a snapshot long enough for several chunks.</summary>
    private const int Padding = 700;

    internal ulong Digest { get; private set; }

    internal static ulong Add(ulong digest, long index, ReadOnlySpan<byte> entry) => XxHash3.HashToUInt64(entry, (long)digest + index);

    public void Apply(long index, long term, ReadOnlyMemory<byte> entry) => Digest = Add(Digest, index, entry.Span);

    public Action<Stream> Capture()
    {
        byte[] bytes = [.. new byte[Padding], .. BitConverter.GetBytes(Digest)];
        return stream => stream.Write(bytes);
    }

    public void Restore(Stream snapshot)
    {
        var bytes = new byte[Padding + sizeof(ulong)];
        snapshot.ReadExactly(bytes);
        Digest = BitConverter.ToUInt64(bytes, Padding);
    }
}
