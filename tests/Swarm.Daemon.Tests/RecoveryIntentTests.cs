using Swarm.Daemon.State;
using Swarm.Testing;

namespace Swarm.Daemon.Tests;

public sealed class RecoveryIntentTests
{
    private static readonly DateTimeOffset Noon = new(2027, 1, 1, 12, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData("10.0.0.1:2377\n1798804800000\n7", 7)]
    [InlineData("10.0.0.1:2377", 0)]
    public void Interrupted_recovery_keeps_the_time_at_which_it_began(string stored, long heard)
    {
        using var folder = new TemporaryFolder();
        File.WriteAllText(folder["recovering"], stored);
        File.SetLastWriteTimeUtc(folder["recovering"], Noon.AddDays(heard).UtcDateTime);
        var expected = new RecoveryIntent("10.0.0.1:2377", Noon, heard);
        Assert.Equal(expected, RecoveryIntent.Find(folder.Path));

        expected.Save(folder.Path);
        Assert.Equal(expected, RecoveryIntent.Find(folder.Path));
    }
}
