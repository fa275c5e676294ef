using Swarm.Chaos.Access;
using Swarm.Lab;

namespace Swarm.Chaos.Faults;

/// <summary>Replaces all tasks of services by a rolling update with their own settings, one service after the other.</summary>
internal sealed class UpdateFault : IFault
{
    public const string Name = "update";
    private static readonly TimeSpan RequestLimit = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan UpdateLimit = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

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
        foreach (var service in services)
        {
            await UpdateAsync(context, service, cancellation);
        }

        return new Injection($"{string.Join(", ", services)} updated", null) { Tasks = tasks, OutOfTouch = [] };
    }

    private static async Task UpdateAsync(FaultContext context, string name, CancellationToken cancellation)
    {
        var (cluster, stack) = (context.Cluster, context.Stack!);
        var (id, start) = (stack.IdOf(name), cluster.Time.GetTimestamp());
        var old = stack.Tasks.Where(task => task.Service == name).Select(task => task.Id).ToHashSet();
        await BeginAsync(cluster, id, cancellation);
        while (
            stack.Tasks.Any(task => old.Contains(task.Id))
            || stack.Incomplete.Any(service => service.Key == id)
            || await IsStoppingAsync(context, old, cancellation)
        )
        {
            var service = await cluster.AskAsync((client, token) => client.ServiceAsync(id, token), RequestLimit, cancellation);
            if (service.UpdateStatus?.State is not (null or "updating" or "completed") || cluster.Time.GetElapsedTime(start) > UpdateLimit)
            {
                throw new LabException($"the update of {name} did not complete: {service.UpdateStatus?.Message}");
            }

            await Task.Delay(PollInterval, cluster.Time, cancellation);
        }
    }

    /// <summary>The last old task may drop its requests, or ignore its signal, after its replacement has started.</summary>
    private static async Task<bool> IsStoppingAsync(FaultContext context, HashSet<string> old, CancellationToken cancellation) =>
        (await context.Stack!.PastAsync(cancellation)).Any(task => old.Contains(task.Id) && task.IsRunning);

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
