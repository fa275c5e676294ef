namespace Swarm.Model.Tests;

public sealed class VisibleTextTests
{
    [Theory]
    [InlineData("disk \e[1;31mfull\e[0m\r\n", "disk full")]
    [InlineData("\e]8;;file:///notes\e\\link\e]8;;\e\\ \e(Bend", "link end")]
    [InlineData("\e]0;title\atypo\be\a", "type")]
    [InlineData("10%\r20%\tgrün 🐝", "10% 20%\tgrün 🐝")]
    [InlineData("one\e]0;unfinished\ntwo\e[2J\e[H", "one\ntwo")]
    [InlineData("\b[31m <b>", "[31m <b>")]
    public void Escape_sequences_go_and_the_text_stays(string output, string visible) =>
        Assert.Equal(visible, TerminalText.Visible(output));

    [Theory]
    [InlineData("hunter22", "key=hun\e[1mter22")]
    [InlineData("hunter\r\n22", "key=hunter\r\n22")]
    public void Secret_is_masked_whatever_control_characters_it_has(string secret, string output) =>
        Assert.Equal("key=***", TerminalText.Visible(output, text => text.Replace(secret, "***", StringComparison.Ordinal)));
}
