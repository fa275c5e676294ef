using Swarm.Api;
using Swarm.Daemon.State;
using Swarm.Model;
using Swarm.Testing;

namespace Swarm.Daemon.Tests;

public sealed class JoinIntentTests
{
    [Fact]
    public void Stored_join_is_resumed_through_any_manager_but_only_with_its_token_and_addresses()
    {
        using var folder = new TemporaryFolder();
        var stored = Convert.FromHexString("4cf455a3c0d243517d06e742060afe655a2094572b3fa30959e6de7f3681756a");
        File.WriteAllBytes(Path.Combine(folder.Path, "joining"), stored);
        var join = new SwarmJoin("0.0.0.0:2377", "10.0.0.2", "", ["10.0.0.1"], "token", NodeAvailability.Active);

        Assert.True(JoinIntent.Matches(folder.Path, join with { RemoteAddresses = ["10.0.0.3"] }));
        Assert.False(JoinIntent.Matches(folder.Path, join with { JoinToken = "other" }));
        Assert.False(JoinIntent.Matches(folder.Path, join with { AdvertiseAddress = "10.0.0.9" }));
    }
}
