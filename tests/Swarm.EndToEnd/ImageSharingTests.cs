namespace Swarm.EndToEnd;

/// <summary>Services whose image only one node has. The lab is offline.</summary>
public sealed class ImageSharingTests(LabFixture lab) : IClassFixture<LabFixture>, IAsyncLifetime
{
    private const string Service = "shared",
        Image = "e2e-shared";

    private readonly string _context = Directory.CreateTempSubdirectory("sharing-e2e-").FullName;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await lab.MakeWholeAsync();
        await lab.DockerAsync("m1", "rmi", "--force", Image);
        await lab.DockerAsync("m2", "rmi", "--force", Image);
        Directory.Delete(_context, recursive: true);
    }

    [Fact]
    public async Task Image_that_was_built_on_one_node_runs_on_all_and_changes_only_with_the_service()
    {
        await BuildAsync("1");
        var created = await lab.DockerAsync("m2", "service", "create", "--detach", "--name", Service, "--mode", "global", Image);
        Assert.True(created.ExitCode == 0, created.ToString());
        Assert.DoesNotContain("could not be accessed on a registry", created.Error, StringComparison.Ordinal);
        await RunsEverywhereAsync("1");
        Assert.Equal($"{Image}:latest", await lab.DockerOkAsync("m1", "service", "ls", "--format", "{{.Image}}"));

        await BuildAsync("2");
        await lab.DockerOkAsync("m1", "pull", Image);
        Assert.Equal("2", await lab.DockerOkAsync("m1", "image", "inspect", "--format", "{{.Config.Labels.version}}", Image));
        var before = (await lab.ContainersAsync(Service)).Select(one => one.TaskId).ToHashSet();
        await lab.DockerOkAsync("m1", "service", "update", "--detach", "--force", Service);
        await RunsEverywhereAsync("1", except: before);

        // This client leaves the tag to the manager, which finds the image on the other one.
        var updated = await Shell.RunAsync(
            LabFixture.Binary,
            ["service", "update", "--detach", "--image", Image, Service],
            ("DOCKER_HOST", lab.Host.Paths(lab.Name, "m1").DockerHost)
        );
        Assert.True(updated.ExitCode == 0, updated.ToString());
        await RunsEverywhereAsync("2");

        var pruned = await Shell.RunAsync(
            LabFixture.Binary,
            ["system", "prune", "--cluster", "--force"],
            ("DOCKER_HOST", lab.Host.Paths(lab.Name, "m1").DockerHost)
        );
        Assert.True(pruned.ExitCode == 0, pruned.ToString());
        Assert.Equal(
            [.. lab.AllNodes.Order(StringComparer.Ordinal), "Total reclaimed space"],
            pruned.Output.Trim().Split('\n').Select(line => line[..line.IndexOf(':', StringComparison.Ordinal)])
        );
        await lab.DockerOkAsync("m1", "service", "rollback", "--detach", Service);
        await RunsEverywhereAsync("1");
    }

    private async Task BuildAsync(string version)
    {
        var dockerfile = $"FROM busybox\nLABEL version={version}\nSTOPSIGNAL SIGKILL\nCMD [\"sleep\", \"infinity\"]\n";
        await File.WriteAllTextAsync(Path.Combine(_context, "Dockerfile"), dockerfile);
        var built = await Shell.RunAsync(
            "docker",
            ["build", "--tag", Image, _context],
            ("DOCKER_HOST", lab.Host.Paths(lab.Name, "m2").DockerHost),
            ("DOCKER_BUILDKIT", "0")
        );
        Assert.True(built.ExitCode == 0, built.ToString());
    }

    /// <summary>Waits until every node runs exactly one container of the service, with this version of the image.</summary>
    /// <param name="except">Tasks that do not count.</param>
    private Task RunsEverywhereAsync(string version, IReadOnlySet<string>? except = null) =>
        lab.UntilAsync($"all nodes run version {version}", async () =>
        {
            foreach (var node in lab.AllNodes)
            {
                using var client = lab.Lab.Connect(node);
                var containers = await client.ContainersAsync(
                    all: false,
                    LabFixture.Soon(),
                    new KeyValuePair<string, string>("label", "com.docker.swarm.service.name=" + Service)
                );
                if (
                    containers.Count != 1
                    || containers[0].Labels["version"] != version
                    || except?.Contains(containers[0].Labels["com.docker.swarm.task.id"]) == true
                )
                {
                    return null;
                }
            }

            return "yes";
        });
}
