using Swarm.Model;
using Swarm.Networking.Networks;
using Swarm.Networking.Sandboxes;

namespace Swarm.Networking.Dns;

/// <summary>
/// Registers the names of containers, and runs a name server for each container. Owned by the loop of a node's
/// networks.
/// </summary>
internal sealed class SandboxNames(ContainerNames names, NameServers servers, ConditionBoard conditions) : IAsyncDisposable
{
    private const string Topic = "name server";

    /// <summary>Updates the container's names, and starts or stops its name server as its networks need it.</summary>
    /// <exception cref="NetworkFault">The name server did not start. The names are updated.</exception>
    public void Put(ContainerSandbox sandbox, string namespacePath, IReadOnlyDictionary<string, NetworkRecord> networks)
    {
        names.Put(sandbox, networks);
        try
        {
            servers.Serve(sandbox, namespacePath, networks);
            conditions.Clear(Topic, sandbox.ContainerId);
        }
        catch (NetworkFault fault)
        {
            conditions.Raise(Condition.Failure(Topic, sandbox.ContainerId, fault.Message, "restart the container"));
            throw;
        }
    }

    /// <summary>Idempotent.</summary>
    public void Remove(string containerId)
    {
        names.Remove(containerId);
        servers.End(containerId);
        conditions.Clear(Topic, containerId);
    }

    public ValueTask DisposeAsync() => servers.DisposeAsync();
}
