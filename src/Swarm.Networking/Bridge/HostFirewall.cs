using Microsoft.Extensions.Logging;
using Swarm.Linux;
using Swarm.Networking.Firewalls;
using Swarm.Networking.Netlink;
using Swarm.Networking.Nftables;
using Swarm.Networking.Overlay;
using Swarm.Networking.Ports;

namespace Swarm.Networking.Bridge;

/// <summary>
/// Keeps this daemon's nftables table in the host's namespace: translation and filtering for all bridges, and the
/// published ports of containers. Does nothing if the options leave the firewall to the user.
/// </summary>
internal sealed partial class HostFirewall(
    BridgeOptions options,
    NetworkNamespace host,
    LiveNetworks networks,
    SandboxStore sandboxes,
    PortRoutes routes,
    OtherFirewalls others,
    ILogger logger
) : IDisposable
{
    private readonly BridgeRules _rules = new(options.LinkName, options.RoutesDirectly);
    private readonly RuleSockets _sockets = new();

    /// <summary>Stays open between changes, because closing it can delay the next one (<see cref="NetlinkClosing"/>).</summary>
    private NetlinkSocket? _socket;

    /// <summary>
    /// Rules in the table after the last reload. Published ports are elements of its maps and do not count.
    /// </summary>
    private int _ruleCount;

    /// <summary>Changes published ports. Reloads the whole table if the kernel refuses, as it does when the table is gone.</summary>
    public async Task ChangeAsync(IReadOnlyCollection<PortForward> withdrawn, IReadOnlyCollection<PortForward> published)
    {
        var change = _rules.Change(withdrawn, published);
        if (change.IsEmpty || !options.ManagesFirewall)
        {
            return;
        }

        try
        {
            _socket ??= host.Run(() => _sockets.Open(_rules.Name));
            change.Apply(_socket, "change the published ports of containers");
        }
        catch (IOException error)
        {
            _socket = null; // it may hold further errors, so the next change replaces it
            LogReloading(logger, error.Message);
            await ReloadAsync(CancellationToken.None);
        }
    }

    /// <summary>Replaces the whole table.</summary>
    public async Task ReloadAsync(CancellationToken cancellation)
    {
        if (!options.ManagesFirewall)
        {
            return;
        }

        var table = _rules.Whole([.. networks.Bridges], sandboxes.All.Values.SelectMany(routes.ForwardsOf));
        await NftOneShot.ApplyAsync(host, table + "\n", cancellation);
        _ruleCount = table.Split("; add rule ").Length - 1;
        await CheckAsync();
    }

    /// <summary>Lets the bridges and the link of the ingress network through the host's other firewalls.</summary>
    public async Task CheckAsync()
    {
        if (options.ManagesFirewall)
        {
            var links = networks.Bridges.Select(network => network.Link.Name).Append(Ingress.LinkOf(options.LinkName));
            await others.AllowAsync([.. links.Order(StringComparer.Ordinal)]);
        }
    }

    /// <summary>Reloads the table if another program removed rules from it.</summary>
    public async Task RepairAsync()
    {
        if (options.ManagesFirewall && RuleCount.Of(host, _rules.Name) != _ruleCount)
        {
            LogRulesGone(logger, _rules.Name);
            options.Conditions.RaiseIncident(RuleCount.Removed);
            await ReloadAsync(CancellationToken.None);
        }
    }

    /// <summary>Deletes the table.</summary>
    public async Task RemoveAsync()
    {
        await others.AllowAsync([]);
        await NftOneShot.ApplyAsync(host, _rules.Delete(), CancellationToken.None);
    }

    public void Dispose() => _sockets.Dispose();
}
