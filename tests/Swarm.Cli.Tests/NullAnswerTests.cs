namespace Swarm.Cli.Tests;

/// <summary>Go encodes a list to which nothing was added as null.</summary>
public sealed class NullAnswerTests
{
    [Theory]
    [InlineData("diff box")]
    [InlineData("ps")]
    [InlineData("images")]
    [InlineData("history app")]
    [InlineData("rmi app")]
    [InlineData("search app")]
    [InlineData("network ls")]
    [InlineData("service ls")]
    [InlineData("stack ls")]
    [InlineData("secret ls")]
    [InlineData("config ls")]
    public async Task Null_is_an_empty_list(string command)
    {
        var expected = await RunAsync(command, "[]");
        Assert.Equal(expected with { Status = 0 }, await RunAsync(command, "null"));
    }

    [Theory]
    [InlineData("volume ls", """{"Volumes":null,"Warnings":null}""")]
    [InlineData("container top box", """{"Titles":["PID"],"Processes":null}""")]
    [InlineData("system df", """{"LayersSize":0,"Images":null,"Containers":null,"Volumes":null,"BuildCache":null}""")]
    [InlineData("system df -v", """{"LayersSize":0,"Images":null,"Containers":null,"Volumes":null,"BuildCache":null}""")]
    [InlineData("system prune -f", """{"ContainersDeleted":null,"NetworksDeleted":null,"ImagesDeleted":null,"CachesDeleted":null}""")]
    [InlineData("create app", """{"Id":"box","Warnings":null}""")]
    [InlineData("container update --cpus 1 box", """{"Warnings":null}""")]
    public async Task Null_in_a_field_is_an_empty_list(string command, string answer)
    {
        var run = await RunAsync(command, answer);
        Assert.Equal((0, ""), (run.Status, run.Error));
    }

    [Fact]
    public async Task Null_is_no_object() =>
        Assert.Contains("returned null", (await RunAsync("volume create", "null")).Error, StringComparison.Ordinal);

    private static async Task<ClientRun> RunAsync(string command, string answer)
    {
        await using var engine = await FakeEngine.AnsweringAsync(200, answer);
        return await ClientRun.OfAsync("swarm", ["--config", "/nonexistent", "-H", engine.Client.Endpoint.Text, .. command.Split(' ')]);
    }
}
