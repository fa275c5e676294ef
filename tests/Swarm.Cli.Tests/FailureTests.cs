using System.Text;

namespace Swarm.Cli.Tests;

/// <summary>No input ends in a stack trace.</summary>
public sealed class FailureTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("swarm-failures-");

    private string Configuration => Path.Combine(_folder.FullName, "config.json");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("fail", false)]
    [InlineData("--debug fail", true)]
    public async Task Unexpected_exception_is_an_internal_error(string line, bool hasStack)
    {
        using var error = new MemoryStream();
        var command = new OwnCommand("fail", "", (_, _) => throw new InvalidOperationException("a bug"));
        var streams = new StandardStreams(Stream.Null, Stream.Null, error);

        Assert.Equal(1, await new CommandLine("swarm", [command]).RunAsync(line.Split(' '), streams, TimeProvider.System, default));

        var lines = Encoding.UTF8.GetString(error.ToArray()).TrimEnd().Split('\n');
        Assert.Matches("^internal error: .*InvalidOperationException: a bug", lines[0]);
        Assert.Equal(hasStack, lines.Length > 1);
    }

    [Fact]
    public async Task Output_that_cannot_be_written_is_reported()
    {
        using var error = new MemoryStream();
        var streams = new StandardStreams(Stream.Null, new FullStream(), error);
        Assert.Equal(1, await new CommandLine("docker", []).RunAsync(["--version"], streams, TimeProvider.System, default));
        Assert.Equal("no space\n", Encoding.UTF8.GetString(error.ToArray()));
    }

    [Fact]
    public async Task Failure_keeps_its_status_if_the_error_cannot_be_written()
    {
        var streams = new StandardStreams(Stream.Null, new FullStream(), new FullStream());
        Assert.Equal(1, await new CommandLine("docker", []).RunAsync(["--version"], streams, TimeProvider.System, default));
    }

    [Fact]
    public async Task Answer_that_is_not_JSON_is_reported()
    {
        await using var engine = await FakeEngine.AnsweringAsync(200, "<html>");
        var run = await RunAsync("-H", engine.Client.Endpoint.Text, "stack", "ls");
        Assert.Equal(1, run.Status);
        Assert.StartsWith("the engine's answer is not the JSON that this client expects", run.Error);
    }

    [Theory]
    [InlineData("")]
    [InlineData("[]")]
    [InlineData("""{"auths":3,"credHelpers":{"r.example":5},"credsStore":[],"cliPluginsExtraDirs":[1],"currentContext":{}}""")]
    [InlineData("""{"proxies":{"default":{"httpProxy":1}}}""")]
    [InlineData("""{"auths":{},"auths":{}}""")]
    public async Task Values_of_the_wrong_type_in_the_configuration_are_ignored(string text)
    {
        File.WriteAllText(Configuration, text);
        await using var engine = await FakeEngine.AnsweringAsync(201, """{"Id":"abc"}""");
        Assert.Equal(0, (await RunAsync("-H", engine.Client.Endpoint.Text, "create", "r.example/a")).Status);
        Assert.Equal(0, (await RunAsync("logout", "r.example")).Status);
        Assert.Equal(0, (await RunAsync("--help")).Status);
    }

    [Fact]
    public async Task Configuration_that_is_not_JSON_is_refused_with_its_line()
    {
        File.WriteAllText(Configuration, "{\n\"currentContext\": \"\\ud83d\"}");
        var run = await RunAsync("context", "show");
        Assert.Equal(1, run.Status);
        Assert.StartsWith($"{Configuration}:2: invalid JSON", run.Error);
    }

    [Fact]
    public async Task Pull_continues_without_a_login_if_the_credential_helper_is_missing()
    {
        File.WriteAllText(Configuration, """{"credsStore":"nowhere"}""");
        await using var engine = await FakeEngine.AnsweringAsync(200, "");
        var run = await RunAsync("-H", engine.Client.Endpoint.Text, "pull", "r.example/a");
        Assert.Equal(0, run.Status);
        Assert.StartsWith("WARNING: docker-credential-nowhere", run.Error);
    }

    [Fact]
    public async Task Logout_keeps_a_linked_configuration_and_removes_every_spelling_of_the_registry()
    {
        var target = Path.Combine(_folder.FullName, "shared.json");
        File.WriteAllText(target, """{"auths":{"r.example":{"auth":"YTpi"},"https://r.example":{"auth":"YTpi"}}}""");
        File.CreateSymbolicLink(Configuration, target);
        Assert.Equal(0, (await RunAsync("logout", "r.example")).Status);
        Assert.Equal(target, new FileInfo(Configuration).LinkTarget);
        Assert.DoesNotContain("YTpi", File.ReadAllText(target));
    }

    [Theory]
    [InlineData("--env-file")]
    [InlineData("--label-file")]
    public async Task File_of_variables_that_is_not_UTF8_is_refused(string flag)
    {
        var file = Path.Combine(_folder.FullName, "e.env");
        File.WriteAllText(file, "A=1\nPW=grüße\n", Encoding.Latin1);
        var run = await RunAsync("-H", $"unix://{_folder.FullName}/none", "create", flag, file, "busybox");
        Assert.Contains($"{file}:2: invalid UTF-8", run.Error);
    }

    private Task<ClientRun> RunAsync(params string[] words) => ClientRun.OfAsync("docker", ["--config", _folder.FullName, .. words]);

    private sealed class FullStream : MemoryStream
    {
        public override void Write(byte[] buffer, int offset, int count) => throw new IOException("no space");
    }
}
