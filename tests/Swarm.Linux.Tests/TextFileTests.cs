namespace Swarm.Linux.Tests;

public sealed class TextFileTests
{
    [Theory]
    [InlineData("", "")]
    [InlineData("EFBBBF", "")]
    [InlineData("EFBBBFC3A4", "ä")]
    [InlineData("FFFEE400", "ä")]
    [InlineData("FEFF00E4", "ä")]
    [InlineData("FFFE0000E4000000", "ä")]
    [InlineData("0000FEFF000000E4", "ä")]
    [InlineData("EFBFBD", "\uFFFD")]
    public void Byte_order_mark_chooses_the_encoding(string bytes, string text) => Assert.Equal(text, Read(bytes));

    [Theory]
    [InlineData("FF", "line 1: invalid UTF-8")]
    [InlineData("EFBB", "line 1: invalid UTF-8")]
    [InlineData("610AEFBF", "line 2: invalid UTF-8")]
    [InlineData("FFFE0A0000D86100", "line 2: invalid UTF-16")]
    [InlineData("FFFE0A0061", "line 2: invalid UTF-16")]
    [InlineData("0A006100", "line 2: invalid NUL")]
    public void Invalid_bytes_are_refused_with_their_line(string bytes, string detail) =>
        Assert.StartsWith(detail, Assert.Throws<TextFileException>(() => Read(bytes)).Detail);

    private static string Read(string bytes) => TextFile.Read(new MemoryStream(Convert.FromHexString(bytes)), "file");
}
