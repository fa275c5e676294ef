namespace Swarm.Benchmarks.Mishaps;

/// <summary>Measures what ordinary mishaps cost a healthy service. They mostly wait, so three labs share them.</summary>
internal static class MishapBenchmark
{
    private static readonly Func<MishapLab, Task>[] Tracks =
    [
        async lab =>
        {
            foreach (var seconds in new[] { 4, 6, 10, 30 })
            {
                await lab.CutOffAsync("the manager", "m1", seconds);
            }

            await lab.DrainInTurnAsync("start-first", 1, "--update-order start-first");
        },
        async lab =>
        {
            foreach (var seconds in new[] { 4, 10, 30 })
            {
                await lab.CutOffAsync("all workers", "w1 / w2", seconds);
            }

            await lab.CutOffAsync("one worker", "w1", 6);
            await lab.DrainInTurnAsync("two replicas", 2, "--replicas 2");
            await lab.KillDaemonAsync(6);
        },
        async lab =>
        {
            await lab.UpdateBadlyAsync();
            await lab.UpdateWithPausedNodeAsync();
            await lab.UpdateWithDownNodeAsync();
            await lab.CutOffVolumeAsync(60);
        },
    ];

    public static async Task MeasureAsync(Contender contender, int runs, Results results)
    {
        var outcomes = Tracks.Select(_ => new List<MishapOutcome>()).ToList();
        try
        {
            for (var run = 0; run < runs; run++)
            {
                await Task.WhenAll(
                    Tracks.Select(
                        (track, number) =>
                            contender.InLabAsync($"bench-bad{number}", 1, 2, lab => track(new MishapLab(lab, outcomes[number].Add)))
                    )
                );
            }
        }
        finally
        {
            // A lab that fails does not cost the figures of the others.
            foreach (var mishap in outcomes.SelectMany(track => track).GroupBy(outcome => outcome.Mishap))
            {
                Report(mishap, contender.Name, results);
            }
        }
    }

    private static void Report(IGrouping<string, MishapOutcome> runs, string subject, Results results)
    {
        results.Add($"{runs.Key}: healthy containers stopped", [.. runs.Select(run => run.Stopped)], "", subject);
        results.Add($"{runs.Key}: no task served", [.. runs.Select(run => run.Unserved)], "s", subject);
        if (runs.Any(run => run.UpdateState is not null))
        {
            var unit = $"of {runs.First().Replicas}, {string.Join(" or ", runs.Select(run => run.UpdateState).Distinct())}";
            results.Add($"{runs.Key}: healthy in the end", [.. runs.Select(run => run.Healthy)], unit, subject);
        }
    }
}

/// <param name="Unserved">Seconds in which no task answered.</param>
/// <param name="UpdateState"><c>null</c> unless the service was updated.</param>
internal sealed record MishapOutcome(string Mishap, int Stopped, double Unserved, int Healthy, int Replicas, string? UpdateState);
