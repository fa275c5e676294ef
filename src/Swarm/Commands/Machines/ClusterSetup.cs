using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Cli.OwnCommands;

namespace Swarm.Commands.Machines;

/// <summary>
/// Installs Swarm on servers and makes them one cluster. Each step depends only on what the servers report, so a run
/// continues where an earlier one ended.
/// </summary>
/// <param name="openSource">Called only if a server needs an installation.</param>
/// <param name="link">The network interface by which nodes reach each other. `null` for the address that ssh connects to.</param>
internal sealed class ClusterSetup(CliContext cli, IReadOnlyList<Server> servers, Func<InstallSource> openSource, string? link)
{
    private const int UsualManagers = 3;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1),
        PollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Whether nodes have tried to connect to each other, so that a firewall may be the cause of a failure.</summary>
    public bool HasBegunJoining { get; private set; }

    /// <param name="managers">Number of managers that the cluster should have. `null` for three, or one of fewer nodes.</param>
    /// <returns>A manager.</returns>
    public async Task<Server> RunAsync(int? managers, bool upgrades, CancellationToken cancellation)
    {
        var needy = servers.Where(server => upgrades || !server.WasInstalled).ToList();
        var source = needy.Count > 0 ? openSource() : null;
        needy.ForEach(server => server.CheckFits(source!));
        var (manager, members) = await FindClusterAsync(cancellation);
        var joining = servers.Except(members).ToList();
        if (link is null && joining.Find(server => server.Address is null) is { } hidden)
        {
            throw new CommandException($"{hidden.Name}: other servers cannot use the address that ssh connects to: use --interface");
        }

        await EnsureReleasesFitAsync(manager, joining.Except(needy), upgrades, cancellation);

        // With autolock, a manager that restarts is locked.
        var unlockKey = "";
        if (manager is not null && needy.Intersect(members).Any())
        {
            unlockKey = await OnAsync(manager, engine => engine.UnlockKeyAsync(cancellation));
        }

        foreach (var server in needy)
        {
            await SayAsync(server, server.WasInstalled ? "upgrading" : "installing");
            await server.InstallAsync(source!, cancellation);
            if (unlockKey != "" && members.Contains(server))
            {
                await UnlockAsync(server, unlockKey, cancellation);
            }

            var info = await SettledAsync(server, cancellation);
            if (manager is not null && members.Contains(server))
            {
                // The next manager may only stop when this one is back.
                await WaitUntilReadyAsync(manager, server, cancellation);
            }

            await SayAsync(server, $"runs Swarm {DockerRelease.OwnVersionIn(info.ServerVersion)}");
        }

        if (needy.Count > 0)
        {
            // A server may have kept its membership from an installation that was removed.
            (manager, members) = await FindClusterAsync(cancellation, servers);
            joining = [.. servers.Except(members)];
        }

        foreach (var server in members)
        {
            await SayAsync(server, "is in the cluster");
        }

        if (manager is null)
        {
            manager = joining[0];
            await OnAsync(manager, engine =>
                engine.InitSwarmAsync(new InitRequest { AdvertiseAddr = link ?? manager.Address }, cancellation)
            );
            await WaitUntilReadyAsync(manager, manager, cancellation);
            await SayAsync(manager, "created the cluster");
            joining.RemoveAt(0);
        }

        await GrowAsync(manager, members, joining, managers, cancellation);
        return manager;
    }

    /// <param name="newcomers">The servers that will join with the version that they have.</param>
    private static async Task EnsureReleasesFitAsync(
        Server? manager,
        IEnumerable<Server> newcomers,
        bool upgrades,
        CancellationToken cancellation
    )
    {
        if (manager is not null)
        {
            Refuse(ReleaseCheck.RefusalOfCluster(await OnAsync(manager, engine => engine.NodesAsync(cancellation)), upgrades));
        }

        foreach (var server in newcomers)
        {
            var info = await OnAsync(server, engine => engine.InfoAsync(cancellation));
            Refuse(ReleaseCheck.RefusalOfNewcomer(server.Name, DockerRelease.OwnVersionIn(info.ServerVersion) ?? ""));
        }

        static void Refuse(string? reason)
        {
            if (reason is not null)
            {
                throw new CommandException(reason);
            }
        }
    }

    private async Task GrowAsync(Server manager, List<Server> members, List<Server> joining, int? managers, CancellationToken cancellation)
    {
        var nodes = await OnAsync(manager, engine => engine.NodesAsync(cancellation));
        var wanted = managers ?? (nodes.Count + joining.Count >= UsualManagers ? UsualManagers : 1);
        var lacking = wanted - nodes.Count(node => node.Spec?.Role == "manager");
        HasBegunJoining = true;
        foreach (var server in joining)
        {
            await JoinAsync(manager, server, asManager: lacking-- > 0, cancellation);
        }

        // A run that adds nothing keeps the roles that the administrator chose.
        foreach (var server in joining.Count > 0 || managers is not null ? members : [])
        {
            if (lacking > 0 && !(await StateAsync(server, cancellation)).ControlAvailable)
            {
                await PromoteAsync(manager, server, cancellation);
                lacking--;
            }
        }
    }

    /// <summary>Returns the servers that are in a cluster, and one of its managers. Fails unless it is the same for all.</summary>
    private async Task<(Server? Manager, List<Server> Members)> FindClusterAsync(
        CancellationToken cancellation,
        IEnumerable<Server>? installed = null
    )
    {
        var found = new List<(Server Server, SystemInfo Info)>();
        foreach (var server in installed ?? servers.Where(server => server.WasInstalled))
        {
            await server.StartAsync(cancellation);
            var info = await SettledAsync(server, cancellation);
            if (found.Find(other => other.Info.ID == info.ID).Server is { } twin)
            {
                throw new CommandException($"{twin.Name} and {server.Name} are the same server, or one has a copy of the other's data");
            }

            found.Add((server, info));
        }

        var members = found.FindAll(one => one.Info.Swarm?.LocalNodeState == "active");
        if (members.Count == 0)
        {
            return (null, []);
        }

        var manager = members.Find(one => one.Info.Swarm!.ControlAvailable).Server
            ?? throw new CommandException($"{members[0].Server.Name} is a worker of a cluster: also name one of its managers");
        var nodes = await OnAsync(manager, engine => engine.NodesAsync(cancellation));
        return members.Find(one => !nodes.Any(node => node.ID == one.Info.Swarm!.NodeID)).Server is { } stranger
            ? throw new CommandException($"{stranger.Name} is not in the cluster of {manager.Name}: run swarm leave there, or omit it")
            : (manager, members.ConvertAll(one => one.Server));
    }

    private async Task JoinAsync(Server manager, Server server, bool asManager, CancellationToken cancellation)
    {
        var id = (await StateAsync(manager, cancellation)).NodeID;
        var address = (await OnAsync(manager, engine => engine.NodeAsync(id, cancellation))).ManagerStatus!.Addr;
        var tokens = (await OnAsync(manager, engine => engine.InspectSwarmAsync(cancellation))).JoinTokens!;
        var request = new JoinRequest
        {
            AdvertiseAddr = link ?? server.Address,
            RemoteAddrs = [address!],
            JoinToken = asManager ? tokens.Manager : tokens.Worker,
        };
        await OnAsync(server, async engine =>
        {
            await engine.JoinSwarmAsync(request, cancellation);
            return true;
        });
        await WaitUntilReadyAsync(manager, server, cancellation);
        await SayAsync(server, $"joined as a {(asManager ? "manager" : "worker")}");
    }

    private async Task PromoteAsync(Server manager, Server server, CancellationToken cancellation)
    {
        var id = (await StateAsync(server, cancellation)).NodeID;
        await OnAsync(manager, engine => engine.ChangeNodeAsync(id, spec => spec with { Role = "manager" }, cancellation));
        await WaitUntilReadyAsync(manager, server, cancellation);
        await SayAsync(server, "became a manager");
    }

    private async Task UnlockAsync(Server server, string key, CancellationToken cancellation)
    {
        if ((await StateAsync(server, cancellation)).LocalNodeState != "locked")
        {
            return;
        }

        await OnAsync(server, async engine =>
        {
            await engine.UnlockSwarmAsync(key, cancellation);
            return true;
        });
        await SayAsync(server, "was unlocked");
    }

    /// <summary>Waits while a daemon connects to its cluster.</summary>
    private async Task<SystemInfo> SettledAsync(Server server, CancellationToken cancellation)
    {
        SystemInfo info = null!;
        await WaitAsync(
            server,
            async () =>
            {
                info = await OnAsync(server, engine => engine.InfoAsync(cancellation));
                return info.Swarm?.LocalNodeState == "pending" ? "it does not reach the managers of its cluster" : null;
            },
            cancellation
        );
        return info.Swarm?.LocalNodeState switch
        {
            "locked" => throw new CommandException($"{server.Name} is locked: run swarm unlock there, then repeat this command"),
            "error" => throw new CommandException($"{server.Name}: {info.Swarm.Error}"),
            _ => info,
        };
    }

    private async Task WaitUntilReadyAsync(Server manager, Server server, CancellationToken cancellation) =>
        await WaitAsync(
            server,
            async () =>
            {
                try
                {
                    var state = await StateAsync(server, cancellation);
                    var node = await manager.Engine.NodeAsync(state.NodeID, cancellation);
                    if (node.Spec?.Role == "manager")
                    {
                        // A manager answers this only when its replica is current.
                        node = await server.Engine.NodeAsync(state.NodeID, cancellation);
                    }

                    return node.Status?.State != "ready" ? $"its state is {node.Status?.State}"
                        : node.Spec?.Role == "manager" && node.ManagerStatus?.Reachability != "reachable" ? "the leader does not reach it"
                        : null;
                }
                catch (Exception e) when (e is EngineClientException or EngineUnreachableException)
                {
                    return e.Message;
                }
            },
            cancellation
        );

    /// <param name="obstacle">Returns why the wait continues, or `null` to end it.</param>
    private async Task WaitAsync(Server server, Func<Task<string?>> obstacle, CancellationToken cancellation)
    {
        var started = cli.Time.GetTimestamp();
        while (await obstacle() is { } reason)
        {
            if (cli.Time.GetElapsedTime(started) > Patience)
            {
                throw new CommandException($"{server.Name} is not ready after {Patience.TotalSeconds} s: {reason}");
            }

            await Task.Delay(PollInterval, cli.Time, cancellation);
        }
    }

    private static async Task<SwarmInfo> StateAsync(Server server, CancellationToken cancellation) =>
        (await OnAsync(server, engine => engine.InfoAsync(cancellation))).Swarm!;

    /// <summary>Adds the server's name to the errors of a request.</summary>
    private static async Task<T> OnAsync<T>(Server server, Func<EngineClient, Task<T>> request)
    {
        try
        {
            return await request(server.Engine);
        }
        catch (Exception e) when (e is EngineClientException or EngineUnreachableException)
        {
            throw new CommandException($"{server.Name}: {e.GetBaseException().Message}");
        }
    }

    private Task SayAsync(Server server, string text) => cli.Out.WriteLineAsync($"{server.Name}: {text}");
}
