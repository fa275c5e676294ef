using Swarm.Engine.Containers;
using Swarm.Networking.Bridge;
using Swarm.Rpc.Work;

namespace Swarm.Daemon.Checkups;

/// <summary>Finds running containers whose links another program has deleted.</summary>
public sealed class ContainerLinkCheck(ContainerEngine engine, BridgeNetworks networks)
{
    internal IEnumerable<Finding> Run() =>
        from container in engine.Containers.Where(one => one.State.IsRunning)
        let expected = networks.Sandboxes.GetValueOrDefault(container.Id)?.Endpoints.Select(endpoint => endpoint.LinkName) ?? []
        from link in Missing(container.State.Pid, expected).Take(1)
        where container.State.IsRunning
        select Finding.Failure(
            "network",
            $"container {container.Record.Name.TrimStart('/')} has lost its link {link}",
            "restart it, or run `swarm service update --force` on its service"
        );

    private static IEnumerable<string> Missing(int pid, IEnumerable<string> expected)
    {
        try
        {
            return expected.Except(File.ReadAllLines($"/proc/{pid}/net/dev").Select(line => line.Split(':')[0].Trim()));
        }
        catch (IOException)
        {
            return []; // the container has just ended
        }
    }
}
