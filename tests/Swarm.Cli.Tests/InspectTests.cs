using Microsoft.AspNetCore.Http;

namespace Swarm.Cli.Tests;

/// <summary>Output, errors and exit statuses that scripts depend on.</summary>
public sealed class InspectTests
{
    private const string Container =
        """{"Id":"abc","State":{"Status":"running"},"Config":{"Labels":{"a":"1"}},"HostConfig":{"CapAdd":null}}""";

    [Theory]
    [InlineData("{{.State.Health}} {{json .State.Health}} {{.Config.StopSignal}}", 0, "<nil> null \n", "")]
    [InlineData("{{.HostConfig.CapAdd}} {{json .HostConfig.CapAdd}}", 0, "[] null\n", "")]
    [InlineData("{{.Config.Labels.b}}", 0, "<no value>\n", "")]
    [InlineData("{{.Volumes}}", 1, "\n", "template parsing error: template: :1: map has no entry for key \"Volumes\"\n")]
    [InlineData("{{json .Volumes}}", 1, "\n", "template parsing error: template: :1: map has no entry for key \"Volumes\"\n")]
    public async Task Template_can_use_fields_that_the_engine_omits(string format, int status, string output, string error)
    {
        await using var engine = await FakeEngine.AnsweringAsync(200, Container);
        Assert.Equal(new ClientRun(status, output, error), await RunAsync(engine, "inspect", "-f", format, "abc"));
    }

    [Theory]
    [InlineData("inspect")]
    [InlineData("stop")]
    [InlineData("volume", "rm")]
    public async Task Empty_name_is_rejected_without_a_request(params string[] command)
    {
        await using var engine = await FakeEngine.AnsweringAsync(200, "[]");
        var run = await RunAsync(engine, [.. command, ""]);
        Assert.Equal((1, "invalid name or ID: value is empty\n"), (run.Status, run.Error));
        Assert.Empty(engine.Requests);
    }

    [Fact]
    public async Task Image_ids_are_listed_once_for_each_tag()
    {
        await using var engine = await FakeEngine.AnsweringAsync(200, """[{"Id":"sha256:abc","RepoTags":["a:1","b:1"]}]""");
        Assert.Equal("abc\nabc\n", (await RunAsync(engine, "images", "-q")).Output);
    }

    [Fact]
    public async Task Container_list_shows_images_without_digest()
    {
        await using var engine = await FakeEngine.AnsweringAsync(200, """[{"Id":"c","Image":"busybox:latest@sha256:abc"}]""");
        Assert.Equal("busybox:latest\n", (await RunAsync(engine, "ps", "--format", "{{.Image}}")).Output);
        Assert.Equal("busybox:latest@sha256:abc\n", (await RunAsync(engine, "ps", "--no-trunc", "--format", "{{.Image}}")).Output);
    }

    [Fact]
    public async Task Start_names_the_containers_that_failed()
    {
        await using var engine = await FakeEngine.StartAsync(context =>
        {
            context.Response.StatusCode = context.Request.Path.Value!.Contains("/good/", StringComparison.Ordinal) ? 204 : 404;
            return context.Response.StatusCode == 204 ? Task.CompletedTask : context.Response.WriteAsync("""{"message":"missing"}""");
        });
        var run = await RunAsync(engine, "start", "one", "good", "two");
        Assert.Equal("good\n", run.Output);
        Assert.EndsWith("\nError: failed to start containers: one, two\n", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("load -i /nonexistent/file", "open /nonexistent/file: no such file or directory\n")]
    [InlineData("load -i /nonexistent", "open /nonexistent: no such file or directory\n")]
    [InlineData("run --rm -it busybox", "the input device is not a TTY\n")]
    [InlineData("help nosuch", "unknown help topic: nosuch\n")]
    public async Task Errors_have_dockers_messages(string line, string message)
    {
        await using var engine = await FakeEngine.AnsweringAsync(200, "{}");
        Assert.Equal(new ClientRun(1, "", message), await RunAsync(engine, line.Split(' ')));
    }

    [Theory]
    [InlineData("run busybox", 125, "docker: Cannot connect to the Docker daemon at unix:///nonexistent.")]
    [InlineData("run --dns bad busybox", 125, "invalid argument \"bad\" for \"--dns\" flag: IP address is not correctly formatted: bad")]
    [InlineData("run --env-file /nonexistent/e busybox", 125, "docker: open /nonexistent/e: no such file or directory")]
    [InlineData("run -d -a stdout busybox", 1, "conflicting options: cannot specify both --attach and --detach")]
    [InlineData("version -f {{.Server.Version}}", 1, "Cannot connect to the Docker daemon at unix:///nonexistent.")]
    [InlineData("ps", 1, "Cannot connect to the Docker daemon at unix:///nonexistent.")]
    public async Task Exit_status_distinguishes_errors_of_the_client(string line, int status, string message)
    {
        var run = await ClientRun.OfAsync("docker", ["--config", "/nonexistent", "-H", "unix:///nonexistent", .. line.Split(' ')]);
        Assert.Equal(status, run.Status);
        Assert.StartsWith(message, run.Error, StringComparison.Ordinal);
    }

    private static Task<ClientRun> RunAsync(FakeEngine engine, params string[] words) =>
        ClientRun.OfAsync("docker", ["--config", "/nonexistent", "-H", engine.Client.Endpoint.Text, .. words]);
}
