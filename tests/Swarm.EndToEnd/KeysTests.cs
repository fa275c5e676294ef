namespace Swarm.EndToEnd;

/// <summary>Locked managers and rotation of the root CA with the docker client.</summary>
[Trait(Needs.Name, Needs.Native)]
public sealed class KeysTests(LabFixture lab) : IClassFixture<LabFixture>, IAsyncLifetime
{
    private const string NeedsUnlocking =
        "Swarm is encrypted and needs to be unlocked before it can be used. Please use \"docker swarm unlock\" to unlock it.";

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        foreach (var manager in lab.Managers)
        {
            if (await StateAsync(manager) == "locked")
            {
                await UnlockAsync(manager, await lab.DockerOkAsync((await FindActiveManagerAsync())!, "swarm", "unlock-key", "-q"));
            }
        }

        await lab.DockerOkAsync("m1", "swarm", "update", "--autolock=false");
        await lab.MakeWholeAsync();
    }

    [Fact]
    public async Task Locked_manager_runs_containers_but_rejoins_the_swarm_only_after_unlock()
    {
        await lab.DockerOkAsync(
            "m1",
            "service",
            "create",
            "--quiet",
            "--update-monitor=1ms",
            "--name",
            "locked",
            "--mode",
            "global",
            "--stop-signal",
            "SIGKILL",
            "busybox",
            "sleep",
            "infinity"
        );
        await lab.RunningAsync("m1", "locked", 5);
        await lab.DockerOkAsync("m1", "swarm", "update", "--autolock=true");
        var first = await lab.DockerOkAsync("m1", "swarm", "unlock-key", "-q");
        Assert.Matches("^SWMKEY-1-[A-Za-z0-9+/]{43}$", first);
        await WaitUntilLockedOnDiskAsync();

        await lab.Lab.KillAsync(["m3"], daemonOnly: true, CancellationToken.None);
        await lab.Lab.RestartAsync(["m3"], CancellationToken.None);
        Assert.Equal("locked", await StateAsync("m3"));
        var refused = await lab.DockerAsync("m3", "node", "ls");
        Assert.Equal((1, "Error response from daemon: " + NeedsUnlocking), (refused.ExitCode, refused.Error));
        Assert.NotEmpty(await lab.DockerOkAsync("m3", "ps", "-q", "--filter", "label=com.docker.swarm.service.name=locked"));

        // m3 is down during this rotation, so it still needs the old key and then switches to the new one.
        await lab.DockerOkAsync("m1", "swarm", "unlock-key", "--rotate", "-q");
        var second = await lab.DockerOkAsync("m1", "swarm", "unlock-key", "-q");
        Assert.NotEqual(first, second);
        var wrong = await UnlockAsync("m3", second);
        Assert.Equal((1, "Error response from daemon: swarm could not be unlocked: invalid key provided"), (wrong.ExitCode, wrong.Error));
        Assert.Equal("Error response from daemon: invalid key string", (await UnlockAsync("m3", "hello")).Error);
        Assert.Equal(0, (await UnlockAsync("m3", first)).ExitCode);
        await lab.UntilAsync("m3 is a manager again", async () => (await lab.DockerAsync("m3", "node", "ls")).ExitCode == 0 ? "yes" : null);
        Assert.Equal("Error: swarm is not locked", (await UnlockAsync("m3", first)).Error);

        await lab.UntilAsync("the new key unlocks m3", async () =>
        {
            await lab.Lab.RestartAsync(["m3"], CancellationToken.None);
            return (await UnlockAsync("m3", second)).ExitCode == 0 ? "yes"
                : (await UnlockAsync("m3", first)).ExitCode == 0 ? null
                : throw new InvalidOperationException("neither key unlocks m3");
        });

        await lab.DockerOkAsync("m1", "swarm", "update", "--autolock=false");
        await lab.UntilAsync("m3 starts without a key", async () =>
        {
            await lab.Lab.RestartAsync(["m3"], CancellationToken.None);
            if (await StateAsync("m3") != "locked")
            {
                return "yes";
            }

            Assert.Equal(0, (await UnlockAsync("m3", second)).ExitCode);
            return null;
        });
        AssertNoSecretsInLogs(first, second);
    }

    [Fact]
    public async Task Root_rotation_completes_despite_load_and_absent_nodes()
    {
        var before = await lab.DockerOkAsync("m1", "swarm", "ca");
        var token = await lab.DockerOkAsync("m1", "swarm", "join-token", "-q", "worker");
        await lab.Lab.KillAsync(["w2"], daemonOnly: false, CancellationToken.None);
        await lab.DockerOkAsync("m1", "swarm", "ca", "--rotate", "--detach");
        for (var i = 0; i < 5; i++)
        {
            await lab.DockerOkAsync(
                lab.Managers[i % 3],
                "service",
                "create",
                "--quiet",
                "--detach",
                "--name",
                $"moving-{i}",
                "--replicas",
                "0",
                "busybox",
                "true"
            );
        }

        await lab.UntilAsync("all nodes except w2 have new certificates", async () =>
        {
            using var client = lab.Lab.Connect("m1");
            var newIssuer = (await client.InspectSwarmAsync(LabFixture.Soon())).TLSInfo!.CertIssuerPublicKey!;
            var renewed = (await client.NodesAsync(LabFixture.Soon())).Count(node =>
                node.Description?.TLSInfo?.CertIssuerPublicKey?.SequenceEqual(newIssuer) == true
            );
            return renewed == 4 ? "yes" : null;
        });
        Assert.Equal("true", await lab.DockerOkAsync("m1", "info", "--format", "{{.Swarm.Cluster.RootRotationInProgress}}"));
        Assert.Equal(before, await lab.DockerOkAsync("m1", "swarm", "ca"));

        // The leader fails, and a node that knows only the old root returns. The next leader must complete the rotation.
        var leader = await lab.LeaderAsync();
        await lab.Lab.KillAsync([leader], daemonOnly: false, CancellationToken.None);
        await lab.Lab.RestartAsync([leader, "w2"], CancellationToken.None);
        await lab.UntilAsync("the rotation is complete", async () =>
        {
            var result = await lab.DockerAsync("m1", "info", "--format", "{{.Swarm.Cluster.RootRotationInProgress}}");
            return result.Output == "false" ? "yes" : null;
        });
        var after = await lab.DockerOkAsync("m1", "swarm", "ca");
        Assert.NotEqual(before, after);
        Assert.NotEqual(token, await lab.DockerOkAsync("m1", "swarm", "join-token", "-q", "worker"));
        await lab.UntilAsync("all nodes trust only the new root", async () =>
        {
            using var client = lab.Lab.Connect("m1");
            return (await client.NodesAsync(LabFixture.Soon())).All(node => node.Description?.TLSInfo?.TrustRoot?.TrimEnd() == after)
                ? "yes"
                : null;
        });
        await lab.DockerOkAsync(
            "m2",
            "service",
            "create",
            "--quiet",
            "--update-monitor=1ms",
            "--name",
            "moved",
            "--replicas",
            "3",
            "--stop-signal",
            "SIGKILL",
            "busybox",
            "sleep",
            "infinity"
        );
        await lab.RunningAsync("m1", "moved", 3);
        AssertNoSecretsInLogs();
    }

    private Task<ShellResult> UnlockAsync(string node, string key) =>
        Shell.RunAsync(
            "sh",
            ["-c", "printf '%s\\n' \"$KEY\" | docker swarm unlock"],
            ("KEY", key),
            ("DOCKER_HOST", lab.Host.Paths(lab.Name, node).DockerHost)
        );

    private async Task<string> StateAsync(string node) => await lab.DockerOkAsync(node, "info", "--format", "{{.Swarm.LocalNodeState}}");

    private async Task<string?> FindActiveManagerAsync()
    {
        foreach (var manager in lab.Managers)
        {
            if (await StateAsync(manager) == "active")
            {
                return manager;
            }
        }

        return null;
    }

    /// <summary>Waits until all managers have locked their keys.</summary>
    private Task WaitUntilLockedOnDiskAsync() =>
        lab.UntilAsync("every manager is locked on disk", () =>
            Task.FromResult(
                lab.Managers.All(manager =>
                    Directory
                        .EnumerateFiles(lab.Host.Paths(lab.Name, manager).Data, "swarm-node.lock", SearchOption.AllDirectories)
                        .Any(file => File.ReadAllText(file).Contains("LOCKED", StringComparison.Ordinal))
                )
                    ? "yes"
                    : null
            )
        );

    private void AssertNoSecretsInLogs(params string[] keys)
    {
        foreach (var node in lab.AllNodes)
        {
            var log = File.ReadAllText(lab.Host.Paths(lab.Name, node).Log);
            Assert.DoesNotContain("PRIVATE KEY", log, StringComparison.Ordinal);
            Assert.DoesNotContain("SWMKEY", log, StringComparison.Ordinal);
            Assert.All(keys, key => Assert.DoesNotContain(key[9..], log, StringComparison.Ordinal));
        }
    }
}
