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
    HostLinks links,
    HostRules hostRules,
    OtherFirewalls others,
    ILogger logger
) : IDisposable
{
    private readonly BridgeRules _rules = new(options.LinkName, options.RoutesDirectly);
    private readonly RuleSockets _sockets = new();

    /// <summary>Stays open between changes, because closing it can delay the next one (<see cref="NetlinkClosing"/>).</summary>
    private NetlinkSocket? _socket;

    /// <summary>A repair does not list all links again, because each container that ends causes one.</summary>
    private List<string>? _uplinks;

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

        KeepGuards();
        var table = _rules.Whole([.. networks.Bridges], sandboxes.All.Values.SelectMany(routes.ForwardsOf));
        await NftOneShot.ApplyAsync(host, table + "\n", cancellation);
        hostRules.Tables.NoteReplaced(_rules.Id, table.Split("; add rule ").Length - 1);
        await others.AllowAsync(Links());
    }

    /// <summary>Lets the bridges and the link of the ingress network through the host's other firewalls.</summary>
    public async Task CheckAsync()
    {
        if (options.ManagesFirewall)
        {
            _uplinks = null;
            KeepGuards();
            await others.AllowAsync(Links());
        }
    }

    /// <summary>Writes the tables again that another program has changed.</summary>
    public async Task RepairAsync()
    {
        if (!options.ManagesFirewall)
        {
            return;
        }

        KeepGuards();
        hostRules.Tables.DeleteReturned();
        if (hostRules.Tables.IsDamaged(_rules.Id))
        {
            await ReloadAsync(CancellationToken.None);
        }
    }

    /// <summary>Deletes the tables.</summary>
    public async Task RemoveAsync()
    {
        await others.AllowAsync([]);
        hostRules.Tables.Delete(_rules.Id);
        hostRules.Gate.Remove();
        hostRules.Forwarding.Remove();
    }

    public void Dispose() => _sockets.Dispose();

    /// <summary>The tables that close come before those that open.</summary>
    private void KeepGuards()
    {
        _uplinks ??= links.UplinkBridges();
        List<string> inside = [.. Links().Except(_uplinks)];
        hostRules.Forwarding.Follow(inside, _uplinks);
        hostRules.Gate.Follow(inside);
    }

    private List<string> Links() =>
        [.. networks.Bridges.Select(network => network.Link.Name).Append(Ingress.LinkOf(options.LinkName)).Order(StringComparer.Ordinal)];
}
