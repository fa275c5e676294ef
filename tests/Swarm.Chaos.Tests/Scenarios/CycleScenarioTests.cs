using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Timeline;

namespace Swarm.Chaos.Tests.Scenarios;

public sealed class CycleScenarioTests : IDisposable
{
    private const string Head = "name: x\nstack: compose.yaml\nprobes: [{ http: 'http://web/', timeout: 10s }]\n";

    private readonly StackFolder _folder = new("services: { web: { build: ., deploy: { replicas: 2 } } }");

    public CycleScenarioTests() => _folder.Write("Dockerfile", "FROM busybox");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Each_fault_happens_once_and_alone_makes_the_same_choices()
    {
        var scenario = _folder.Read(Head + "cycles: [{ kind: kill, target: node, for: 1m }, { kind: pause, target: task }]");
        var plan = FaultPlan.Draw(scenario, 7);
        Assert.Equal(["  1. kill node for 60.00 s", "  2. pause task for 10.50 s"], plan.Select(fault => $"{fault}"));
        Assert.Equal([plan[1]], FaultPlan.Draw(scenario with { Choice = new() { Only = [2] } }, 7));
        Assert.Throws<ScenarioException>(() => FaultPlan.Draw(scenario with { Choice = new() { Only = [2, 3] } }, 7));
    }

    [Fact]
    public void Cycles_count_against_the_limit_of_faults()
    {
        var scenario = _folder.Read(Head + "cycles:\n" + string.Concat(Enumerable.Repeat("- { kind: kill, target: task }\n", 1001)));
        Assert.Contains("more than 1000 faults", Assert.Throws<ScenarioException>(() => FaultPlan.Draw(scenario, 7)).Message);
    }

    [Fact]
    public void Faults_that_happen_together_stay_together_in_the_file_of_a_search()
    {
        const string text =
            Head + "cycles: [{ kind: kill, target: task }, { kind: stop, target: task }, { kind: kill, target: task, with: previous }]";
        var scenario = _folder.Read(FaultWriter.Replace(new StringReader(text), _folder.Read(text)));
        Assert.Equal([1, 2], scenario.Faults.GroupBy(fault => fault.At).Select(cycle => cycle.Count()));
        Assert.Equal(2, scenario.AtOnce);
    }

    [Theory]
    [InlineData("cycles: [{ kind: kill, target: task, at: 1s }]", "unknown key 'at'")]
    [InlineData("duration: 5s\ncycles: [{ kind: kill, target: task }]", "'duration' belongs to a timeline")]
    [InlineData("cycles: [{ kind: update, target: service web, image: next }]", "another version has only 'stack'")]
    [InlineData("cycles: [{ kind: update, stack: absent.yaml }]", "absent.yaml")]
    [InlineData("cycles: [{ kind: update, stack: compose.yaml }, { kind: kill, target: task, with: previous }]", "cannot happen together")]
    public void Mistake_is_named(string text, string message) =>
        Assert.Contains(message, Assert.Throws<ScenarioException>(() => _folder.Read(Head + text)).Message, StringComparison.Ordinal);

    [Fact]
    public void Second_version_builds_its_own_image_and_serves_beside_the_first()
    {
        _folder.Write("next.yaml", "services: { web: { build: { args: { VERSION: '2' } } } }");
        const string text = Head + "cycles: [{ kind: update, stack: [compose.yaml, next.yaml], for: 7s }]";
        var scenario = _folder.Read(FaultWriter.Replace(new StringReader(text), _folder.Read(text)));
        var next = scenario.Faults[0].Version!.WithOverlap(scenario.Faults[0].For.High);
        var spec = next.Services[0].Spec;
        Assert.NotEqual(scenario.Stack!.Content.Builds[0].Image, next.Builds[0].Image);
        Assert.Equal(next.Builds[0].Image, spec.TaskTemplate!.ContainerSpec!.Image);
        Assert.Equal((1UL, 7_000_000_000), (spec.UpdateConfig!.Parallelism, spec.UpdateConfig.Delay));
    }
}
