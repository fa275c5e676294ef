using Swarm.Manager.Labels;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Tests.Features;

/// <summary>Removes a service with the label example.after=24h when it has that age.</summary>
internal sealed class ExampleLoop : ControlLoop
{
    internal override string Name => "example";

    /// <exception cref="FormatException">The label is invalid.</exception>
    internal static TimeSpan? Lifetime(ServiceSpec spec) =>
        new LabelGroup(spec.Annotations.Labels, "example").Duration("after", minimum: TimeSpan.FromSeconds(1));

    protected override void Begin(StoreView view) => MarkAll(view.Services);

    internal override void Observe(StoreCommit commit) => MarkAll(commit.Changes.Select(change => change.Object).OfType<Service>());

    protected override void Decide(string key, StoreView view, ChangeBatch batch, DateTimeOffset now)
    {
        if (view.Services.Find(key) is not { PendingDelete: false } service || StoredLifetime(service) is not { } lifetime)
        {
            return;
        }

        var left = service.Meta.CreatedAt + lifetime - now;
        if (left > TimeSpan.Zero)
        {
            MarkWithin(key, left);
            return;
        }

        batch.Update(service with { PendingDelete = true });
    }

    private static TimeSpan? StoredLifetime(Service service)
    {
        try
        {
            return Lifetime(service.Spec);
        }
        catch (FormatException)
        {
            return null; // An older manager stored the label unchecked. The service's next update is refused with the reason.
        }
    }

    private void MarkAll(IEnumerable<Service> services)
    {
        foreach (var service in services)
        {
            Mark(service.Id);
        }
    }
}
