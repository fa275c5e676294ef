namespace Swarm.Cli.Tests;

/// <summary>`docker buildx` without the plugin.</summary>
public sealed class BuildxTests : IDisposable
{
    private readonly DirectoryInfo _configuration = Directory.CreateTempSubdirectory("buildx-");

    /// <summary>A broken plugin counts as absent, and hides the one that this machine may have.</summary>
    public BuildxTests() => File.WriteAllText(Path.Combine(_configuration.CreateSubdirectory("cli-plugins").FullName, "docker-buildx"), "");

    public void Dispose() => _configuration.Delete(recursive: true);

    [Fact]
    public async Task Buildx_build_has_the_flags_of_build()
    {
        var (build, buildx) = (await HelpAsync("build"), await HelpAsync("buildx", "build"));
        Assert.StartsWith("Usage:  docker buildx build [OPTIONS] PATH | URL | -", buildx, StringComparison.Ordinal);
        Assert.Equal(
            build[build.IndexOf("Options:", StringComparison.Ordinal)..],
            buildx[buildx.IndexOf("Options:", StringComparison.Ordinal)..]
        );
    }

    [Fact]
    public async Task Other_buildx_commands_report_the_missing_plugin()
    {
        var run = await ClientRun.OfAsync("docker", ["--config", _configuration.FullName, "buildx", "bake", "--print"]);
        Assert.Equal((1, ""), (run.Status, run.Output));
        Assert.Contains(
            "\ndocker: 'docker buildx bake' needs docker's buildx plugin, which is not installed.",
            run.Error,
            StringComparison.Ordinal
        );
    }

    private async Task<string> HelpAsync(params string[] words) =>
        (await ClientRun.OfAsync("docker", ["--config", _configuration.FullName, .. words, "--help"])).Output;
}
