namespace Swarm.EndToEnd;

/// <summary>Checks what the commands of a scenario can do to its lab.</summary>
public sealed class ScenarioCommandTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("swarm-command-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Node_that_one_command_switches_on_exists_for_the_next()
    {
        File.CreateSymbolicLink($"{_folder}/swarm", LabFixture.Binary);
        await File.WriteAllTextAsync(
            $"{_folder}/compose.yaml",
            "services: {web: {image: busybox, command: httpd -f -h /etc, deploy: {placement: {constraints: [node.role==manager]}}}}"
        );
        await File.WriteAllTextAsync(
            $"{_folder}/chaos.yaml",
            """
            name: switch
            cluster: { managers: 1, workers: 1 }
            stack: compose.yaml
            duration: 10s
            probes: [{ http: "http://web/hostname" }]
            faults:
              - kind: command
                command: ./swarm lab kill w1 && ./swarm lab restart w1
                undo: ./swarm lab shell w1 touch reached
                at: 0s
                for: 1s
            """
        );
        var run = await Shell.RunAsync(
            LabFixture.Binary,
            ["chaos", "run", $"{_folder}/chaos.yaml", "--offline", "--lab", "e2e-switch", "--report", _folder]
        );
        Assert.True(File.Exists($"{_folder}/reached"), $"{run}");
    }
}
