using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Features.Volumes.Moves;

/// <summary>Runs the moves that the store records. A new leader continues each from its record.</summary>
internal sealed class VolumeMover(IObjectStore store, VolumeNodes nodes, LoopSupervisor supervisor, TimeProvider time)
{
    /// <summary>Maximum number of moves that copy while their tasks run. Others wait their turn.</summary>
    internal const int MaxCopying = 4;

    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(1);

    internal async Task RunAsync(CancellationToken leading)
    {
        var runs = new SortedDictionary<string, (Task Run, CancellationTokenSource Stop)>(StringComparer.Ordinal);
        try
        {
            while (true)
            {
                using var watch = store.Watch();
                var moves = watch
                    .Start.Volumes.Where(volume => watch.Start.PhaseOf(volume) is VolumePhase.Copying or VolumePhase.Stopping)
                    .ToLookup(volume => volume.Move!.Id);
                await EndAsync(runs.Keys.Where(id => !moves.Contains(id)));
                foreach (var move in moves.Select(volumes => volumes.First().Move!).OrderBy(move => !move.IsStopping))
                {
                    var busy = runs.Keys.SelectMany(id => moves[id]).SelectMany(MoveSteps.TurnsOf);
                    var hasTurn = runs.Count < MaxCopying && !busy.Intersect(moves[move.Id].SelectMany(MoveSteps.TurnsOf)).Any();
                    if (!runs.ContainsKey(move.Id) && (hasTurn || move.IsStopping))
                    {
                        var stop = CancellationTokenSource.CreateLinkedTokenSource(leading);
                        var loop = new LeaderLoop("volume move", new MoveRun(store, nodes, move.Id, time).RunAsync);
                        runs[move.Id] = (supervisor.RunAsync(loop, RestartDelay, stop.Token), stop);
                    }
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
