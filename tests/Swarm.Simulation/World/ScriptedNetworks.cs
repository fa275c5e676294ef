using System.Collections.Immutable;
using Swarm.Agent;
using Swarm.Model;
using Swarm.Rpc.Dispatch;

namespace Swarm.Simulation.World;

/// <summary>
/// Simulates a machine's networks: operations take time and sometimes fail. The networks survive restarts of both the
/// daemon and the machine.
/// </summary>
public sealed class ScriptedNetworks(SimulatedCluster world) : INodeNetworks
{
    public ImmutableDictionary<string, NetworkTable> Tables { get; private set; } = ImmutableDictionary<string, NetworkTable>.Empty;

    public ImmutableDictionary<string, string> Unsupported => ImmutableDictionary<string, string>.Empty;

    /// <summary>The standalone containers that the workload starts and stops.</summary>
    public ImmutableArray<ContainerAttachment> Attachments { get; set; } = [];

    public Task<ImmutableArray<string>> GetDifferencesAsync(string networkId, CancellationToken cancellation) =>
        Task.FromResult(ImmutableArray<string>.Empty);

    public async Task ApplyAsync(string nodeId, ImmutableDictionary<string, NetworkTable> tables, CancellationToken cancellation)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(world.Random.Next(1, world.Random.Next(20) == 0 ? 2000 : 20)), world.Time, cancellation);
        if (world.IsFaulty && world.Random.Next(30) == 0)
        {
            throw new IOException("the kernel did not answer");
        }

        Tables = tables;
    }

    ImmutableDictionary<string, string> INodeNetworks.Failed => Unsupported;
}
