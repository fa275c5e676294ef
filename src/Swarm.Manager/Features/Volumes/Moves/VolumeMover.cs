using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Features.Volumes.Moves;

/// <summary>Runs the moves that the store records. A new leader continues each from its record.</summary>
internal sealed class VolumeMover(IObjectStore store, VolumeNodes nodes, LoopSupervisor supervisor, TimeProvider time)
{
    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(1);

    internal async Task RunAsync(CancellationToken leading)
    {
        var runs = new SortedDictionary<string, (Task Run, CancellationTokenSource Stop)>(StringComparer.Ordinal);
        try
        {
            while (true)
            {
                using var watch = store.Watch();
                var moves = MoveWaits.Open(watch.Start);
                await EndAsync(runs.Keys.Where(id => !moves.Contains(id)));
                foreach (var id in MoveWaits.Admitted(moves, running: runs.Keys))
                {
                    var stop = CancellationTokenSource.CreateLinkedTokenSource(leading);
                    var loop = new LeaderLoop("volume move", new MoveRun(store, nodes, id, time).RunAsync);
                    runs[id] = (supervisor.RunAsync(loop, RestartDelay, stop.Token), stop);
                }

                await watch.WaitForAsync(commit => commit.Changes.Any(change => change.Object is ServiceVolume), leading);
            }
        }
        finally
        {
            await EndAsync(runs.Keys);
        }

        async Task EndAsync(IEnumerable<string> ids)
        {
            foreach (var id in ids.ToList())
            {
                runs.Remove(id, out var ended);
                ended.Stop.Cancel();

                // The supervisor has reported every failure, and ends only by this cancellation.
                await Task.WhenAny(ended.Run);
                ended.Stop.Dispose();
            }
        }
    }
}
