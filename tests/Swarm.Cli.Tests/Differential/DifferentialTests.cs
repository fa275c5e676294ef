namespace Swarm.Cli.Tests.Differential;

/// <summary>Generated command lines send the same requests and end with the same status as with docker's client.</summary>
public sealed class DifferentialTests
{
    private const int MaxReported = 400;

    /// <summary>SWARM_LINES=FIRST:COUNT chooses other seeds than those of the quick sample.</summary>
    [Fact]
    public async Task Generated_lines_do_what_they_do_with_dockers_client()
    {
        Requires.DockerClient28();
        var range = Array.ConvertAll((Environment.GetEnvironmentVariable("SWARM_LINES") ?? "0:400").Split(':'), int.Parse);
        await using var bench = await ClientBench.StartAsync();
        var (differences, succeeded, excused) = (new List<string>(), 0, 0);
        foreach (var seed in Enumerable.Range(range[0], range[1]))
        {
            var line = GeneratedLine.Of(seed);
            bench.WriteCompose(line.Compose);
            var (theirs, ours) = (await bench.DockersAsync(line.Words), await bench.OursAsync(line.Words));
            Assert.DoesNotContain("internal error", ours.Run.Error);
            succeeded += ours.Run.Status == 0 ? 1 : 0;
            if (ours.Facts.SetEquals(theirs.Facts))
            {
                continue;
            }

            if (KnownDifferences.Explain(line, ours, theirs))
            {
                excused++;
                continue;
            }

            differences.Add($"seed {seed}: docker {line}\n{Describe("docker's", theirs, ours)}{Describe("ours", ours, theirs)}");
        }

        Console.WriteLine(
            $"{range[1]} lines: {succeeded} succeeded, {excused} differed on purpose, {differences.Count} differed otherwise"
        );
        Assert.True(differences.Count == 0, $"{differences.Count} lines differ:\n{string.Concat(differences.Take(MaxReported))}");

        // Clients that refuse everything would agree, too.
        Assert.True(range[1] < 100 || succeeded > range[1] / 2, $"only {succeeded} lines succeeded");
    }

    private static string Describe(string client, Outcome outcome, Outcome other) =>
        outcome.Run.Status == other.Run.Status
            ? string.Concat(outcome.Facts.Except(other.Facts).Select(fact => $"  only {client}: {fact}\n"))
            : $"  {client}: status {outcome.Run.Status} {outcome.Run.Error.Split('\n')[0]}\n";
}
