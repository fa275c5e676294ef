using Swarm.Manager.Control;
using Swarm.Manager.Features.Sites;
using Swarm.Manager.Loops;
using Swarm.Manager.Migrations;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Deployments.Steps;

/// <summary>Collects one round of decisions on a deployment. They are committed together with the services that they change.</summary>
/// <param name="clocks">By the names of the steps. They outlast the pass.</param>
/// <param name="room">The number of other records that fit into the transaction.</param>
internal sealed class DeploymentPass(StoreView view, Deployment stored, Dictionary<string, Patience> clocks, int room, DateTimeOffset now)
{
    private readonly Dictionary<string, IStoreObject> _written = [];
    private readonly Dictionary<string, int> _places = stored.Steps.Index().ToDictionary(step => step.Item.Name, step => step.Index);

    internal required IdSource Ids { get; init; }

    internal StoreView View => view;

    internal DateTimeOffset Now => now;

    /// <summary>The deployment as the pass has found it.</summary>
    internal Deployment Stored { get; } = stored;

    internal Deployment Deployment { get; set; } = stored;

    /// <summary>When time alone completes a step.</summary>
    internal DateTimeOffset? NextLook { get; private set; }

    internal bool HasRoom => _written.Count < Math.Max(room, 1);

    internal bool HasWritten => _written.Count > 0;

    internal DeploymentStep? StepOf(string name) => _places.TryGetValue(name, out var place) ? Deployment.Steps[place] : null;

    /// <summary>Returns the service of a step as this pass leaves it, or <c>null</c> if there is none.</summary>
    internal Service? ServiceOf(DeploymentStep step) =>
        (_written.GetValueOrDefault(step.ServiceId) ?? view.Services.Find(step.ServiceId)) is Service { PendingDelete: false } service
            ? OlderServices.Adopted(service)
            : null;

    internal void Set(DeploymentStep step)
    {
        if (step != StepOf(step.Name))
        {
            Deployment = Deployment with { Steps = Deployment.Steps.SetItem(_places[step.Name], step) };
        }
    }

    internal void Write(IStoreObject record)
    {
        _written[record.Id] = record;
        var cluster = _written.GetValueOrDefault(view.Cluster?.Id ?? "") as Cluster ?? view.Cluster;
        if (record is Service service && GuardedEntrances.After(view, cluster, service) is { } changed)
        {
            _written[changed.Id] = changed;
        }
    }

    /// <summary>Only the first cause is kept, because the others follow from it.</summary>
    internal void Fail(string cause) =>
        Deployment = Deployment.FailedAt is null ? Deployment with { FailedAt = now, Cause = cause } : Deployment;

    /// <inheritdoc cref="Patience.Judge"/>
    internal string? GiveUp(DeploymentStep step, StepProgress progress, ServiceSpec spec)
    {
        clocks.TryAdd(step.Name, new(now));
        return clocks[step.Name].Judge(progress, spec, now);
    }

    /// <summary>Lets the time that a step has waited so far count for nothing.</summary>
    internal void Excuse(DeploymentStep step) => clocks.Remove(step.Name);

    internal bool HasPassed(DateTimeOffset time)
    {
        NextLook = time > now && !(NextLook < time) ? time : NextLook;
        return time <= now;
    }

    internal void WriteTo(ChangeBatch batch)
    {
        if ((ReferenceEquals(Deployment, Stored) && !HasWritten) || !batch.HasRoom(_written.Count + 1))
        {
            return;
        }

        // The record is always written, so that no step is taken for a deployment that was superseded meanwhile.
        batch.Update(Deployment);
        foreach (var record in _written.Values)
        {
            if (view.Find(record.Table, record.Id) is null)
            {
                batch.Create(record);
            }
            else
            {
                batch.Update(record);
            }
        }
    }
}
