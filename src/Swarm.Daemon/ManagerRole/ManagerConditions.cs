using Swarm.Api;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Daemon;

/// <summary>Reports the problems of one manager: a Raft log that cannot be written, and ports that cannot be opened.</summary>
internal sealed class ManagerConditions(IObjectStore store, ServedPort page, ServedPort registry, ConditionBoard board, TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    internal async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var cluster = store.View.Cluster;
            Condition?[] listeners =
            [
                page.ConditionOf("the web page", cluster?.Ui?.Port ?? 0),
                registry.ConditionOf("the registry", cluster?.Registry is { IsEnabled: true } settings ? settings.Port : 0),
            ];
            board.Replace(Condition.ListenerTopic, listeners.OfType<Condition>());
            board.Replace("storage", store.Fault is { } fault ? [Condition.OfWrite("the Raft log", fault)] : []);
            await Task.Delay(Interval, time, cancellation);
        }
    }
}
