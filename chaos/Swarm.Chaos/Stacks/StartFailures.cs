using System.Text;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Chaos.Access;

namespace Swarm.Chaos.Stacks;

/// <summary>Finds out why services of the stack do not start.</summary>
internal sealed class StartFailures(ClusterAccess cluster, StackWatch stack)
{
    /// <summary>After this many failures in a row, a task is not expected to start any more.</summary>
    private const int Limit = 4;

    /// <summary>The number of lines that are shown of each output.</summary>
    private const int Lines = 10;
    private const string Indent = "\n      ";

    /// <summary>The ids of the services that are no servers. A later look would miss one while its next task runs.</summary>
    private readonly HashSet<string?> _oneShots = [];

    /// <summary>Whether <see cref="AreFinalAsync"/> has found a service that is no server.</summary>
    public bool HasOneShot => _oneShots.Count > 0;

    /// <summary>Whether it is useless to wait: a service is no server, or each incomplete one has failed many times in a row.</summary>
    public async Task<bool> AreFinalAsync(CancellationToken cancellation)
    {
        try
        {
            // A service may fail until another one, such as its database, is ready.
            var services = await Task.WhenAll(stack.Incomplete.Select(service => TasksAsync(service.Key, cancellation)));
            _oneShots.UnionWith(services.Where(IsOneShot).Select(tasks => tasks[0].ServiceID));
            return HasOneShot || (services.Length > 0 && services.All(HasFailedInARow));
        }
        catch (Exception e) when (ClusterAccess.IsNoAnswer(e) && !cancellation.IsCancellationRequested)
        {
            return false; // the caller asks again until its own time limit
        }
    }

    /// <summary>
    /// Returns the last error of each incomplete service, the end of its output, and the output of its failing health check.
    /// </summary>
    public async Task<IReadOnlyList<string>> DescribeAsync(CancellationToken cancellation)
    {
        var found = new List<string>();
        foreach (var (id, service) in stack.Incomplete)
        {
            var tasks = (await TasksAsync(id, cancellation)).OrderByDescending(task => (task.Sequence, task.CreatedAt)).ToList();
            var output = new StringBuilder();
            var logs = cluster
                .Client(cluster.Managers[0])
                .LogsAsync(LogSource.Service, id, follow: false, timestamps: false, $"{Lines}", cancellation);
            await foreach (var frame in logs)
            {
                output.Append(Encoding.UTF8.GetString(frame.Payload.Span));
            }

            var error = tasks.Select(t => t.Status?.Err).FirstOrDefault(e => !string.IsNullOrEmpty(e));
            if (_oneShots.Contains(id))
            {
                error = "it exits with status 0, and is started again. If it should run once, give it `restart: \"no\"`";
            }

            found.Add(
                service.Name
                    + (error is null ? "" : ": " + error)
                    + Quote("last output", output.ToString())
                    + Quote("health check", await HealthAsync(tasks, cancellation))
            );
        }

        return found;
    }

    /// <param name="tasks">All tasks of a service, also those that have ended.</param>
    internal static bool HasFailedInARow(IEnumerable<TaskInspect> tasks) => EndsWith(tasks, Limit, "failed", "rejected", "complete");

    /// <summary>A single exit does not show that, because some images end once after their first setup.</summary>
    internal static bool IsOneShot(IEnumerable<TaskInspect> tasks) => EndsWith(tasks, 2, "complete");

    /// <summary>Whether the last tasks of a slot all have one of the states.</summary>
    private static bool EndsWith(IEnumerable<TaskInspect> tasks, int count, params string[] states) =>
        tasks
            .GroupBy(t => t.Slot is > 0 ? $"{t.Slot}" : t.NodeID)
            .Select(slot => slot.OrderByDescending(task => (task.Sequence, task.CreatedAt)).SkipWhile(IsComing).Take(count).ToList())
            .Any(last => last.Count == count && last.TrueForAll(t => states.Contains(t.Status?.State)));

    /// <summary>Whether the task has yet to show whether it runs.</summary>
    private static bool IsComing(TaskInspect task) =>
        task.Status?.State is null or "new" or "pending" or "assigned" or "accepted" or "preparing" or "ready" or "starting";

    private static string Quote(string title, string? text)
    {
        var lines = (text ?? "")
            .Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .TakeLast(Lines)
            .ToList();
        return lines.Count == 0 ? "" : $"\n    {title}:{Indent}{string.Join(Indent, lines)}";
    }

    private Task<IReadOnlyList<TaskInspect>> TasksAsync(string service, CancellationToken cancellation) =>
        cluster.Client(cluster.Managers[0]).TasksAsync(cancellation, new KeyValuePair<string, string>("service", service));

    /// <summary>Returns the latest output of a health check that failed. The newest container may not have been checked yet.</summary>
    private async Task<string?> HealthAsync(IEnumerable<TaskInspect> tasks, CancellationToken cancellation)
    {
        var started = tasks.Where(t => t.Status?.ContainerStatus?.ContainerID is { Length: > 0 } && stack.NodeOf(t).Length > 0);
        foreach (var task in started.Take(2))
        {
            try
            {
                var container = await cluster
                    .Client(stack.NodeOf(task))
                    .ContainerAsync(task.Status!.ContainerStatus!.ContainerID!, cancellation);
                if (container.State.Health?.Log.LastOrDefault(check => check.ExitCode != 0) is { } failed)
                {
                    return failed.Output;
                }
            }
            catch (Exception e) when (ClusterAccess.IsNoAnswer(e) && !cancellation.IsCancellationRequested)
            {
                // The container was removed meanwhile.
            }
        }

        return null;
    }
}
