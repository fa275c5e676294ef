using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Volumes.Moves;
using static Swarm.Simulation.World.VolumeWorkload;

namespace Swarm.Simulation;

public sealed partial class VolumeTests
{
    [Theory]
    [InlineData("data")]
    [InlineData("log")]
    public void A_second_restore_takes_no_volume_from_one_that_is_under_way(string volume)
    {
        Run(Spec("db", 1, "data", "log"));
        Ask(() => RestoreAsync("data", new Replacement(IsHeld: true)));

        var refusal = Assert.Throws<ControlException>(() => Ask(() => RestoreAsync(volume, new Replacement(IsHeld: true))));

        Assert.Contains("volume data is receiving other data", refusal.Message);
        Assert.Equal("data", Assert.Single(View.Volumes, one => one.Move is not null).Name);

        Task RestoreAsync(string name, Replacement how) =>
            _world.Volumes.ReplaceAsync(name, "", new MemoryStream(new byte[1]), how, default);
    }
}
