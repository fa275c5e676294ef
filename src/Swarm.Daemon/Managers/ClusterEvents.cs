using System.Globalization;
using Swarm.Images.Events;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Daemon.Managers;

/// <summary>
/// Publishes cluster changes as events on a manager, like Docker: services, nodes, networks, secrets and configs that
/// are created, updated and removed. In addition, tasks whose state or desired state changes. Changes missed while this
/// manager lagged behind become one <see cref="EventGap"/>.
/// </summary>
internal sealed class ClusterEvents(IObjectStore store, EventBus events)
{
    private const string Scope = "swarm";

    public async Task RunAsync(CancellationToken cancellation)
    {
        using var feed = new StoreFeed(store);
        await feed.FollowAsync(Publish, onGap: _ => EventGap.Publish(events), cancellation);
    }

    private void Publish(StoreCommit commit)
    {
        foreach (var change in commit.Changes)
        {
            Publish(change);
        }
    }

    /// <summary>A change of the records of revisions and updates alone is nothing that Docker's clients could see.</summary>
    private static bool IsBookkeeping(Service? old, Service? now) =>
        old is not null && now is not null && Codec.AreEqual(old with { Meta = now.Meta, History = now.History, Update = now.Update }, now);

    private void Publish(StoreChange change)
    {
        var action =
            change.New is null ? "remove"
            : change.Old is null ? "create"
            : "update";
        switch (change.Object)
        {
            case Service service when !IsBookkeeping(change.Old as Service, change.New as Service):
                Publish(
                    "service",
                    service,
                    action,
                    service.Spec.Annotations.Name,
                    ServiceAttributes(change.Old as Service, change.New as Service)
                );
                break;
            case Node node:
                Publish("node", node, action, node.Description.Hostname, NodeAttributes(change.Old as Node, change.New as Node));
                PublishConditions(node, (change.Old as Node)?.Status.Conditions ?? [], (change.New as Node)?.Status.Conditions ?? []);
                break;
            case Secret secret:
                Publish("secret", secret, action, secret.Annotations.Name, []);
                break;
            case Config config:
                Publish("config", config, action, config.Annotations.Name, []);
                break;
            case Network network when change.Kind != ChangeKind.Update:
                Publish("network", network, action, network.Annotations.Name, [("type", network.DriverName)]);
                break;
            case SwarmTask { Spec.Attached: null } task:
                Publish("task", task, action, task.Name, TaskAttributes(task, change.Old as SwarmTask, change.New as SwarmTask));
                break;
        }
    }

    private void PublishConditions(Node node, IReadOnlyList<Condition> old, IReadOnlyList<Condition> now)
    {
        var cleared = old.ExceptBy(now.Select(KeyOf), KeyOf).Select(condition => ("condition_cleared", condition));
        var raised = now.ExceptBy(old.Select(KeyOf), KeyOf).Select(condition => ("condition", condition));
        foreach (var (action, one) in cleared.Concat(raised))
        {
            (string, string)[] attributes =
            [
                ("topic", one.Topic),
                ("subject", one.Subject),
                ("level", one.Level),
                ("message", one.Message),
                ("remedy", one.Remedy),
            ];
            Publish("node", node, action, node.Description.Hostname, attributes);
        }

        static (string, string, bool) KeyOf(Condition condition) => (condition.Topic, condition.Subject, condition.IsWarning);
    }

    private void Publish(string type, IStoreObject record, string action, string name, IEnumerable<(string Key, string Value)> changes)
    {
        var attributes = new Dictionary<string, string> { ["name"] = name };
        foreach (var (key, value) in changes)
        {
            attributes[key] = value;
        }

        events.Publish(type, action, record.Id, attributes, Scope);
    }

    private static IEnumerable<(string Key, string Value)> ServiceAttributes(Service? old, Service? now) =>
        old is null || now is null
            ? []
            :
            [
                .. Changed("image", old.Spec.Task.Container.Image, now.Spec.Task.Container.Image),
                .. Changed(
                    "replicas",
                    old.Spec.Replicas.ToString(CultureInfo.InvariantCulture),
                    now.Spec.Replicas.ToString(CultureInfo.InvariantCulture)
                ),
                .. Changed("updatestate", StateOf(old), StateOf(now)),
                .. AutomationEvents.Of(old, now),
            ];

    private static IEnumerable<(string Key, string Value)> NodeAttributes(Node? old, Node? now) =>
        old is null || now is null
            ? []
            :
            [
                .. Changed("state", Lower(old.Status.State), Lower(now.Status.State)),
                .. Changed("availability", Lower(old.Spec.Availability), Lower(now.Spec.Availability)),
                .. Changed("role", Lower(old.Spec.Role), Lower(now.Spec.Role)),
            ];

    private static IEnumerable<(string Key, string Value)> TaskAttributes(SwarmTask task, SwarmTask? old, SwarmTask? now)
    {
        yield return ("serviceID", task.ServiceId);
        yield return ("serviceName", task.ServiceName);
        yield return ("nodeID", task.NodeId);
        yield return ("state", Lower(task.ShownState));
        if (task.Status.Error.Length > 0)
        {
            yield return ("error", task.Status.Error);
        }

        if (old is not null && now is not null)
        {
            foreach (
                var change in Changed("state", Lower(old.ShownState), Lower(now.ShownState))
                    .Concat(Changed("desiredstate", Lower(old.DesiredState), Lower(now.DesiredState)))
            )
            {
                yield return change;
            }
        }
    }

    private static IEnumerable<(string Key, string Value)> Changed(string attribute, string old, string now) =>
        old == now ? [] : [(attribute + ".old", old), (attribute + ".new", now)];

    private static string StateOf(Service service) =>
        service.UpdateStatus?.State switch
        {
            UpdateState.Updating => "updating",
            UpdateState.Paused => "paused",
            UpdateState.Completed => "completed",
            UpdateState.RollbackStarted => "rollback_started",
            UpdateState.RollbackPaused => "rollback_paused",
            UpdateState.RollbackCompleted => "rollback_completed",
            _ => "",
        };

    private static string Lower<T>(T value)
        where T : struct, Enum => value.ToString().ToLowerInvariant();
}
