using System.Collections.Immutable;
using Swarm.Manager.Control;
using Swarm.Manager.Features.Sites;
using Swarm.Manager.Migrations;
using Swarm.Model;
using Swarm.Model.Convergence;
using Swarm.Store;

namespace Swarm.Manager.Deployments.Steps;

/// <summary>What a round has decided so far. Each transition returns a new draft, and the last one is the round's result.</summary>
/// <param name="Stored">The deployment as the round has found it.</param>
/// <param name="Room">The number of other records that fit into the transaction.</param>
internal sealed record Draft(StoreView View, Deployment Stored, int Room, IdSource Ids, DateTimeOffset Now)
{
    private readonly Dictionary<string, int> _places = Stored.Steps.Index().ToDictionary(step => step.Item.Name, step => step.Index);

    internal Deployment Deployment { get; init; } = Stored;

    /// <summary>The other records that are committed with the deployment.</summary>
    internal ImmutableList<IStoreObject> Writes { get; private init; } = [];

    /// <summary>The rollback that takes over from the deployment. A draft that has one changes nothing else.</summary>
    internal Deployment? Successor { get; init; }

    /// <summary>By the names of the steps. The next round continues with them.</summary>
    internal required ImmutableDictionary<string, Patience> Clocks { get; init; }

    /// <summary>When time alone completes a step.</summary>
    internal DateTimeOffset? NextLook { get; init; }

    /// <summary>The transitions that have changed something.</summary>
    internal ImmutableList<(DeploymentStep Step, StepEvent Event)> Taken { get; init; } = [];

    internal bool HasRoom => Writes.Count < Math.Max(Room, 1);

    internal bool HasChanges => !ReferenceEquals(Deployment, Stored) || !Writes.IsEmpty;

    internal bool HasFailed => Deployment.FailedAt is not null;

    internal ImmutableArray<DeploymentStep> Steps => Deployment.Steps;

    internal DeploymentStep? StepOf(string name) => _places.TryGetValue(name, out var place) ? Steps[place] : null;

    internal Patience? ClockOf(DeploymentStep step) => Clocks.GetValueOrDefault(step.Name);

    /// <summary>Returns the service of a step as this draft leaves it, or <c>null</c> if there is none.</summary>
    internal Service? ServiceOf(DeploymentStep step) =>
        (Written(step.ServiceId) ?? View.Services.Find(step.ServiceId)) is Service { PendingDelete: false } service
            ? OlderServices.Adopted(service)
            : null;

    internal Draft With(DeploymentStep step) =>
        step == StepOf(step.Name) ? this : this with { Deployment = Deployment with { Steps = Steps.SetItem(_places[step.Name], step) } };

    internal Draft Writing(IStoreObject record)
    {
        var place = Writes.FindIndex(other => other.Id == record.Id);
        var next = this with { Writes = place < 0 ? Writes.Add(record) : Writes.SetItem(place, record) };
        var cluster = next.Written(View.Cluster?.Id ?? "") as Cluster ?? View.Cluster;
        return record is Service service && GuardedEntrances.After(View, cluster, service) is { } changed ? next.Writing(changed) : next;
    }

    private IStoreObject? Written(string id) => Writes.Find(record => record.Id == id);
}
