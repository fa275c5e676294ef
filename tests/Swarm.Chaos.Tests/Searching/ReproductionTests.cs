using Swarm.Chaos.Checkers;
using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Searching;
using Swarm.Chaos.Stacks;
using Swarm.Chaos.Tests.Reports;

namespace Swarm.Chaos.Tests.Searching;

public sealed class ReproductionTests : IDisposable
{
    private readonly StackFolder _folder = new("services: { db: { image: postgres } }");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Found_scenario_names_what_was_hit_and_counts_its_returns()
    {
        var found = await SearchAsync(runs: 20, _ => true);
        Assert.Equal("node of db.1", Assert.Single(found.Scenario.Faults).Target);
        Assert.Equal((true, 10, 10), (found.IsShrunk, found.Returns, found.Repeats));
    }

    [Fact]
    public async Task Search_admits_that_its_runs_did_not_suffice_for_shrinking() =>
        Assert.False((await SearchAsync(runs: 2, _ => true)).IsShrunk);

    [Fact]
    public async Task Finding_that_needs_luck_gets_more_chances()
    {
        var singles = 0;
        var found = await SearchAsync(runs: 20, scenario => scenario.Faults.Count > 1 || singles++ % 2 == 0);
        Assert.Equal((4, 10, true), (found.Scenario.Faults.Count, found.Returns, found.IsReliable));
        Assert.All(found.Scenario.Faults, fault => Assert.True(fault.At < found.Scenario.Duration));
    }

    [Fact]
    public void Seed_decides_the_placement_and_keeps_members_apart_within_their_constraints()
    {
        using var folder = new StackFolder(
            """
            services:
              kv1: &member { image: kv, deploy: { placement: { constraints: [node.role == worker] } } }
              kv2: *member
              web: { image: web, deploy: { replicas: 2 } }
            """
        );
        List<PlacedNode> nodes =
        [
            .. "m1 m2 w1 w2".Split(' ').Select(name => new PlacedNode(name, name[0] == 'm', new Dictionary<string, string>())),
        ];
        var seeds = Enumerable.Range(1, 20);
        Assert.Equal(seeds.Select(Place), seeds.Select(Place));
        Assert.Equal(["w1 w2", "w2 w1"], seeds.Select(Place).Distinct().Order());

        string Place(int seed)
        {
            var ranked = SeededPlacement.Apply(folder.Stack, nodes, seed).Nodes;
            return string.Join(' ', "12".Select(number => ranked.MinBy(node => node.Labels[$"swarm.chaos.rank.kv{number}"])!.Name));
        }
    }

    private async Task<Found> SearchAsync(int runs, Func<Scenario, bool> breaks)
    {
        var hit = ReportTests.Report.Faults[0] with { Target = "node of db.1" };
        var search = new FaultSearch(
            (scenario, _) =>
                Task.FromResult(
                    ReportTests.Report with
                    {
                        Findings = [new Finding("set in db", breaks(scenario) ? Verdict.Violated : Verdict.Held, "", [])],
                        Faults = [.. scenario.Faults.Select((_, i) => hit with { Number = i + 1 })],
                    }
                ),
            static _ => { }
        )
        {
            Repeats = 10,
        };
        return (await search.SearchAsync(_folder.With(fault: "kind: kill, target: worker, every: 2s, for: 1s"), runs))!;
    }
}
