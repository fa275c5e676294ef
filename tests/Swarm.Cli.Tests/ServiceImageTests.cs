namespace Swarm.Cli.Tests;

public sealed class ServiceImageTests
{
    [Theory]
    [InlineData("0123456789ab", "0123456789ab")]
    [InlineData("db", "db:latest")]
    public async Task Name_gets_a_tag_but_a_short_id_does_not(string image, string sent)
    {
        await using var engine = await FakeEngine.AnsweringAsync(201, """{"ID":"id1"}""");

        var command = $"--config /nonexistent -H {engine.Client.Endpoint.Text} service create --detach --no-resolve-image {image}";
        await ClientRun.OfAsync("swarm", command.Split(' '));

        Assert.Contains(
            $"\"Image\":\"{sent}\"",
            engine.Requests.Single(request => request.Method == "POST").Body,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("--image=", "--image needs the name")]
    [InlineData("--with-registry-auth", "needs --image")]
    public async Task Command_does_not_start_with_another_image_than_was_asked_for(string flag, string error)
    {
        await using var engine = await FakeEngine.AnsweringAsync(200, """{"ExecID":"e1"}""" + "\n");

        var run = await ClientRun.OfAsync(
            "swarm",
            $"--config /nonexistent -H {engine.Client.Endpoint.Text} service run {flag} web".Split(' ')
        );

        Assert.Equal(125, run.Status);
        Assert.Contains(error, run.Error, StringComparison.Ordinal);
        Assert.DoesNotContain(engine.Requests, request => request.Method == "POST");
    }
}
