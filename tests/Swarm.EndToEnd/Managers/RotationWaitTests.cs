using Swarm.EndToEnd.Inventory;

namespace Swarm.EndToEnd.Managers;

public sealed class RotationWaitTests
{
    [Fact]
    public async Task Wait_for_a_rotation_of_the_root_outlasts_an_election()
    {
        await using var lab = new ScriptedLab();
        await lab.UpAsync(managers: 2, workers: 1);
        await lab.RunAsync("lab kill w1");
        var rotation = lab.TryAsync("swarm ca --rotate 2>progress || { cat progress; false; }");
        await lab.ExpectAsync("cat progress", "TLS certificates: 2/3");

        // The second request ends after one of the waiting command has failed too.
        await lab.RunAsync("lab kill m2");
        await lab.ExpectAsync("swarm node ls || swarm node ls", "does not have a leader");
        await lab.RunAsync("lab restart m2 w1");

        Assert.True((await rotation).ExitCode == 0, $"{await rotation}");
    }
}
