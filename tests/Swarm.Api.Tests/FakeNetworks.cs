using Swarm.Api.Networks;
using Swarm.Api.Wire;
using Swarm.Images;

namespace Swarm.Api.Tests;

/// <summary>An in-memory list of networks, which starts with the three predefined ones.</summary>
internal sealed class FakeNetworks : INetworkCatalog
{
    private List<NetworkResource> _networks = [Create("bridge", "bridge", 'b'), Create("host", "host", 'c'), Create("none", "null", 'd')];

    /// <summary>The calls, one line each.</summary>
    public List<string> Calls { get; } = [];

    public NetworkCreateRequest? LastRequest { get; private set; }

    /// <summary>Names of networks that cannot be removed.</summary>
    public HashSet<string> InUse { get; } = [];

    public IReadOnlyList<NetworkResource> List() => _networks;

    public Task<string> CreateAsync(NetworkCreateRequest request, CancellationToken cancellation)
    {
        LastRequest = request;
        Calls.Add($"create {request.Name} {request.IPAM?.Config?.FirstOrDefault()?.Subnet} {request.EnableIPv6}");
        var network = Create(request.Name!, "bridge", (char)('0' + _networks.Count)) with
        {
            Labels = request.Labels ?? new Dictionary<string, string>(),
        };
        _networks = [.. _networks, network];
        return Task.FromResult(network.Id);
    }

    public Task<NetworkResource> RemoveAsync(string network, CancellationToken cancellation)
    {
        var found = _networks.Find(one => one.Id == network || one.Name == network)
            ?? throw EngineException.NotFound($"network {network} not found");
        if (InUse.Contains(found.Name))
        {
            throw new EngineException(403, $"error while removing network: network {found.Name} has active endpoints");
        }

        _networks = [.. _networks.Where(one => one != found)];
        return Task.FromResult(found);
    }

    public Task ConnectAsync(string network, NetworkConnectRequest request, CancellationToken cancellation)
    {
        Calls.Add(
            $"connect {network} {request.Container} {request.EndpointConfig?.IPAMConfig?.IPv4Address} "
                + $"{string.Join(',', request.EndpointConfig?.Aliases ?? [])}"
        );
        return Task.CompletedTask;
    }

    public Task DisconnectAsync(string network, NetworkDisconnectRequest request, CancellationToken cancellation)
    {
        Calls.Add($"disconnect {network} {request.Container} {request.Force}");
        return Task.CompletedTask;
    }

    void INetworkCatalog.Pruned() { }

    private static NetworkResource Create(string name, string driver, char digit) =>
        new()
        {
            Name = name,
            Id = new string(digit, 64),
            Created = DateTime.UnixEpoch,
            Driver = driver,
            EnableIPv4 = true,
        };
}
