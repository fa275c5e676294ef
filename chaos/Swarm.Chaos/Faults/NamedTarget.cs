using System.Text.RegularExpressions;
using Swarm.Chaos.Stacks;

namespace Swarm.Chaos.Faults;

/// <summary>Narrows the target of a fault to what the command <c>which</c> prints, such as the current primary.</summary>
internal static partial class NamedTarget
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);

    /// <exception cref="IOException">The command fails, or names no task of the target.</exception>
    public static async Task<FaultSpec> ResolveAsync(FaultSpec spec, StackShell shell, CancellationToken cancellation)
    {
        var output = await shell.OutputAsync(spec.Which!, Limit, cancellation);
        var stack = shell.Stack;
        var target = Narrow(spec.Target!, output, stack.Tasks, service =>
            [.. stack.Services.First(one => one.Name == service).Aliases, .. stack.VirtualAddresses.GetValueOrDefault(service) ?? []]
        );
        if (target is null)
        {
            throw new IOException($"its output names no running task of '{spec.Target}': {output.Trim().Split('\n')[0]}");
        }

        return spec with
        {
            Target = target,
        };
    }

    /// <summary>Returns the target for the first word of the output that names a running task, or <c>null</c>.</summary>
    /// <param name="aliases">Returns the further names and addresses of a service.</param>
    internal static string? Narrow(
        string target,
        string output,
        IReadOnlyList<StackTask> tasks,
        Func<string, IReadOnlyList<string>> aliases
    )
    {
        var (onTasks, onNodes) = (TaskTarget.Parse(target), TaskTarget.ParseNodes(target));
        var scope = onTasks ?? onNodes ?? new TaskTarget(null, IsAll: false);
        var named = Word()
            .Matches(output)
            .Select(word =>
                tasks.Where(task => task.IsRunning && scope.Includes(task) && NamesOf(task).Contains(word.Value.TrimEnd('.'))).ToList()
            )
            .FirstOrDefault(found => found.Count > 0);
        if (named is null)
        {
            return null;
        }

        return TaskTarget.Of(named, scope.IsAll, onNodes: onTasks is null);

        string[] NamesOf(StackTask task) =>
            [
                task.Name,
                task.Service,
                task.Node,
                task.Id,
                task.Container,
                task.Hostname,
                task.FixedHostname,
                .. task.Addresses,
                .. aliases(task.Service),
            ];
    }

    [GeneratedRegex(@"\w[\w.-]*")]
    private static partial Regex Word();
}
