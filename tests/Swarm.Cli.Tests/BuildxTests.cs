namespace Swarm.Cli.Tests;

/// <summary>`docker buildx` without the plugin.</summary>
public sealed class BuildxTests
{
    public BuildxTests() =>
        Assert.SkipWhen(
            PluginCommand.SystemFolders.Any(folder => File.Exists(Path.Combine(folder, "docker-buildx"))),
            "docker's buildx plugin is installed"
        );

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
        var run = await ClientRun.OfAsync("docker", ["--config", "/nonexistent", "buildx", "bake", "--print"]);
        Assert.Equal((1, ""), (run.Status, run.Output));
        Assert.StartsWith(
            "docker: 'docker buildx bake' needs docker's buildx plugin, which is not installed.",
            run.Error,
            StringComparison.Ordinal
        );
    }

    private static async Task<string> HelpAsync(params string[] words) =>
        (await ClientRun.OfAsync("docker", ["--config", "/nonexistent", .. words, "--help"])).Output;
}
