namespace Swarm.Agent.Tests;

public sealed class FailureOutputTests
{
    [Theory]
    [InlineData("a\nb\r\n\nc\nd\n", "", "b | c | d")]
    [InlineData("wrong pin 123", "123\n", "wrong pin ***")]
    [InlineData("login with hunter22 failed {", "{\n\"key\": \"hunter22\"\n}", "login with *** failed {")]
    public void Last_lines_are_joined_without_secrets(string output, string secret, string expected) =>
        Assert.Equal(expected, FailureOutput.Of(output, [secret]));

    [Fact]
    public void Secret_is_hidden_before_the_line_is_cut() =>
        Assert.DoesNotContain("22", FailureOutput.Of("hunter22" + new string('x', 298), ["hunter22"]), StringComparison.Ordinal);
}
