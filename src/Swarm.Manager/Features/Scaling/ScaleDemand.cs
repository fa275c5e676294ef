using Swarm.Manager.Loops;
using Swarm.Manager.Operations.Load;
using Swarm.Model;
using Swarm.Store;
using static System.FormattableString;

namespace Swarm.Manager.Features.Scaling;

/// <summary>The number of replicas that one measurement calls for.</summary>
internal sealed record ScaleDemand(ulong Replicas, string Reason)
{
    /// <summary>A load up to this factor above the target adds no replica, so that a load at the target does not oscillate.</summary>
    private const double Tolerance = 1.1;

    /// <summary>One step at most doubles a service, or adds this many replicas.</summary>
    private const ulong SmallStep = 4;

    /// <summary>
    /// Divides the total load by the target; the metric that needs the most replicas decides. Unmeasured load counts as zero,
    /// so it never adds replicas. It also prevents their removal.
    /// </summary>
    internal static ScaleDemand Of(StoreView view, Service service, ScaleRule rule, ClusterLoad load)
    {
        var current = service.Spec.Replicas;

        // A task that no node can take has no load. If it counted as unmeasured, a service that outgrew the cluster would never shrink.
        var usages = view.TasksOfService(service.Id)
            .Where(task => task.DesiredState <= TaskState.Running && task.NodeId.Length > 0)
            .Where(task => !NodeHealth.IsLost(view.Nodes.Find(task.NodeId)))
            .Select(task => task.Status.State == TaskState.Running ? load.Tasks.GetValueOrDefault(task.Id) : null)
            .ToList();
        var isComplete =
            usages.Count > 0
            && usages.TrueForAll(usage => usage?.Cpus is not null)
            && (load.HasAllRequests || rule.Targets.All(target => target.Metric != ScaleMetric.Requests));
        var (target, total) = rule.Targets.Select(one => (one, Total: TotalOf(one.Metric))).MaxBy(pair => pair.Total / pair.one.PerReplica);
        var needed = total / target.PerReplica;
        var replicas = rule.Clamp((ulong)Math.Min(Math.Ceiling(needed), current + Math.Max(current, SmallStep)));
        var holds = replicas > current ? needed <= current * Tolerance : !isComplete;
        return new ScaleDemand(holds ? current : replicas, Describe(target, total / current));

        double TotalOf(ScaleMetric metric) =>
            metric switch
            {
                ScaleMetric.Cpu => usages.Sum(usage => usage?.Cpus ?? 0),
                ScaleMetric.Memory => usages.Sum(usage => usage?.MemoryBytes ?? 0),
                _ => load.Requests.GetValueOrDefault(service.Id),
            };
    }

    private static string Describe(ScaleTarget target, double value) =>
        target.Metric switch
        {
            ScaleMetric.Cpu => Invariant($"cpu is {value:0.###} per replica, target {target.PerReplica:0.###}"),
            ScaleMetric.Memory => Invariant(
                $"memory is {value / (1 << 20):0.#}MiB per replica, target {target.PerReplica / (1 << 20):0.#}MiB"
            ),
            _ => Invariant($"requests are {value:0.#}/s per replica, target {target.PerReplica:0.###}/s"),
        };
}
