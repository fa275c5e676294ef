using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Operations.Exec;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Features.Sites;

/// <summary>Asks the nodes about floating addresses. They choose the holder among themselves, so the store does not know it.</summary>
public sealed class FloatingControl(IObjectStore store, INodeWorkClient client, TimeProvider time)
{
    /// <summary>Each address costs every node two threads.</summary>
    private const int MaxAddresses = 16;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <summary>Returns the state of the cluster's addresses. Asks no node if it has none.</summary>
    public Task<IReadOnlyList<FloatingStatus>> StatusAsync(StoreView view, CancellationToken cancellation) =>
        AskAsync(view, SiteCatalog.SettingsOf(view).FloatingAddresses, cancellation);

    /// <summary>Parses the addresses that the cluster should have, and checks the new ones against the nodes' networks.</summary>
    /// <exception cref="ControlException">400: an address is invalid, has another use, or is in no node's subnet.</exception>
    public async Task<IReadOnlyList<IPAddress>> CheckAsync(IReadOnlyList<string?> texts, CancellationToken cancellation)
    {
        if (texts.Count > MaxAddresses)
        {
            throw new ControlException(400, $"a cluster can have at most {MaxAddresses} floating addresses");
        }

        var addresses = texts.Select(Parse).Distinct().ToList();
        var view = await store.ReadAsync(cancellation);
        ImmutableArray<string> added = [.. addresses.Select(one => one.ToString()).Except(SiteCatalog.SettingsOf(view).FloatingAddresses)];
        foreach (var status in await AskAsync(view, added, cancellation))
        {
            // The store also knows the nodes that are off.
            var owner = view.Nodes.FirstOrDefault(node =>
                node.Status.Address == status.Address || node.Status.DataPathAddress == status.Address
            );
            if (
                (owner is null ? status.Conflict : $"{status.Address} is the own address of node {owner.Description.Hostname}") is
                { } conflict
            )
            {
                throw new ControlException(400, $"{conflict}: a floating address must be unused");
            }

            if (status.Holders.Count == 0 && status.Nodes.Any(one => one.State is { IsElsewhere: true }))
            {
                throw new ControlException(400, $"another machine has {status.Address}: {FloatingStatus.FreeIt}");
            }

            if (status.Nodes.Count > 0 && status.Nodes.All(one => one.State?.Role == FloatingRole.Unable))
            {
                throw new ControlException(400, $"no node can hold the floating address {status.Address}{status.Reasons}");
            }
        }

        return addresses;
    }

    private static IPAddress Parse(string? text)
    {
        // .NET also accepts "10.1", octal numbers, zones and ports.
        if (
            !IPAddress.TryParse(text, out var address)
            || (address.AddressFamily == AddressFamily.InterNetwork ? address.ToString() != text : text.AsSpan().ContainsAny('[', '%'))
        )
        {
            throw Invalid("expected an IP address without a prefix length, such as 192.168.1.10");
        }

        var bytes = address.GetAddressBytes();
        var kind = bytes switch
        {
            _ when address.IsIPv4MappedToIPv6 => "an IPv4-mapped",
            _ when IPAddress.IsLoopback(address) => "a loopback",
            _ when address.IsIPv6Multicast || bytes is [>= 224 and < 240, _, _, _] => "a multicast",
            _ when address.IsIPv6LinkLocal || bytes is [169, 254, _, _] => "a link-local",
            _ when address.Equals(IPAddress.IPv6Any) || bytes is [0 or >= 240, _, _, _] => "a reserved",
            _ => null,
        };
        return kind is null ? address : throw Invalid($"it is {kind} address");

        ControlException Invalid(string reason) => new(400, $"invalid floating address \"{text}\": {reason}");
    }

    private async Task<IReadOnlyList<FloatingStatus>> AskAsync(
        StoreView view,
        ImmutableArray<string> addresses,
        CancellationToken cancellation
    )
    {
        if (addresses.IsEmpty)
        {
            return [];
        }

        using var deadline = new CancellationTokenSource(Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation);
        var nodes = view
            .Nodes.Where(node => node.Status.State != NodeState.Down)
            .OrderBy(node => node.Description.Hostname, StringComparer.Ordinal)
            .ToList();
        var answers = await Task.WhenAll(nodes.Select(AskNodeAsync));
        return
        [
            .. addresses.Select(
                (address, index) =>
                    new FloatingStatus(address, [.. nodes.Zip(answers.Select(one => one?.States.ElementAtOrDefault(index)))])
            ),
        ];

        async Task<FloatingResponse?> AskNodeAsync(Node node)
        {
            try
            {
                return await client.FloatingAsync(TaskExecs.AddressOf(node), node.Id, new() { Addresses = addresses }, either.Token);
            }
            catch (Exception e) when (e is RpcFault or OperationCanceledException && !cancellation.IsCancellationRequested)
            {
                // The status lists the node as one without an answer.
                return null;
            }
        }
    }
}
