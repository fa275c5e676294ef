using System.Net;
using System.Net.Sockets;
using Swarm.Engine.Containers;
using Swarm.Engine.Containers.Wire;
using Swarm.Images;
using Swarm.Linux;
using Swarm.Networking;
using Swarm.Rpc;
using Swarm.Rpc.Work;

namespace Swarm.Daemon.Checkups;

/// <summary>
/// Starts a container as a user would, and asks the kernel what it got. Versions do not tell this: a runtime may ignore a setting
/// without an error.
/// </summary>
public sealed class TrialContainer(ContainerEngine engine, IContainerNetwork network, TimeProvider time)
{
    private const int Port = 80;

    /// <summary>Leaves time for the other checks and the removal, before a manager stops waiting.</summary>
    private static readonly TimeSpan StartLimit = RpcLimits.CheckupTimeout / 2;
    private static readonly TimeSpan ConnectLimit = TimeSpan.FromSeconds(3),
        PollInterval = TimeSpan.FromMilliseconds(5);

    public async Task<IReadOnlyList<Finding>> RunAsync(CancellationToken cancellation)
    {
        // The default bridge's own address keeps the port from other machines.
        var gateway = network.HostGateways.FirstOrDefault(address => address.AddressFamily == AddressFamily.InterNetwork);
        try
        {
            var container = await engine.CreateIdleAsync($"swarm-doctor-{Guid.NewGuid():N}"[..21], Request(gateway), cancellation);
            try
            {
                var process = new TrialProcess($"/proc/{await StartAsync(container, cancellation)}", engine.Cgroups);
                return
                [
                    process.Mounts(),
                    process.Filter(engine.Defaults),
                    process.Limits(),
                    await ReachAsync(container, gateway, cancellation),
                ];
            }
            finally
            {
                await RemoveAsync(container);
            }
        }
        catch (Exception e) when (e is EngineException or NetworkFault or IOException or UnauthorizedAccessException or TimeoutException)
        {
            return
            [
                Finding.Failure(
                    "container",
                    $"a trial container does not run: {e.Message}",
                    "remove that cause; dmesg and journalctl -u swarm may say more"
                ),
            ];
        }
    }

    private static ContainerCreateRequest Request(IPAddress? gateway) =>
        new()
        {
            ExposedPorts = new() { [$"{Port}/tcp"] = new() },
            HostConfig = new HostConfig
            {
                Memory = TrialProcess.MemoryBytes,
                NanoCpus = TrialProcess.NanoCpus,
                PidsLimit = TrialProcess.Processes,
                LogConfig = new LogConfig { Type = "none" },
                NetworkMode = gateway is null ? "none" : "bridge",
                PortBindings = gateway is null ? null : new() { [$"{Port}/tcp"] = [new PortBinding { HostIp = gateway.ToString() }] },
            },
        };

    /// <summary>Returns the process once it runs the container's program. The runtime installs the filter just before that.</summary>
    private async Task<int> StartAsync(Container container, CancellationToken cancellation)
    {
        var started = time.GetTimestamp();
        await engine.Lifecycle.StartAsync(container, cancellation).WaitAsync(StartLimit, time, cancellation);
        var pid = container.State.Pid;
        while (File.ReadAllText($"/proc/{pid}/cmdline").Split('\0')[0] != container.Record.Command[0])
        {
            if (time.GetElapsedTime(started) > StartLimit)
            {
                throw new TimeoutException("the runtime did not execute its program");
            }

            await Task.Delay(PollInterval, time, cancellation);
        }

        return pid;
    }

    private async Task RemoveAsync(Container container)
    {
        try
        {
            await engine.RemoveAsync(container, force: true, removeVolumes: true, CancellationToken.None);
        }
        catch (EngineException e) when (e.Status is 404 or 409)
        {
            // It has ended, and removes itself.
        }
    }

    /// <summary>Listens in the container's network, and waits there for a connection to the published port.</summary>
    private async Task<Finding> ReachAsync(Container container, IPAddress? gateway, CancellationToken cancellation)
    {
        const string topic = "published port";
        if (gateway is null || container.Network is not { Ports: [var published, ..] } sandbox)
        {
            return Finding.Warning(topic, "was not tried, because the daemon has no default bridge", "start it without --bridge=none");
        }

        using var inside = NetworkNamespace.Open(sandbox.NamespacePath);
        using var server = inside.Run(static () => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
        using var client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        using var timeout = new CancellationTokenSource(ConnectLimit, time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            server.Bind(new IPEndPoint(IPAddress.Any, Port));
            server.Listen();
            await client.ConnectAsync(new IPEndPoint(gateway, published.HostPort), limit.Token);
            using var accepted = await server.AcceptAsync(limit.Token);
            return Finding.Ok(topic, "a trial container is reachable from this machine");
        }
        catch (Exception e) when (e is SocketException || (e is OperationCanceledException && timeout.IsCancellationRequested))
        {
            return Finding.Failure(
                topic,
                $"a trial container is not reachable from this machine: {(e is SocketException ? e.Message : "no answer")}",
                "let the firewall accept packets between this machine and its containers; nft list ruleset shows it"
            );
        }
    }
}
