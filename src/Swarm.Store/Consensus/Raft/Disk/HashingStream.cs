using System.IO.Hashing;
using Swarm.Linux;

namespace Swarm.Store.Consensus.Raft.Disk;

/// <summary>Writes through to a stream and appends the XxHash128 of the written bytes as a trailer.</summary>
internal sealed class HashingStream(Stream output) : SequentialStream
{
    private readonly XxHash128 _hash = new();

    public override bool CanRead => false;
    public override bool CanWrite => true;

    internal void WriteTrailer() => output.Write(_hash.GetCurrentHash());

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        _hash.Append(buffer);
        output.Write(buffer);
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Flush() => output.Flush();
}
