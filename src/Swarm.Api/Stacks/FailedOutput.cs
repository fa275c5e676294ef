using System.Text;
using Swarm.Linux;
using Swarm.Manager.Operations.Logs;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Api.Stacks;

/// <summary>Reads the last lines of a job that has failed. They go to the log of a CI system, so the job's secrets are masked.</summary>
internal static class FailedOutput
{
    private const int Lines = 20;

    internal static async Task<string[]> ReadAsync(StoreView view, TaskLogs logs, SwarmTask task, CancellationToken cancellation)
    {
        var (text, missing) = (new StringBuilder(), new List<string>());
        var options = new TaskLogOptions(Stdout: true, Stderr: true, Follow: false, Since: null, Until: null, Lines);
        await foreach (var line in logs.OfTaskAsync(task.Id, options, missing.Add, cancellation))
        {
            text.Append(Encoding.UTF8.GetString(line.Text.Span));
        }

        var secrets = task.Spec.Container.Secrets.Select(reference => view.Secrets.Find(reference.Id)).ToList();
        if (secrets.Contains(null))
        {
            return [$"(a secret of the job is gone, and cannot be masked: swarm service logs {task.ServiceName} shows its output)"];
        }

        var values = ProjectLabels.ValuesToMask(secrets.OfType<Secret>()).ToList();
        var visible = TerminalText.Visible(text.ToString(), output => SecretValues.Mask(output, values));
        var lines = visible.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        return [.. lines.Concat(missing.Select(problem => $"({problem})")).Select(TerminalText.Printable)];
    }
}
