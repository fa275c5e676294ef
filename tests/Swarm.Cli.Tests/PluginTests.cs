namespace Swarm.Cli.Tests;

/// <summary>Runs a shell script as a plugin.</summary>
public sealed class PluginTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("swarm-plugins-");

    public PluginTests()
    {
        var extra = _folder.CreateSubdirectory("extra").FullName;
        File.WriteAllText(Path.Combine(_folder.FullName, "config.json"), $$"""{"cliPluginsExtraDirs":["{{extra}}"]}""");
        Write(
            Path.Combine(extra, "docker-hello"),
            "echo '{\"SchemaVersion\":\"0.1.0\",\"Vendor\":\"Example\",\"Version\":\"v2\",\"ShortDescription\":\"Says hello\"}'"
        );
    }

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Help_lists_plugins_that_describe_themselves()
    {
        Write(PluginPath("broken"), "echo nothing");
        var help = (await RunAsync("--help")).Output;
        Assert.Matches("\n  hello\\* +Says hello\n", help);
        Assert.Matches("\nInvalid Plugins:\n  broken +invalid metadata", help);
        Assert.DoesNotContain("broken*", help, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Info_lists_plugins()
    {
        await using var engine = await FakeEngine.AnsweringAsync(200, "{}");
        string[] host = ["-H", engine.Client.Endpoint.Text];
        var versions = await RunAsync([.. host, "info", "-f", "{{range .ClientInfo.Plugins}}{{.Name}} {{.Version}}{{end}}"]);
        Assert.Equal("hello v2\n", versions.Output);
        Assert.Contains(
            "\n Plugins:\n  hello: Says hello (Example)\n    Version:  v2\n",
            (await RunAsync([.. host, "info"])).Output,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("link", "no such file or directory")]
    [InlineData("mode", "permission denied")]
    [InlineData("exit 3", "failed to fetch metadata: exit status 3")]
    [InlineData("echo {}", "plugin SchemaVersion \"\" is not valid, must be 0.1.0")]
    [InlineData("""echo '{"SchemaVersion":"0.1.0"}'""", "plugin metadata does not define a vendor")]
    public async Task Broken_plugin_counts_as_absent(string fault, string reason)
    {
        var path = PluginPath("broken");
        switch (fault)
        {
            case "link":
                File.CreateSymbolicLink(path, "nothing");
                break;
            case "mode":
                File.WriteAllText(path, "");
                break;
            default:
                Write(path, fault);
                break;
        }

        var run = await RunAsync("broken");
        Assert.Equal(1, run.Status);
        Assert.StartsWith("docker: unknown command: docker broken", run.Error, StringComparison.Ordinal);
        Assert.Contains(reason, (await RunAsync("--help")).Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("help words more")]
    [InlineData("--version words")]
    public async Task Plugin_gets_the_line_as_it_was_written(string line)
    {
        var words = Path.Combine(_folder.FullName, "words");
        Write(PluginPath("words"), $$"""[ $# = 1 ] && echo '{"SchemaVersion":"0.1.0","Vendor":"V"}' || echo "$@" >{{words}}""");
        Assert.Equal(0, (await RunAsync(line.Split(' '))).Status);
        Assert.EndsWith($" {line}\n", File.ReadAllText(words), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Bake_is_run_by_buildx()
    {
        var words = Path.Combine(_folder.FullName, "words");
        Write(PluginPath("buildx"), $$"""[ $# = 1 ] && echo '{"SchemaVersion":"0.1.0","Vendor":"V"}' || echo "$@" >{{words}}""");
        Assert.Equal(0, (await RunAsync("bake", "--print")).Status);
        Assert.EndsWith(" buildx bake --print\n", File.ReadAllText(words), StringComparison.Ordinal);
    }

    private string PluginPath(string name) => Path.Combine(_folder.CreateSubdirectory("cli-plugins").FullName, "docker-" + name);

    private static void Write(string path, string command)
    {
        File.WriteAllText(path, $"#!/bin/sh\n{command}\n");
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }

    private Task<ClientRun> RunAsync(params string[] words) => ClientRun.OfAsync("docker", ["--config", _folder.FullName, .. words]);
}
