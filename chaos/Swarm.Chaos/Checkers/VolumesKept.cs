using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Checkers;

/// <summary>Checks that the replacement of a task has the data of its predecessor. It needs no knowledge of the application.</summary>
internal sealed class VolumesKept : IChecker
{
    public const string Property = "tasks keep their volumes";

    public Finding Check(Evidence evidence)
    {
        var stack = evidence.Stack!;
        var (lost, allowed, replaced) = (new List<string>(), new List<string>(), 0);
        var uses = stack.Tasks.SelectMany(run => run.Data.Select(data => (Run: run, Data: data)));
        foreach (var mount in uses.GroupBy(use => (use.Run.Name, use.Data.Path)))
        {
            var service = stack.Services.First(service => service.Name == mount.First().Run.Service);
            foreach (var (before, after) in mount.Zip(mount.Skip(1)))
            {
                if (before.Data.Mark == after.Data.Mark)
                {
                    replaced++;
                }
                else if (service.KeptData.Contains(mount.Key.Path))
                {
                    lost.Add($"{Change(before.Run, after.Run)}, and left {before.Data.Source} ({mount.Key.Path}) behind");
                }
                else
                {
                    allowed.Add(
                        $"{after.Run.Name} started with an empty {mount.Key.Path}, for which the compose file has no lasting volume"
                    );
                }
            }
        }

        if (lost.Count > 0)
        {
            return Finding.Violated(Property, "a task started without its data", lost);
        }

        // The first and the last container of a task show whether the data survived those in between.
        var unseen = stack
            .Tasks.GroupBy(run => run.Name)
            .SelectMany(runs => new[] { runs.First(), runs.Last() })
            .Select(run => run.Problem)
            .OfType<string>()
            .Distinct()
            .ToList();
        if (unseen.Count > 0)
        {
            return Finding.Unknown(Property, "some volumes could not be examined", unseen);
        }

        return new Finding(
            Property,
            Verdict.Held,
            $"replacements that found their data: {replaced}",
            [.. allowed.Distinct().Take(Finding.MaxDetails)]
        )
        {
            Excused = allowed.Count == 0 ? [] : ["the loss of volumes that are not meant to last"],
        };
    }

    private static string Change(TaskRun before, TaskRun after)
    {
        var change = before.Node == after.Node ? $"was replaced on {after.Node}" : $"moved from {before.Node} to {after.Node}";
        return $"{after.Name} {change} at {after.From.TotalSeconds:0.0} s";
    }
}
