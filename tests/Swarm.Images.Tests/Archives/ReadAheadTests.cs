using Swarm.Images.Archives;

namespace Swarm.Images.Tests.Archives;

public sealed class ReadAheadTests
{
    [Fact]
    public void Content_is_read_completely_and_in_order()
    {
        var content = new byte[5_000_000];
        new Random(1).NextBytes(content);
        using var ahead = new ReadAhead(new MemoryStream(content));
        using var copy = new MemoryStream();
        ahead.CopyTo(copy);
        Assert.Equal(content, copy.ToArray());
    }

    [Fact]
    public void Input_errors_reach_the_reader()
    {
        using var ahead = new ReadAhead(new DigestingStream(new MemoryStream(new byte[1000]), limit: 999));
        Assert.Throws<InvalidDataException>(() => ahead.CopyTo(Stream.Null));
    }

    [Fact]
    public void Disposal_stops_reading_the_input()
    {
        var input = new EndlessStream();
        using (var ahead = new ReadAhead(input))
        {
            ahead.ReadExactly(new byte[10]);
        }

        var read = input.Count;
        Assert.InRange(read, 10, 16 << 20);
        Assert.Equal(read, input.Count);
    }

    private sealed class EndlessStream : ReadOnlyStream
    {
        public long Count { get; private set; }

        public override int Read(Span<byte> buffer)
        {
            Count += buffer.Length;
            return buffer.Length;
        }
    }
}
