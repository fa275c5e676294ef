using System.Collections.Immutable;
using System.Net;
using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Security.Keys;
using Swarm.Store;

namespace Swarm.Manager.Operations.Ui;

/// <summary>Implements the requests of an administrator that switch the web page on and off.</summary>
public sealed class UiControl(IObjectStore store)
{
    private const int MaxNames = 32,
        MaxSpent = 1000;

    /// <summary>Switches the page on, or changes the given settings. Needs no leader if the page is on and nothing is given.</summary>
    /// <exception cref="ControlException">400: a setting is invalid. 501: the managers cannot issue a certificate.</exception>
    public Task<ClusterUi> EnableAsync(
        int? port,
        ImmutableArray<string>? names,
        IReadOnlyList<IPAddress>? addresses,
        CancellationToken cancellation
    )
    {
        if (port is <= 0 or > ushort.MaxValue)
        {
            throw new ControlException(400, $"invalid port {port}");
        }

        if (
            names?.Length > MaxNames
            || addresses?.Count > MaxNames
            || names?.Any(name => Uri.CheckHostName(name) == UriHostNameType.Unknown) == true
        )
        {
            throw new ControlException(400, $"expected at most {MaxNames} host names or IP addresses");
        }

        if (port is null && names is null && addresses is null && store.View.Cluster?.Ui is { } current)
        {
            return Task.FromResult(current);
        }

        return store.CommitAsync(
            view =>
            {
                var cluster = view.Cluster ?? throw new NoLeaderException();
                if ((cluster.RootCa.Rotation?.Key ?? cluster.RootCa.Key).Length == 0)
                {
                    throw ControlException.NotSupported("the page needs a certificate, but only an external CA has the key of the root");
                }

                var old = cluster.Ui ?? new ClusterUi { Key = SigningKey.New() };
                var ui = old with
                {
                    Port = port ?? old.Port,
                    Names = names ?? old.Names,
                    Addresses = addresses is null ? old.Addresses : [.. addresses.Select(one => $"{one}")],
                };
                return (new StoreTransaction().Update(cluster with { Ui = ui }), ui);
            },
            nameTaken: null,
            cancellation
        );
    }

    /// <summary>Makes a login code or a session invalid on all managers. Returns false if it was invalid before.</summary>
    public Task<bool> TrySpendAsync(UiToken token, DateTimeOffset now, CancellationToken cancellation) =>
        store.CommitAsync(
            view =>
            {
                if (view.Cluster is not { Ui: { } ui } cluster || ui.Spent.Any(spent => spent.Id == token.Id))
                {
                    return (new StoreTransaction(), false);
                }

                var kept = ui.Spent.Where(spent => spent.Expires > now).TakeLast(MaxSpent - 1);
                return (new StoreTransaction().Update(cluster with { Ui = ui with { Spent = [.. kept, token] } }), true);
            },
            nameTaken: null,
            cancellation
        );

    /// <summary>Switches the page off and deletes its key, which ends all sessions.</summary>
    public Task DisableAsync(CancellationToken cancellation) =>
        store.CommitAsync(
            view => (new StoreTransaction().Update((view.Cluster ?? throw new NoLeaderException()) with { Ui = null }), true),
            nameTaken: null,
            cancellation
        );
}
