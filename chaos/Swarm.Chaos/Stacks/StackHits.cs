using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Stacks;

/// <summary>Finds out which services a fault hit, and which of their tasks did not run at that moment.</summary>
internal static class StackHits
{
    /// <param name="tasks">The tasks as they were just before the fault.</param>
    public static IReadOnlyList<ServiceHit> Of(
        IReadOnlyCollection<StackService> services,
        IReadOnlyList<StackTask> tasks,
        Func<StackTask, bool> isHit
    ) =>
        [
            .. tasks
                .Where(t => t.IsRunning)
                .GroupBy(t => t.Service)
                .Select(running => new ServiceHit(running.Key, running.Count(isHit), running.Count())
                {
                    Names = [.. running.Where(isHit).Select(t => t.Name)],
                    IsOnOneNode = running.DistinctBy(t => t.Node).Count() == 1,
                    Away = Away(services.FirstOrDefault(s => s.Name == running.Key)?.Replicas ?? 0, [.. running]),
                })
                .Where(hit => hit.Tasks > 0),
        ];

    /// <summary>A slot has no task that should run while its restart is delayed, so the missing ones are found by their number.</summary>
    private static List<string> Away(int replicas, IReadOnlyList<StackTask> running) =>
        [
            .. Enumerable
                .Range(1, replicas)
                .Where(slot => running.All(t => t.Slot != (ulong)slot))
                .Take(Math.Max(0, replicas - running.Count))
                .Select(slot => $"{running[0].Service}.{slot}"),
        ];
}
