using Swarm.Engine;

namespace Swarm.Contracts.Tests;

public sealed class ByteSizeTests
{
    [Theory]
    [InlineData("0", 0)]
    [InlineData("1024", 1024)]
    [InlineData("100b", 100)]
    [InlineData("64k", 64L << 10)]
    [InlineData("64M", 64L << 20)]
    [InlineData("64mb", 64L << 20)]
    [InlineData("64MiB", 64L << 20)]
    [InlineData("1.5 g", 1536L << 20)]
    [InlineData("2TB", 2L << 40)]
    [InlineData("1p", 1L << 50)]
    [InlineData(" 1g ", 1L << 30)]
    [InlineData("9223372036854775807", long.MaxValue)]
    public void Size_is_converted_to_bytes_with_binary_units(string text, long bytes)
    {
        Assert.True(ByteSize.TryParse(text, out var parsed));
        Assert.Equal(bytes, parsed);
    }

    [Theory]
    [InlineData("")]
    [InlineData("m")]
    [InlineData("-1m")]
    [InlineData("1,5m")]
    [InlineData("1 2m")]
    [InlineData("1q")]
    [InlineData("1bb")]
    [InlineData("1mi")]
    [InlineData("1mbit")]
    [InlineData("9223372036854775808")]
    [InlineData("99999999999t")]
    [InlineData("99999999999999999999999999p")]
    public void Invalid_or_oversized_text_is_rejected(string text) => Assert.False(ByteSize.TryParse(text, out _));
}
