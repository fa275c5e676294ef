namespace Swarm.EndToEnd.Clients;

/// <summary>
/// Runs the client in a container that has only the program and the C libraries it is linked to. SWARM_BINARY must be
/// compiled natively.
/// </summary>
[Trait(Needs.Name, Needs.Native)]
public sealed class EmptyContainerTests(BuildDaemon builder) : IClassFixture<BuildDaemon>
{
    [Fact]
    public async Task Client_builds_and_runs_an_image_in_an_empty_container()
    {
        const string copy = """
            mkdir -p "$1/context" && cp -L "$0" "$1/swarm" && printf 'FROM box\nCOPY Dockerfile /from\n' > "$1/context/Dockerfile"
            for library in $(ldd "$0" | grep -o '/[^ ]*'); do cp -L --parents "$library" "$1" || exit; done
            tar -C "$1" -c . | docker import - client
            """;
        var root = Path.Combine(builder.Environment.Folder, "empty");
        var made = await Shell.RunAsync("sh", ["-c", copy, LabFixture.Binary, root], ("DOCKER_HOST", builder.Daemon.Host));
        Assert.True(made.ExitCode == 0, made.ToString());

        await SwarmAsync("build", "-q", "-t", "made", "/context");
        Assert.Equal("FROM box\nCOPY Dockerfile /from", await SwarmAsync("run", "--rm", "--network=none", "made", "cat", "/from"));
    }

    private Task<string> SwarmAsync(params string[] arguments) =>
        builder.Daemon.DockerOkAsync([
            "run",
            "--rm",
            "--network=none",
            $"--volume={builder.Daemon.Host["unix://".Length..]}:/run/swarm/swarm.sock",
            "client",
            "/swarm",
            .. arguments,
        ]);
}
