using Swarm.Api.Client;
using Swarm.Lab.Nodes;

namespace Swarm.Lab;

public sealed partial class Lab
{
    /// <summary>The time for all logs of one node's containers.</summary>
    private static readonly TimeSpan LogLimit = TimeSpan.FromSeconds(60);

    /// <summary>
    /// Copies the logs of the lab's own processes to a directory, with those of each daemon and container in a directory for its node.
    /// </summary>
    /// <returns>A sentence for each log that is missing. Those of containers need their node's daemon.</returns>
    public async Task<IReadOnlyList<string>> CollectLogsAsync(string folder, CancellationToken cancellation)
    {
        CopyLogs(Host.LabData(Name), folder);
        var missing = await Task.WhenAll(
            Record.Nodes.Select(node => CollectAsync(node.Name, Path.Combine(folder, node.Name), cancellation))
        );
        return [.. missing.SelectMany(sentences => sentences)];
    }

    private static void CopyLogs(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (var log in Directory.Exists(from) ? Directory.GetFiles(from, "*.log") : [])
        {
            // File.Copy would keep the mode, which lets only root read the copy.
            using var source = new FileStream(log, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            using var copy = File.Create(Path.Combine(to, Path.GetFileName(log)));
            source.CopyTo(copy);
        }
    }

    private async Task<List<string>> CollectAsync(string node, string folder, CancellationToken cancellation)
    {
        CopyLogs(Paths(node).Home, folder);
        if (Condition(node) != NodeCondition.Running)
        {
            return [$"the logs of the containers of {node} are missing, because its daemon does not run"];
        }

        using var client = Connect(node);
        using var limit = new CancellationTokenSource(LogLimit, Host.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        List<string> missing = [];
        await TryAsync($"the containers of {node}", async () =>
        {
            var target = Directory.CreateDirectory(Path.Combine(folder, "containers")).FullName;
            foreach (var container in await client.ContainersAsync(all: true, linked.Token))
            {
                var name = Path.GetFileName(container.Names[0]);
                await TryAsync($"{name} on {node}", () => SaveAsync(container.Id, Path.Combine(target, name + ".log")));
            }
        });
        return missing;

        async Task SaveAsync(string container, string path)
        {
            await using var file = File.Create(path);
            await foreach (
                var frame in client.LogsAsync(LogSource.Container, container, follow: false, timestamps: true, tail: null, linked.Token)
            )
            {
                await file.WriteAsync(frame.Payload, linked.Token);
            }
        }

        async Task TryAsync(string what, Func<Task> save)
        {
            try
            {
                await save();
            }
            catch (Exception e) when (e is EngineUnreachableException or EngineClientException or OperationCanceledException)
            {
                cancellation.ThrowIfCancellationRequested();
                missing.Add($"the logs of {what} are missing: {e.Message}");
            }
        }
    }
}
