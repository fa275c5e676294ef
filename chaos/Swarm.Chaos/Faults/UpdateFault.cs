using Swarm.Chaos.Access;
using Swarm.Chaos.Stacks;

namespace Swarm.Chaos.Faults;

/// <summary>Replaces all tasks of services by a rolling update with their own settings, one service after the other.</summary>
internal sealed class UpdateFault : IFault
{
    public const string Name = "update";
    private static readonly TimeSpan RequestLimit = TimeSpan.FromSeconds(20);

    public string Kind => Name;
    public IReadOnlyList<string> Targets => [];
    public bool Lasts => false;

    public async Task<Injection> InjectAsync(FaultContext context, CancellationToken cancellation)
    {
        if (await context.WaitTasksAsync(cancellation) is not { } tasks)
        {
            return Injection.Skip($"no running {context.Spec.Target}");
        }

        var services = Target.Names(TaskTarget.Parse(context.Spec.Target)!.Service);
        string? problem = null;
        foreach (var service in services)
        {
            problem ??= await UpdateAsync(context, service, cancellation);
        }

        return new Injection($"{string.Join(", ", services)} {(problem is null ? "updated" : "partly updated")}", null)
        {
            Tasks = tasks,
            OutOfTouch = [],
            Problem = problem,
        };
    }

    /// <summary>Returns why the update did not complete, or <c>null</c>.</summary>
    private static async Task<string?> UpdateAsync(FaultContext context, string name, CancellationToken cancellation)
    {
        var rollout = await Rollout.BeforeAsync(context.Cluster, context.Stack!, cancellation);
        var id = context.Stack!.IdOf(name);
        await BeginAsync(context.Cluster, id, cancellation);
        context.Began($"{name} is being updated");
        return await rollout.WaitAsync([id], RolloutKind.Restart, cancellation);
    }

    private static Task BeginAsync(ClusterAccess cluster, string id, CancellationToken cancellation) =>
        cluster.AskAsync(
            async (client, token) =>
            {
                var service = await client.ServiceAsync(id, token);
                var template = service.Spec!.TaskTemplate!;
                var forced = service.Spec with { TaskTemplate = template with { ForceUpdate = (template.ForceUpdate ?? 0) + 1 } };
                return await client.UpdateServiceAsync(id, service.Version!.Index, forced, token);
            },
            RequestLimit,
            cancellation
        );
}
