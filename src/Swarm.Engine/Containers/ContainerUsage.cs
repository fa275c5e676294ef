using System.Runtime.CompilerServices;
using Swarm.Engine.Configuration;
using Swarm.Engine.Runtime;
using Swarm.Engine.Stats;

namespace Swarm.Engine.Containers;

/// <summary>Samples the resource usage of containers.</summary>
public sealed class ContainerUsage
{
    private static readonly TimeSpan SampleInterval = TimeSpan.FromSeconds(1);

    private readonly StatsSampler _sampler;
    private readonly GuestLoad? _guest;
    private readonly SpecWriter _specs;
    private readonly TimeProvider _time;

    internal ContainerUsage(EngineOptions options, CgroupLayout cgroups, SpecWriter specs, TimeProvider time)
    {
        (_sampler, _specs, _time) = (new StatsSampler(cgroups, time), specs, time);
        _guest = options.SharesMachine ? new GuestLoad(_sampler, cgroups, options.CgroupParent) : null;
    }

    /// <summary>Returns the load of the node as a whole.</summary>
    public MachineLoad OfNode() => _guest?.Read() ?? MachineLoad.Read();

    /// <summary>Returns one sample, without an earlier one to compare it to.</summary>
    public ContainerStats Sample(Container container) =>
        _sampler.Sample(container.Record, container.State, container.Network is not null, _specs.CgroupPath(container.Record));

    /// <summary>Reads only processor time and memory. Returns <c>null</c> if the container does not run or has no control group.</summary>
    public ContainerLoad? Load(Container container) =>
        container.State.IsRunning ? _sampler.Load(_specs.CgroupPath(container.Record)) : null;

    /// <summary>Returns a sample every second, each with the previous one, until the container is removed.</summary>
    public async IAsyncEnumerable<ContainerStats> SamplesAsync(Container container, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var tick = new PeriodicTimer(SampleInterval, _time);
        var before = Sample(container);
        while (!container.Removed.IsCompleted && await tick.WaitForNextTickAsync(cancellation))
        {
            var stats = Sample(container);
            stats.PrecpuStats = before.CpuStats;
            stats.Preread = before.Read;
            yield return stats;
            before = stats;
        }
    }
}
