using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Swarm.Linux;
using Swarm.Networking.Networks;
using Swarm.Networking.Sandboxes;
using Swarm.Security.Strangers;

namespace Swarm.Networking.Dns;

/// <summary>
/// Runs a name server for each container that is on a network with name resolution. Owned by one loop.
/// </summary>
internal sealed partial class NameServers(INameSource names, NetworkNamespace host, TimeProvider time, Random random, ILogger logger)
    : IAsyncDisposable
{
    /// <summary>Maximum number of open queries and TCP connections of all containers.</summary>
    private const int MaxQueries = 4096;

    private readonly FairShare _share = FairShare.OfNode(MaxQueries, parts: 32);
    private readonly Dictionary<string, (NameServer Server, bool IsForwarding)> _servers = [];

    /// <summary>Starts, replaces or stops a container's server, as its networks need it.</summary>
    /// <exception cref="NetworkFault">The server did not start.</exception>
    public void Serve(ContainerSandbox sandbox, string namespacePath, IReadOnlyDictionary<string, NetworkRecord> networks)
    {
        var isNeeded = sandbox.Endpoints.Any(endpoint => networks[endpoint.NetworkId].HasNames);
        var isForwarding = sandbox.Endpoints.Any(endpoint => networks[endpoint.NetworkId].HasExternalAccess);
        if (isNeeded && _servers.TryGetValue(sandbox.ContainerId, out var present) && present.IsForwarding == isForwarding)
        {
            return;
        }

        End(sandbox.ContainerId);
        if (!isNeeded)
        {
            return;
        }

        // Without external access, queries must not leave either.
        var settings = isForwarding ? sandbox.Resolver : ResolverSettings.None;
        try
        {
            var server = NameServer.Start(
                namespacePath,
                inside => new NameResolver(
                    sandbox.ContainerId,
                    names,
                    new Upstream(settings, inside, host, time),
                    new Random(random.Next())
                ),
                (bytes, evict) => _share.Enter(sandbox.ContainerId, bytes, evict),
                time,
                logger
            );
            _servers[sandbox.ContainerId] = (server, isForwarding);
        }
        catch (Exception error) when (error is IOException or SocketException)
        {
            throw new NetworkFault(
                NetworkFaultKind.Refused,
                $"the name server of container {sandbox.Name} did not start: {error.Message}",
                error
            );
        }
    }

    /// <summary>Idempotent.</summary>
    public void End(string containerId)
    {
        if (_servers.Remove(containerId, out var present))
        {
            _ = EndAsync(present.Server);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var (server, _) in _servers.Values)
        {
            await server.DisposeAsync();
        }

        _servers.Clear();
    }

    /// <summary>
    /// Runs in the background: the sockets are closed before the first await, and the rest can take its time.
    /// </summary>
    private async Task EndAsync(NameServer server)
    {
        try
        {
            await server.DisposeAsync();
        }
        catch (Exception error) when (error is IOException or SocketException)
        {
            LogEndFailed(logger, error.Message);
        }
    }

    [LoggerMessage(7112, LogLevel.Warning, "Could not stop a name server: {Reason}")]
    private static partial void LogEndFailed(ILogger logger, string reason);
}
