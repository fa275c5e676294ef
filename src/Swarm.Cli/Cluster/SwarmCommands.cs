using Swarm.Api.Wire;

namespace Swarm.Cli.Cluster;

/// <summary>`docker swarm`: creates, joins, leaves and changes a cluster.</summary>
internal static class SwarmCommands
{
    private const string DefaultListenAddress = "0.0.0.0:2377";

    public static Command Init()
    {
        var flags = new FlagSet();
        var (cluster, node) = (new ClusterFlags(flags), new NodeFlags(flags));
        var autolock = flags.Switch("autolock", null, "Lock the managers: one that restarts needs the unlock key");
        var dataPort = flags.Number("data-path-port", null, "Port of the overlay networks, from 1024 to 49151", "uint32");
        var pools = flags.List("default-addr-pool", null, "Address pools of the overlay networks in CIDR form", "ipNetSlice");
        var poolMask = flags.Number("default-addr-pool-mask-length", null, "Prefix length of the subnets of the pools", "uint32", 24);
        var force = flags.Switch("force-new-cluster", null, "Make a new cluster from this node's state");
        return new Command("", "Make a cluster with this node as its first manager", flags, ArgumentCount.None, async call =>
        {
            var session = call.Session;
            var id = await session.Engine.InitSwarmAsync(
                new InitRequest
                {
                    ListenAddr = node.ListenAddress,
                    AdvertiseAddr = node.AdvertiseAddress,
                    Availability = node.Availability,
                    DataPathAddr = node.DataAddress,
                    DataPathPort = (uint?)dataPort.Value,
                    DefaultAddrPool = pools.Value.Count > 0 ? [.. pools.Value.SelectMany(pool => pool.Split(','))] : null,
                    SubnetSize = (uint?)poolMask.Value,
                    ForceNewCluster = force.Value ? true : null,
                    AutoLockManagers = autolock.Value ? true : null,
                    Spec = cluster.Apply(new Spec()),
                },
                call.Cancellation
            );
            await session.Out.WriteLineAsync($"Swarm initialized: current node ({id}) is now a manager.\n");
            await WriteJoinCommandAsync(call, "worker");
            await session.Out.WriteLineAsync(
                $"To add a manager to this swarm, run '{CommandLineOf(call, "join-token")} manager' and follow the instructions.\n"
            );
            if (autolock.Value)
            {
                await LockCommands.WriteKeyAsync(call, await session.Engine.UnlockKeyAsync(call.Cancellation));
            }

            return 0;
        });
    }

    public static Command Join()
    {
        var flags = new FlagSet();
        var node = new NodeFlags(flags);
        var token = flags.Text("token", null, "Token that lets the node join");
        return new Command(
            "HOST:PORT",
            "Join a cluster as a worker or a manager, which the token decides",
            flags,
            ArgumentCount.Exactly(1),
            async call =>
            {
                var engine = call.Session.Engine;
                await engine.JoinSwarmAsync(
                    new JoinRequest
                    {
                        RemoteAddrs = [call.Arguments[0]],
                        JoinToken = token.Value,
                        ListenAddr = node.ListenAddress,
                        AdvertiseAddr = node.AdvertiseAddress,
                        DataPathAddr = node.DataAddress,
                        Availability = node.Availability,
                    },
                    call.Cancellation
                );
                var isManager = (await engine.InfoAsync(call.Cancellation)).Swarm?.ControlAvailable == true;
                await call.Session.Out.WriteLineAsync($"This node joined a swarm as a {(isManager ? "manager" : "worker")}.");
                return 0;
            }
        );
    }

