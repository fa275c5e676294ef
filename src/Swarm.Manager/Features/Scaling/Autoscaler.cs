using System.Collections.Immutable;
using Swarm.Manager.Loops;
using Swarm.Manager.Operations.Load;
using Swarm.Model;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Features.Scaling;

/// <summary>
/// Changes the replicas of services that have a <see cref="ScaleRule"/>. It runs on every manager and acts on the leader. Its
/// measurements are not stored: a new leader starts the waiting times again, which can only delay a change.
/// </summary>
internal sealed class Autoscaler(IObjectStore store, INodeWorkClient nodes, TimeProvider time)
{
    private static readonly TableIndex<Service> WithRules = TableIndex<Service>.Where(service => RuleOf(service) is not null);

    internal static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>How long the load must stay high before replicas are added. It outlasts the burst of a starting task.</summary>
    internal static readonly TimeSpan Sustained = TimeSpan.FromSeconds(10);

    private readonly LoadProbe _probe = new(store, nodes, time);
    private Dictionary<string, Trend> _trends = [];
    private long _term;

    /// <summary>Runs until cancelled. It has no timer while no service is scaled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await store.WaitForServiceAsync(WithRules, cancellation);
            await RoundAsync(cancellation);
            await Task.Delay(Interval, time, cancellation);
        }
    }

    internal async Task RoundAsync(CancellationToken cancellation)
    {
        var leadership = store.Leadership;
        var before = leadership.Term == _term ? _trends : [];
        (_trends, _term) = ([], leadership.Term);
        ImmutableArray<string> ids = [.. store.View.Services.In(WithRules).Select(service => service.Id)];
        if (!leadership.IsLeader || ids.IsEmpty)
        {
            return;
        }

        var load = await _probe.MeasureAsync(ids, cancellation);
        var view = store.View;
        foreach (var service in ids.Select(view.Services.Find).OfType<Service>())
        {
            if (RuleOf(service) is not { } rule || ScaleRule.WaitsForUpdate(service))
            {
                continue;
            }

            if (Decide(view, service, rule, load, before.GetValueOrDefault(service.Id)) is { } demand)
            {
                // After a conflict or a lost leadership, the next round decides again.
                await store.CommitAsync(new StoreTransaction().Update(Scaled(service, demand)), cancellation);
            }
        }
    }

    /// <summary>Continues the service's trend, and returns the change that is due, if any.</summary>
    private ScaleDemand? Decide(StoreView view, Service service, ScaleRule rule, ClusterLoad load, Trend? trend)
    {
        var current = service.Spec.Replicas;
        if (rule.Clamp(current) != current)
        {
            return new ScaleDemand(rule.Clamp(current), $"the bounds are {rule.Min}-{rule.Max}");
        }

        // A waiting update keeps its canaries, and a slot of the old revision beside them.
        var needed = service.Update?.Phase == UpdatePhase.Holding ? (ulong)(CanaryLabel.CountIn(service.Spec) ?? 0) + 1 : 0;
        var demand = ScaleDemand.Of(view, service, rule with { Min = Math.Clamp(needed, rule.Min, current) }, load);
        if (demand.Replicas == current)
        {
            return null;
        }

        var isUp = demand.Replicas > current;
        if (trend is null || trend.Basis != (service.SpecVersion, current) || trend.Demand.Replicas > current != isUp)
        {
            trend = new Trend((service.SpecVersion, current), time.GetTimestamp(), demand);
        }
        else if (isUp ? demand.Replicas <= trend.Demand.Replicas : demand.Replicas >= trend.Demand.Replicas)
        {
            trend = trend with { Demand = demand };
        }

        _trends[service.Id] = trend;
        return time.GetElapsedTime(trend.Since) >= (isUp ? Sustained : rule.Calm) ? trend.Demand : null;
    }

    /// <summary>Leaves the version of the spec, the previous spec and the status of the last update as they are.</summary>
    private Service Scaled(Service service, ScaleDemand demand) =>
        service with
        {
            Spec = service.Spec with { Replicas = demand.Replicas },
            History = service.History with { BaseVersion = 0 },
            Scale = new ScaleStatus
            {
                At = store.View.Now,
                From = service.Spec.Replicas,
                To = demand.Replicas,
                Reason = demand.Reason,
            },
        };

    private static ScaleRule? RuleOf(Service service) =>
        service is { PendingDelete: false, Spec.Replicas: > 0 } ? ScaleRule.Of(service.Spec) : null;

    /// <summary>Consecutive measurements that all call for more replicas, or all for fewer.</summary>
    /// <param name="Basis">The state of the service that was measured.</param>
    /// <param name="Demand">The smallest change among them.</param>
    private sealed record Trend((long SpecVersion, ulong Replicas) Basis, long Since, ScaleDemand Demand);
}
