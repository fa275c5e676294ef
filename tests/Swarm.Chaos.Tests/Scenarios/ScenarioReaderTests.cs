using Swarm.Chaos.Faults;
using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Timeline;

namespace Swarm.Chaos.Tests.Scenarios;

public sealed class ScenarioReaderTests
{
    private const string Good = """
        name: storm
        story: All at once.
        cluster: { managers: 3, workers: 2, disk: 64MiB }
        duration: 9.5s
        workloads:
          - { kind: register, clients: 4, objects: 3 }
          - { kind: services, clients: 1, objects: 2, replicas: 5 }
        faults:
          - { kind: kill, target: leader, every: 500ms..2s, for: 1s, from: 1s, until: 8s, chance: 0.5 }
        """;

    public static TheoryData<string> Files =>
        [.. Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "scenarios"), "*.yaml").Select(f => Path.GetFileName(f))];

    [Fact]
    public void Valid_scenario_is_read_completely()
    {
        var scenario = Read(Good);
        Assert.Equal(new ClusterShape(3, 2, 64 << 20), scenario.Cluster);
        Assert.Equal(TimeSpan.FromSeconds(9.5), scenario.Duration);
        Assert.Equal(
            [new WorkloadSpec(WorkloadKind.Register, 4, 3, 0), new WorkloadSpec(WorkloadKind.Services, 1, 2, 5)],
            scenario.Workloads
        );
        Assert.Equal(
            new FaultSpec
            {
                Kind = "kill",
                Target = "leader",
                Every = new Span(TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(2)),
                For = new Span(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1)),
                From = TimeSpan.FromSeconds(1),
                Until = TimeSpan.FromSeconds(8),
                Chance = 0.5,
            },
            Assert.Single(scenario.Faults)
        );
    }

    [Theory]
    [InlineData(
        "story: All at once.",
        "story: All at once.\nstroy: x",
        "storm.yaml:3: unknown key 'stroy': expected name, seed, stack, story, cluster, duration"
    )]
    [InlineData("managers: 3", "managers: 3, mangers: 5", "storm.yaml:3: unknown key 'mangers'")]
    [InlineData("chance: 0.5", "chances: 0.5", "storm.yaml:9: unknown key 'chances'")]
    [InlineData("objects: 3", "objects: 3, replicas: 3", "storm.yaml:6: unknown key 'replicas'")]
    [InlineData("story: All at once.\n", "", "storm.yaml:1: 'story' is missing")]
    [InlineData("managers: 3", "managers: none", "storm.yaml:3: 'managers' must be a number from 1 to 9, not 'none'")]
    [InlineData("managers: 3", "managers: 0", "storm.yaml:3: 'managers' must be a number from 1 to 9, not '0'")]
    [InlineData("64MiB", "64x", "storm.yaml:3: 'disk' must be a size such as 64MiB, not '64x'")]
    [InlineData("9.5s", "9.5", "storm.yaml:4: 'duration' must be a duration such as 200ms, 1.5s or 1m30s, not '9.5'")]
    [InlineData("500ms..2s", "2s..1s", "storm.yaml:9: 'every' must be a duration or a range")]
    [InlineData("chance: 0.5", "chance: 1.5", "storm.yaml:9: 'chance' must be a number from 0 to 1")]
    [InlineData("kind: kill", "kind: hurt", "storm.yaml:9: unknown fault 'hurt' (did you mean cut?): use one of kill, ")]
    [InlineData("target: leader", "target: king", "storm.yaml:9: 'kill' does not support target 'king': use one of manager, leader")]
    [InlineData("kind: register", "kind: queue", "storm.yaml:6: 'kind' must be one of register, set, services, networks, not 'queue'")]
    [InlineData("name: storm", "name: calm", "storm.yaml:1: name 'calm' does not match the file name")]
    [InlineData("500ms..2s, for: 1s", "0s, for: 0s", "storm.yaml:9: 'every' must be greater than 0s")]
    [InlineData("name: storm", "name: storm\nname: storm", "storm.yaml:2: ")]
    [InlineData("duration: 9.5s", "duration: \"9.5s\"\n\tconverge: 1s", "storm.yaml:5: ")]
    [InlineData("cluster: {", "cluster: [", "storm.yaml:3: ")]
    public void Invalid_scenario_is_refused_with_its_line(string good, string bad, string message)
    {
        Assert.Contains(good, Good, StringComparison.Ordinal);
        var refusal = Assert.Throws<ScenarioException>(() => Read(Good.Replace(good, bad, StringComparison.Ordinal)));
        Assert.StartsWith(message, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Disk_faults_require_separate_disks() =>
        Assert.Contains(
            "storm.yaml:9: 'power-cut' needs nodes with separate disks",
            Assert
                .Throws<ScenarioException>(() =>
                    Read(
                        Good.Replace("kind: kill, target: leader", "kind: power-cut", StringComparison.Ordinal)
                            .Replace(", disk: 64MiB", "", StringComparison.Ordinal)
                    )
                )
                .Message,
            StringComparison.Ordinal
        );

    [Fact]
    public void Missing_file_is_refused() =>
        Assert.Contains(
            "cannot read /nowhere/storm.yaml",
            Assert.Throws<ScenarioException>(() => ScenarioReader.Load("/nowhere/storm.yaml")).Message,
            StringComparison.Ordinal
        );

    [Theory]
    [MemberData(nameof(Files))]
    public void Included_scenarios_are_valid_and_produce_faults(string file)
    {
        var scenario = ScenarioReader.Load(Path.Combine(AppContext.BaseDirectory, "scenarios", file));
        for (var seed = 1; seed <= 30; seed++)
        {
            Assert.NotEmpty(FaultPlan.Draw(scenario, seed));
        }
    }

    internal static Scenario Read(string text) => ScenarioReader.Read("storm.yaml", new StringReader(text));

    [Fact]
    public void Durations_and_sizes_are_written_as_in_compose_files()
    {
        var scenario = Read(Good.Replace("9.5s", "1m30s", StringComparison.Ordinal).Replace("64MiB", "512m", StringComparison.Ordinal));
        Assert.Equal((TimeSpan.FromSeconds(90), 512L << 20), (scenario.Duration, scenario.Cluster.DiskBytes));
    }

    [Fact]
    public void Merge_keys_and_a_last_separator_are_accepted()
    {
        var text = "x-fault: &fault { kind: pause, target: leader, every: 1s, for: 1s }\n" + Good + "\n  - { <<: *fault, for: 2s }\n---\n";
        var merged = Read(text).Faults[1];
        Assert.Equal(("pause", TimeSpan.FromSeconds(2)), (merged.Kind, merged.For.Low));
    }

    [Fact]
    public void Copy_with_other_faults_keeps_the_story()
    {
        var text = Good.Replace("All at once.", "Wait...", StringComparison.Ordinal) + "\n---\n";
        Assert.Equal("Wait...", Read(FaultWriter.Replace(new StringReader(text), Read(text))).Story);
    }

    [Fact]
    public void File_that_is_not_UTF8_is_refused_with_its_line()
    {
        var path = Path.GetTempFileName();
        File.WriteAllText(path, Good.Replace("All at once", "Böe", StringComparison.Ordinal), System.Text.Encoding.Latin1);
        var refusal = Assert.Throws<ScenarioException>(() => ScenarioReader.Load(path));
        File.Delete(path);
        Assert.StartsWith($"{path}:2: invalid UTF-8", refusal.Message, StringComparison.Ordinal);
    }
}
