using System.Net;
using Swarm.Chaos.Probes;
using Swarm.Chaos.Stacks;
using Swarm.Lab.Containers;
using Swarm.Lab.Network;
using Swarm.Linux;
using Swarm.Networking.Netlink;
using Swarm.Networking.Nftables;

namespace Swarm.Chaos.OwnTests;

/// <summary>
/// Runs a team's tests in the network of a container beside that of the probes. There the kernel leads the stack's published ports from
/// 127.0.0.1 into the cluster, and counts the connections to the stack.
/// </summary>
internal sealed class TestNetwork(StackShell shell, ClientNetwork network) : IAsyncDisposable
{
    private const string Counter = "ip chaos_count",
        Ports = "ip chaos_ports";

    private const int MaxOutput = 1 << 20;
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    private readonly MachineAccess _machine = new(network.Namespace);
    private IReadOnlyList<Route> _routes = [];
    private BackgroundWork? _following;
    private string? _rules;
    private string _resolver = "";

    /// <summary>Returns how often the stack has accepted a connection, or responded to a datagram.</summary>
    public long CountConnections() => RuleListing.Of(network.Namespace, Counter).Packets;

    public async Task OpenAsync(Action<string> say, CancellationToken cancellation)
    {
        using (var socket = RouteSocket.In(network.Namespace))
        {
            _routes = socket.Routes();
        }

        new AskedFaults(shell.Cluster.Lab).Expect();
        network.Namespace.Run(() => File.WriteAllText("/proc/sys/net/ipv4/conf/all/route_localnet", "1"));
        var search = SearchDomains();
        await NftOneShot.ApplyAsync(network.Namespace, FixedRules(search), cancellation);
        await LeadPortsAsync(cancellation);
        _following = BackgroundWork.Repeat(_ => LeadPortsAsync(CancellationToken.None), Interval, shell.Cluster.Time, cancellation);
        var published = shell.Stack.Services.SelectMany(service => service.Ports, (_, port) => (int)port.PublishedPort!);
        foreach (var port in _machine.Mirror([.. published]))
        {
            say($"port {port} of this machine is not free, so only the tests themselves find the stack there");
        }

        if (await _machine.ConnectAsync(AddressPlan.Network(shell.Cluster.Lab.Record), cancellation))
        {
            // The container's name server fails for other names than the stack's, so resolvers ask the next one.
            _resolver = $"nameserver {InternetGateway.NameServer}\n" + (search.Length == 0 ? "" : $"search {string.Join(' ', search)}\n");
        }
        else
        {
            say("the tests reach only the stack and this machine's loopback: for its network, install slirp4netns");
        }
    }

    /// <summary>Runs a command. If it is killed, its output so far is returned, too.</summary>
    public async Task<(int Status, string Output)> RunAsync(CommandSpec command, CancellationToken kill)
    {
        // A pipe would stay open as long as any process that the command leaves behind.
        var file = Path.Combine(shell.Folder, ".output");
        string[] redirected = ["/bin/sh", "-c", """exec >"$1" 2>&1; shift; exec "$@" """, "sh", file, .. command.Arguments];
        using var process = LocalCommand.Start(network, command with { Arguments = redirected }, shell.Variables(), _resolver);
        process.StandardInput.Close();
        await using (kill.Register(() => process.Kill(entireProcessTree: true)))
        {
            await process.WaitForExitAsync(CancellationToken.None);
        }

        using var output = new StreamReader(
            file,
            new FileStreamOptions { Mode = FileMode.OpenOrCreate, Options = FileOptions.DeleteOnClose }
        );
        return (process.ExitCode, await ProgramCall.ReadEndAsync(output, MaxOutput, CancellationToken.None));
    }

    public async ValueTask DisposeAsync()
    {
        using var container = network;
        await using var machine = _machine;
        await (_following?.DisposeAsync() ?? default);
    }

    /// <summary>The last such line counts (resolv.conf(5)).</summary>
    private static string[] SearchDomains()
    {
        var lines = File.ReadLines(LocalCommand.ResolverFile)
            .Select(line => line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries));
        return lines.LastOrDefault(words => words is ["search" or "domain", ..])?[1..] ?? [];
    }

    /// <summary>A service without a task has no address, and must not be taken for a host of that name in this machine's domain.</summary>
    private string FixedRules(string[] search)
    {
        var hidden =
            from service in shell.Stack.Services
            from name in service.Aliases
            from domain in search
            select $"oifname {MachineAccess.LinkName} {ContainerFirewall.Question($"{name}.{domain.TrimEnd('.')}")} drop";
        return $$"""
            table {{Counter}} {
                chain in {
                    type filter hook prerouting priority 0;
                    iifname { lo, {{MachineAccess.LinkName}} } accept
                    tcp flags & (syn | ack) == (syn | ack) counter
                    meta l4proto udp ct direction reply counter
                }
                chain out {
                    type filter hook output priority 0;
                    {{string.Join('\n', hidden)}}
                }
            }

            """;
    }

    /// <summary>A change spares the connections that are open.</summary>
    private async Task LeadPortsAsync(CancellationToken cancellation)
    {
        var lines =
            from service in shell.Stack.Services
            from port in service.Ports
            let destination = DestinationOf(service.Name, port)
            where destination is not null
            select $"ip daddr 127.0.0.1 {port.Protocol ?? "tcp"} dport {port.PublishedPort} dnat to {destination}";
        var rules = $$"""
            table {{Ports}}
            delete table {{Ports}}
            table {{Ports}} {
                chain out {
                    type nat hook output priority -110;
                    {{string.Join('\n', lines)}}
                }
                chain post { type nat hook postrouting priority 90; ip saddr 127.0.0.1 oifname != lo masquerade; }
            }

            """;
        if (rules != _rules)
        {
            await NftOneShot.ApplyAsync(network.Namespace, _rules = rules, cancellation);
        }
    }

    /// <summary>A port of all nodes is entered on the client's own. Any other leads to one task, and is closed while none runs.</summary>
    private string? DestinationOf(string service, Api.Wire.PortConfig port)
    {
        if (port.PublishMode != "host" && _routes.Any(route => route.Destination is null))
        {
            return $"{network.Node}:{port.PublishedPort}";
        }

        var addresses = shell.Stack.Tasks.Where(task => task.Service == service && task.IsRunning).SelectMany(task => task.Addresses);
        return addresses
            .Where(address => address.Contains('.') && _routes.Any(route => route.Destination?.Contains(IPAddress.Parse(address)) == true))
            .Select(address => $"{address}:{port.TargetPort}")
            .FirstOrDefault();
    }
}
