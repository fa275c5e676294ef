using Swarm.Model;
using Swarm.Simulation.Checks;
using Swarm.Store;

namespace Swarm.Simulation.Team;

/// <summary>Laws 28 and 30. Each build and each repair has an image of its own, so an image shows whose change it is.</summary>
internal sealed class TeamLaws
{
    private readonly Dictionary<int, Deployment> _deployments = [];

    /// <summary>Law 28: after a success, each service runs the digest that this client gave.</summary>
    internal static void AssertRuns(StoreView view, Dictionary<string, string> images, string client)
    {
        foreach (var (name, image) in images)
        {
            var service = view.Services.FindByName(name);
            var tasks = view.TasksOfService(service?.Id ?? "").Where(task => service!.Job is null && IsInService(view, task));
            var found = tasks
                .Select(task => task.Spec)
                .Append(service?.Spec.Task)
                .Select(spec => spec?.Container.Image)
                .Distinct()
                .ToList();
            if (!found.SequenceEqual([image]))
            {
                throw new InvariantException($"law 28: {client} has succeeded with {image}, but {name} runs {string.Join(", ", found)}");
            }
        }
    }

    /// <summary>Law 30: a rollback undoes no deployment that its client did not mean.</summary>
    internal static void AssertUndoesOnly(Deployment rollback, List<int> meant, string client)
    {
        if (rollback.Undoes.Except(meant).Any())
        {
            throw new InvariantException(
                $"law 30: {client} meant {string.Join(", ", meant)}, and undoes {string.Join(", ", rollback.Undoes)}"
            );
        }
    }

    /// <summary>Law 30: a rollback takes from a service only an image that one of the undone deployments has given it.</summary>
    internal IEnumerable<string> OnCommit(StoreCommit commit)
    {
        foreach (var change in commit.Changes.Where(change => change.New is Deployment))
        {
            var (old, deployment) = (change.Old as Deployment, (Deployment)change.New!);
            _deployments[deployment.Number] = deployment;
            var begun = deployment.Steps.Where((step, place) => step.HasBegun && old?.Steps[place].HasBegun == false);
            var undone = deployment.Undoes.SelectMany(number => _deployments[number].Steps).Where(step => step.HasBegun).ToList();
            foreach (var step in begun.Where(_ => deployment.Kind == DeploymentKind.Rollback))
            {
                var left = commit
                    .Changes.Select(one => one.Old)
                    .OfType<Service>()
                    .Single(one => one.Id == step.ServiceId)
                    .Spec.Task.Container.Image;
                if (left != step.ToImage && !undone.Exists(one => one.Name == step.Name && one.ToImage == left))
                {
                    yield return $"law 30: rollback {deployment.Number} takes {left} from {step.Name}, which no undone deployment gave it";
                }
            }
        }
    }

    private static bool IsInService(StoreView view, SwarmTask task) =>
        task.DesiredState == TaskState.Running && view.Nodes.Find(task.NodeId) is { Status.State: NodeState.Ready };
}
