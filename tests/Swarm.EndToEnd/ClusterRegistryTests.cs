using Swarm.Api.Client;
using Swarm.Api.Wire;

namespace Swarm.EndToEnd;

/// <summary>The cluster's own registry, used through docker's client.</summary>
public sealed class ClusterRegistryTests(LabFixture lab) : IClassFixture<LabFixture>, IAsyncLifetime
{
    private const string Password = "registry password";

    private readonly string _folder = Directory.CreateTempSubdirectory("registry-e2e-").FullName;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await lab.MakeWholeAsync();
        using var client = lab.Lab.Connect("m1");
        await client.DisableRegistryAsync(LabFixture.Soon());
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Pushed_image_runs_everywhere_although_the_manager_that_received_it_is_lost()
    {
        using var client = lab.Lab.Connect("m1");
        await client.EnableRegistryAsync(new RegistrySpec(), LabFixture.Soon());
        await client.SetRegistryUserAsync("ann", new RegistryPassword { Password = Password }, LabFixture.Soon());
        await client.GrantRegistryAccessAsync("ann", new RegistryGrant { Access = "push", Repositories = "team/*" }, LabFixture.Soon());
        var (m1, m2) = (await AddressAsync("m1"), await AddressAsync("m2"));

        var image = $"{m2}/team/app:1";
        await BuildAsync(image);
        var refused = await DockerAsync("w1", "push", image);
        Assert.NotEqual(0, refused.ExitCode);
        await lab.UntilAsync("the registry accepts the login", async () =>
            (await DockerAsync("w1", "login", "--username", "ann", "--password", Password, m2)).ExitCode == 0 ? "yes" : null
        );
        var pushed = await DockerAsync("w1", "push", image);
        Assert.True(pushed.ExitCode == 0, $"{pushed}\n{lab.Logs()}");
        Assert.Equal("team/app", (await DockerAsync("w1", "search", "--format", "{{.Name}}", $"{m2}/app")).Output);
        var searched = await Shell.RunAsync(LabFixture.Binary, ["search", "--format", "{{.Name}}", $"{m2}/app"], Environment("w1"));
        Assert.Equal("team/app", searched.Output);
        Assert.Empty((await DockerAsync("w1", "search", "--format", "{{.Name}}", "--filter", "stars=1", $"{m2}/app")).Output);

        var usage = await client.RegistryAsync(LabFixture.Soon());
        Assert.Equal(0, usage.UnderreplicatedSize);

        // All three managers store the layers that the image shares with those of earlier services.
        Assert.InRange(usage.Nodes.Sum(node => node.Size), 2 * usage.Size, (3 * usage.Size) - 1);
        var table = await Shell.RunAsync(LabFixture.Binary, ["registry", "df"], Environment("m1"));
        Assert.Matches(@"(?m)^team/app +1 +[\d.]+[kM]B +none$", table.Output);
        await lab.DockerOkAsync("w1", "rmi", "--force", image);

        // All managers serve the same images, and the nodes need no login for them.
        await lab.Lab.KillAsync(["m2"], daemonOnly: false, CancellationToken.None);
        await lab.UntilAsync("the service is created", async () =>
            (
                await lab.DockerAsync("m1", "service", "create", "--detach", "--name", "pushed", "--replicas", "4", $"{m1}/team/app:1")
            ).ExitCode == 0
                ? "yes"
                : null
        );
        await lab.RunningAsync("m1", "pushed", 4);
    }

    [Fact]
    public async Task Enable_returns_when_the_registry_listens_and_fails_if_it_cannot()
    {
        const int clusterPort = 2377;
        using var client = lab.Lab.Connect("m1");
        var refusal = await Assert.ThrowsAsync<EngineClientException>(() =>
            client.EnableRegistryAsync(new RegistrySpec { Port = clusterPort }, LabFixture.Soon())
        );
        Assert.Contains($"does not listen on port {clusterPort}", refusal.Message);

        await client.EnableRegistryAsync(new RegistrySpec { Port = 5055 }, LabFixture.Soon());
        var listening = await File.ReadAllTextAsync($"/proc/{lab.Lab.Record.Node("m1").Daemon!.Pid}/net/tcp6");
        Assert.Matches($@":{5055:X4} 0+:0000 0A ", listening);
    }

    private async Task<string> AddressAsync(string node)
    {
        using var client = lab.Lab.Connect("m1");
        var found = (await client.NodesAsync(LabFixture.Soon())).Single(one => one.Description?.Hostname == node);
        return $"{found.Status?.Addr}:{new RegistrySpec().Port}";
    }

    private async Task BuildAsync(string image)
    {
        await File.WriteAllTextAsync(
            Path.Combine(_folder, "Dockerfile"),
            "FROM busybox\nRUN echo pushed > /pushed\nSTOPSIGNAL SIGKILL\nCMD [\"sleep\", \"infinity\"]\n"
        );
        var built = await DockerAsync("w1", "build", "--tag", image, _folder);
        Assert.True(built.ExitCode == 0, built.ToString());
    }

    private Task<ShellResult> DockerAsync(string node, params string[] arguments) => Shell.RunAsync("docker", arguments, Environment(node));

    private (string, string)[] Environment(string node) =>
        [("DOCKER_HOST", lab.Host.Paths(lab.Name, node).DockerHost), ("DOCKER_CONFIG", _folder), ("DOCKER_BUILDKIT", "0")];
}
