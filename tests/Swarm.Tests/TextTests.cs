using Swarm.Cli.OwnCommands;
using Swarm.Contracts.Values;
using Swarm.Engine;

namespace Swarm.Tests;

public sealed class TextTests
{
    [Theory]
    [InlineData("512m", 512L << 20)]
    [InlineData("1.5g", 1536L << 20)]
    [InlineData("64KiB", 64L << 10)]
    [InlineData("100", 100)]
    [InlineData("100b", 100)]
    public void Sizes_are_read_in_binary_units(string text, long bytes)
    {
        Assert.True(ByteSize.TryParse(text, out var size));
        Assert.Equal(bytes, size);
    }

    [Theory]
    [InlineData("")]
    [InlineData("m")]
    [InlineData("1q")]
    [InlineData("-1m")]
    [InlineData("99999999999t")]
    public void Malformed_sizes_are_rejected(string text) => Assert.False(ByteSize.TryParse(text, out _));

    [Theory]
    [InlineData(0, "0B")]
    [InlineData(999, "999B")]
    [InlineData(4_260_000, "4.26MB")]
    public void Sizes_are_printed_in_decimal_units(long bytes, string text) => Assert.Equal(text, HumanUnits.Size(bytes));

    [Fact]
    public void Columns_are_as_wide_as_their_widest_cell_and_lines_end_without_spaces()
    {
        var output = new StringWriter { NewLine = "\n" };
        var table = new TextTable("A", "B");
        table.Add("a longer cell", "");
        table.Add("…", "x");
        table.Write(output);
        Assert.Equal("A               B\na longer cell\n…               x\n", output.ToString());
    }

    [Fact]
    public void Wide_characters_take_two_columns_and_control_characters_become_spaces()
    {
        var output = new StringWriter { NewLine = "\n" };
        var table = new TextTable("A", "B");
        table.Add("日本語🐳", "x");
        table.Add("e\u0301", "y");
        table.Add("a\n\e[2J\t", "z");
        table.Write(output);
        Assert.Equal("A          B\n日本語🐳   x\ne\u0301          y\na  [2J     z\n", output.ToString());
    }
}
