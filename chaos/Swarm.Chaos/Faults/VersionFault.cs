using Swarm.Chaos.Histories;
using Swarm.Chaos.Stacks;
using Swarm.Compose;
using Swarm.Lab;

namespace Swarm.Chaos.Faults;

/// <summary>Deploys another version of the application. Its jobs, such as migrations, run as they would in production.</summary>
internal sealed class VersionFault : IFault
{
    public string Kind => UpdateFault.Name;
    public IReadOnlyList<string> Targets => [];
    public bool Lasts => false;

    public async Task<Injection> InjectAsync(FaultContext context, CancellationToken cancellation)
    {
        var (stack, version) = (context.Stack!, context.Spec.Version!);
        context.TryClaim([]);
        var rollout = await Rollout.BeforeAsync(context.Cluster, stack, cancellation);
        var servers = await ServersAsync(context, cancellation);
        var rollback = new RollbackFault(rollout, stack.Expected, servers);
        var content = version.WithOverlap(context.Spec.For.High);
        DeployedStack deployed;
        try
        {
            deployed = await StackSetup.DeployAsync(stack.Manager, content, static _ => { }, cancellation);
        }
        catch (ComposeException e)
        {
            throw new LabException($"{version} cannot be deployed: {e.Message}", e);
        }

        context.Began($"{version} is being rolled out");
        var failure = await deployed.FollowAsync(context.Cluster, stack, cancellation);
        var changed = await rollout.ChangedAsync(cancellation);
        var replaced = changed.SelectMany(rollout.Replaced).ToList();
        var isSame = replaced.Count == 0 && !changed.Exists(service => rollout.IsNew(service) || Rollout.IsJob(service));
        return new Injection($"updated to {version}", null)
        {
            Failure = failure ?? await rollout.WaitAsync(changed.ConvertAll(service => service.ID), RolloutKind.Version, cancellation),
            Problem = isSame && failure is null ? "it has the same containers as the first version" : null,
            Tasks = replaced.Count > 0 ? replaced : context.TasksBefore,
            SparesTasks = replaced.Count == 0,
            OutOfTouch = [],
            ReplacedServers = [.. servers.Intersect(replaced.Select(task => task.Service))],
            Sequel = rollback,
        };
    }

    private static async Task<List<string>> ServersAsync(FaultContext context, CancellationToken cancellation)
    {
        var running = context.TasksBefore.Where(task => task.IsRunning && !context.Stack!.IsOfJob(task));
        var containers = await Task.WhenAll(running.Select(task => TaskContainer.InspectAsync(context.Cluster, task, cancellation)));
        return [.. containers.Where(container => container.Listens()).Select(container => container.Task.Service)];
    }

    /// <summary>Rolls the changed services back, and removes the new ones. What the jobs have done stays.</summary>
    private sealed class RollbackFault(Rollout update, IReadOnlyDictionary<string, StackService> first, List<string> servers) : IFault
    {
        public string Kind => "rollback";
        public IReadOnlyList<string> Targets => [];
        public bool Lasts => false;

        public async Task<Injection> InjectAsync(FaultContext context, CancellationToken cancellation)
        {
            var (stack, manager) = (context.Stack!, context.Stack!.Manager);
            context.TryClaim([]);
            var rollout = await Rollout.BeforeAsync(context.Cluster, stack, cancellation);
            var changed = await update.ChangedAsync(cancellation);
            var old = changed.FindAll(service => !update.IsNew(service) && !Rollout.IsJob(service));
            foreach (var service in old)
            {
                await manager.RollbackServiceAsync(service, revision: null, cancellation);
            }

            stack.Expect(first);
            context.Began("the first version returns");
            var replaced = (await rollout.ChangedAsync(cancellation)).SelectMany(rollout.Replaced).ToList();
            var failure = await rollout.WaitAsync(old.ConvertAll(service => service.ID), RolloutKind.Rollback, cancellation);
            foreach (var service in changed.Where(update.IsNew))
            {
                await manager.RemoveServiceAsync(service.ID, cancellation);
                stack.Expect([new(service.ID, stack.Expected[service.ID] with { Replicas = 0 })]);
            }

            return new Injection($"rolled back from {context.Spec.Version}", null)
            {
                Failure = failure,
                ReplacedServers = [.. servers.Intersect(replaced.Select(task => task.Service))],
                Tasks = replaced.Count > 0 ? replaced : context.TasksBefore,
                SparesTasks = replaced.Count == 0,
                OutOfTouch = [],
            };
        }
    }
}