    public static Command JoinToken()
    {
        var flags = new FlagSet();
        var quiet = flags.Switch("quiet", 'q', "Print only the token");
        var rotate = flags.Switch("rotate", null, "Replace the token; the old one no longer works");
        return new Command(
            "(worker|manager)",
            "Show or replace the tokens that let nodes join",
            flags,
            ArgumentCount.Exactly(1),
            async call =>
            {
                var (session, role) = (call.Session, call.Arguments[0]);
                if (role is not ("worker" or "manager"))
                {
                    throw new CommandException("unknown role " + role);
                }

                if (rotate.Value)
                {
                    var cluster = await session.Engine.InspectSwarmAsync(call.Cancellation);
                    await session.Engine.UpdateSwarmAsync(
                        cluster.Version!.Index,
                        cluster.Spec!,
                        call.Cancellation,
                        rotateWorkerToken: role == "worker",
                        rotateManagerToken: role == "manager"
                    );
                    if (!quiet.Value)
                    {
                        await session.Out.WriteLineAsync($"Successfully rotated {role} join token.\n");
                    }
                }

                if (quiet.Value)
                {
                    var tokens = (await session.Engine.InspectSwarmAsync(call.Cancellation)).JoinTokens!;
                    await session.Out.WriteLineAsync(role == "worker" ? tokens.Worker : tokens.Manager);
                    return 0;
                }

                await WriteJoinCommandAsync(call, role);
                return 0;
            }
        );
    }

    public static Command Leave()
    {
        var flags = new FlagSet();
        var force = flags.Switch("force", 'f', "Leave although the node is a manager, ignoring warnings");
        return new Command("", "Leave the cluster", flags, ArgumentCount.None, async call =>
        {
            await call.Session.Engine.LeaveSwarmAsync(force.Value, call.Session.Warn, call.Cancellation);
            await call.Session.Out.WriteLineAsync("Node left the swarm.");
            return 0;
        });
    }

    public static Command Update()
    {
        var flags = new FlagSet();
        var cluster = new ClusterFlags(flags);
        var autolock = flags.Switch("autolock", null, "Lock or unlock the managers");
        return new Command("", "Change the cluster's settings", flags, ArgumentCount.None, async call =>
        {
            var session = call.Session;
            var found = await session.Engine.InspectSwarmAsync(call.Cancellation);
            var spec = cluster.Apply(found.Spec!);
            if (autolock.IsSet)
            {
                spec = spec with { EncryptionConfig = new EncryptionConfig { AutoLockManagers = autolock.Value } };
            }

            await session.Engine.UpdateSwarmAsync(found.Version!.Index, spec, call.Cancellation);
            await session.Out.WriteLineAsync("Swarm updated.");
            if (autolock.Value && found.Spec!.EncryptionConfig?.AutoLockManagers != true)
            {
                await LockCommands.WriteKeyAsync(call, await session.Engine.UnlockKeyAsync(call.Cancellation));
            }

            return 0;
        });
    }

    /// <summary>Returns the command line of another command in the same group.</summary>
    public static string CommandLineOf(Invocation call, string command) => $"{call.Path[..call.Path.LastIndexOf(' ')]} {command}";

    private static async Task WriteJoinCommandAsync(Invocation call, string role)
    {
        var engine = call.Session.Engine;
        var tokens = (await engine.InspectSwarmAsync(call.Cancellation)).JoinTokens!;
        var self = (await engine.InfoAsync(call.Cancellation)).Swarm!.NodeID!;
        var address = (await engine.NodeAsync(self, call.Cancellation)).ManagerStatus?.Addr;
        var token = role == "worker" ? tokens.Worker : tokens.Manager;
        await call.Session.Out.WriteLineAsync(
            $"To add a {role} to this swarm, run the following command:\n\n    {CommandLineOf(call, "join")} --token {token} {address}\n"
        );
    }

    /// <summary>Flags for a node's addresses and availability.</summary>
    private sealed class NodeFlags(FlagSet flags)
    {
        private readonly Flag<string> _advertise = flags.Text(
            "advertise-addr",
            null,
            "Address at which other nodes reach this one: IP[:PORT] or interface"
        );
        private readonly Flag<string> _availability = flags.Text(
            "availability",
            null,
            "Whether the node gets tasks: active, pause or drain",
            "active"
        );
        private readonly Flag<string> _data = flags.Text("data-path-addr", null, "Address of the overlay networks: IP or interface");
        private readonly Flag<string> _listen = flags.Text(
            "listen-addr",
            null,
            "Address at which the node listens: IP or interface[:PORT]",
            DefaultListenAddress,
            "node-addr"
        );

        public string ListenAddress => _listen.Value;
        public string? AdvertiseAddress => _advertise.IsSet ? _advertise.Value : null;
        public string? DataAddress => _data.IsSet ? _data.Value : null;
        public string? Availability => _availability.IsSet ? _availability.Value : null;
    }
}
