using Swarm.Api.Wire;
using Swarm.Cli.Services;

namespace Swarm.Cli.Nodes;

/// <summary>Waits until a drained node has no task and no visitor left, and its tasks run elsewhere. Ctrl-C ends only the wait.</summary>
internal sealed class DrainWait(Session session, string nodeId)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>A task that keeps crashing also runs now and then.</summary>
    private static readonly TimeSpan StableTime = TimeSpan.FromSeconds(5);
    private static readonly string[] Ended = ["complete", "shutdown", "failed", "rejected", "orphaned"];

    /// <summary>The names of the slots that have been seen on the node. Global services and jobs have no replica to wait for.</summary>
    private readonly HashSet<string> _moved = [];
    private readonly HashSet<string> _printed = [];

    /// <summary>The tasks that had been given up before the drain. Their errors say nothing about it.</summary>
    private readonly HashSet<string> _earlier = [];

    /// <summary>The revisions that have proved themselves.</summary>
    private readonly HashSet<(string? ServiceId, int? Revision)> _stable = [];

    /// <summary>Notes the node's tasks before the drain, which may end some of them at once.</summary>
    public async Task BeginAsync(CancellationToken cancellation)
    {
        var tasks = await TasksAsync(cancellation);
        _earlier.UnionWith(tasks.Where(task => task.DesiredState == "shutdown").Select(task => task.ID));
        var services = await Polling.AskAsync(session, () => session.Engine.ServicesAsync(cancellation), cancellation);
        _stable.UnionWith(services.Where(service => service.IsStable == true).Select(service => ((string?)service.ID, service.Revision)));
    }

    /// <exception cref="CommandException">The drain was taken back, or a task that has left does not run elsewhere.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var lastSeen = session.Time.GetTimestamp();
        var lastOpen = lastSeen;
        while (true)
        {
            var node = await Polling.AskAsync(session, () => session.Engine.NodeAsync(nodeId, cancellation), cancellation);
            if (node.Spec?.Availability != "drain")
            {
                throw new CommandException($"node {node.Description?.Hostname} is no longer being drained");
            }

            var slots = (await TasksAsync(cancellation)).OrderByDescending(task => (task.Sequence, task.CreatedAt)).ToLookup(SlotOf);
            var staying = slots.Where(slot => node.Status?.State != "down" && slot.Any(IsOnNode)).ToList();
            var missing = slots.Except(staying).Where(slot => _moved.Contains(slot.Key) && IsMissing(slot)).ToList();
            if (staying.Count + missing.Count > 0)
            {
                lastOpen = session.Time.GetTimestamp();
            }
            else if (node.Status?.IsLeavingFront == true)
            {
                if (session.Time.GetElapsedTime(lastOpen) >= StableTime)
                {
                    Print("the node is finishing the requests of its visitors");
                }
            }
            else if (session.Time.GetElapsedTime(lastOpen) >= WatchOf(slots.SelectMany(slot => slot)))
            {
                if (slots.Any(slot => slot.Any(IsOnNode)))
                {
                    session.Warn($"node {node.Description?.Hostname} is down, so its containers may still run; they stop when it returns");
                }

                return;
            }

            staying.ForEach(slot => Print($"{slot.Key} is still on the node{ProblemOf(slot)}"));
            missing.ForEach(slot => Print($"{slot.Key} does not run elsewhere yet{ProblemOf(slot)}"));
            lastSeen = staying.Count > 0 ? session.Time.GetTimestamp() : lastSeen;
            var limit = missing.TrueForAll(slot => ProblemOf(slot).Length > 0)
                ? Model.Convergence.TimeLimits.DefaultWithProblem
                : Model.UpdateDeadline.Default;
            if (staying.Count == 0 && missing.Count > 0 && session.Time.GetElapsedTime(lastSeen) >= limit)
            {
                var problems = missing.Select(slot => $"{slot.Key} does not run elsewhere{ProblemOf(slot)}");
                throw new CommandException($"node {node.Description?.Hostname} is drained, but {string.Join("; ", problems)}");
            }

            await Task.Delay(PollInterval, session.Time, cancellation);
        }
    }

    private static string SlotOf(TaskInspect task) => string.Join('.', (task.Name ?? $"{task.ServiceID}.{task.Slot}").Split('.').Take(2));

    /// <summary>Returns the error of the newest task, or of the one before if the newest only waits for its restart.</summary>
    private string ProblemOf(IEnumerable<TaskInspect> slot) =>
        slot.Take(slot.First().DesiredState == "ready" ? 2 : 1)
            .Where(task => !_earlier.Contains(task.ID))
            .FirstOrDefault(task => task.Status is { State: "new" or "pending" or "failed" or "rejected", Err.Length: > 0 })
            is { } troubled
            ? $": {troubled.Status!.Err}"
            : "";

    /// <summary>Returns how long the moved tasks must run. The only task of a service must at least survive its start.</summary>
    private TimeSpan WatchOf(IEnumerable<TaskInspect> tasks)
    {
        var running = tasks.Where(task => task is { DesiredState: "running", Status.State: "running" }).ToLookup(task => task.ServiceID);
        var moved = running.SelectMany(ofService => ofService).Where(task => _moved.Contains(SlotOf(task))).ToList();
        if (moved.Exists(task => task.Restarts > 0 || !_stable.Contains((task.ServiceID, task.Revision))))
        {
            return StableTime;
        }

        return moved.Exists(task => running[task.ServiceID].Count() == 1) ? Model.Convergence.TimeLimits.Start : TimeSpan.Zero;
    }

    private bool IsOnNode(TaskInspect task) => task.NodeID == nodeId && !Ended.Contains(task.Status?.State);

    private bool IsMissing(IEnumerable<TaskInspect> slot) =>
        slot.Any(task => task.DesiredState != "remove")
        && !slot.Any(task => task.NodeID != nodeId && task is { DesiredState: "running", Status.State: "running" });

    private async Task<IReadOnlyList<TaskInspect>> TasksAsync(CancellationToken cancellation)
    {
        var tasks = await Polling.AskAsync(session, () => session.Engine.TasksAsync(cancellation), cancellation);
        _moved.UnionWith(tasks.Where(task => task is { Slot: > 0, JobIteration: null } && IsOnNode(task)).Select(SlotOf));
        return tasks;
    }

    private void Print(string line)
    {
        if (_printed.Add(line))
        {
            session.Error.WriteLine(line);
        }
    }
}
