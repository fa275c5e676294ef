namespace Swarm.Cli.Tests;

/// <summary>What an engine or its nodes have chosen does not drive the terminal.</summary>
public sealed class ForeignTextTests
{
    private const string Text = @"a\u001b]0;MARK\u0007\u009b\r";

    [Theory]
    [InlineData("node ls", 500, $$"""{"message": "{{Text}}"}""")]
    [InlineData("node inspect --pretty n", 200, $$"""{"ID": "n", "Description": {"Engine": {"EngineVersion": "{{Text}}"} } }""")]
    [InlineData("diff c", 200, $$"""[{"Path": "{{Text}}", "Kind": 0}]""")]
    [InlineData("top c", 200, $$"""{"Titles": ["CMD"], "Processes": [["{{Text}}"]]}""")]
    [InlineData("events", 200, $$"""{"Type": "node", "Action": "update", "Actor": {"Attributes": {"name": "{{Text}}"} } }""")]
    [InlineData("volume ls --format table{{.Label`a`}}", 200, $$"""{"Volumes": [{"Name": "v", "Labels": {"a": "{{Text}}"} }]}""")]
    public async Task Control_characters_are_replaced(string line, int status, string answer)
    {
        var run = await RunAsync(line, status, answer);
        Assert.Contains("]0;MARK", run.Output + run.Error, StringComparison.Ordinal);
        Assert.DoesNotContain(run.Output + run.Error, letter => char.IsControl(letter) && letter is not ('\n' or '\t'));
    }

    [Fact]
    public async Task Value_that_a_script_asks_for_is_unchanged()
    {
        var run = await RunAsync("volume inspect --format {{.Name}} v", 200, $$"""{"Name": "{{Text}}"}""");
        Assert.Equal("a\e]0;MARK\a\u009b\r\n", run.Output);
    }

    [Fact]
    public async Task Errors_do_not_repeat_the_password_of_an_address()
    {
        var run = await ClientRun.OfAsync("docker", ["run", "--memory", "https://bob:SECRET@a.test", "busybox"]);
        Assert.Contains("https://bob:xxxxx@a.test", run.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("SECRET", run.Error, StringComparison.Ordinal);
    }

    private static async Task<ClientRun> RunAsync(string line, int status, string answer)
    {
        await using var engine = await FakeEngine.AnsweringAsync(status, answer);
        return await ClientRun.OfAsync("docker", ["--host", engine.Client.Endpoint.Text, .. line.Split(' ')]);
    }
}
