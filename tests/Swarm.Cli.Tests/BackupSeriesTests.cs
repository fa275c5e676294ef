using Swarm.Cli.Backups;

namespace Swarm.Cli.Tests;

/// <summary>Which backups of a volume belong together, for `--keep` and for a restore.</summary>
public sealed class BackupSeriesTests
{
    private static readonly VolumeOrigin Production = VolumeOrigin.OfNode("debian", "node01", "production00"),
        Neighbour = VolumeOrigin.OfNode("debian", "node02", "production00"),
        Staging = VolumeOrigin.OfNode("debian", "node01", "staging00000");

    [Fact]
    public void Same_host_name_does_not_make_a_series()
    {
        var all = Daily("debian", Staging, Neighbour, Production, Production);
        Assert.Equal([all[3]], all[4].Surplus(all, keep: 1));
        Assert.Equal([all[2], all[4]], BackupChoice.Candidates(all, origin: null, Production.Owner));
    }

    [Fact]
    public void Volume_of_a_service_stays_one_series_when_it_moves()
    {
        var all = Daily(Production.OfServiceOn("xn--w1-"), Neighbour.OfServiceOn("w2"), Staging.OfServiceOn("w2"));
        Assert.Equal([all[0]], all[1].Surplus(all, keep: 1));
        Assert.Equal([all[1]], BackupChoice.Candidates(all, origin: null, Production.Owner));
        Assert.Equal([all[1]], BackupChoice.Candidates(all, origin: "xn--w1", owner: null));
    }

    [Fact]
    public void Restore_prefers_its_own_cluster_and_a_new_cluster_must_choose()
    {
        var all = Daily(Production, Staging);
        Assert.Equal([all[0]], BackupChoice.Candidates(all, origin: null, Production.Owner));
        Assert.Equal([all[1]], BackupChoice.Candidates(all, Staging.Owner, Production.Owner));
        Assert.Equal(all, BackupChoice.Candidates(all, "debian", "new000000000"));
    }

    [Fact]
    public void Backup_with_only_a_host_name_is_used_until_that_host_makes_a_new_one()
    {
        var all = Daily("debian", Production);
        Assert.Equal([all[0]], BackupChoice.Candidates(all[..1], "debian", Production.Owner));
        Assert.Equal([all[1]], BackupChoice.Candidates(all, "debian", owner: null));
    }

    private static List<BackupName> Daily(params object[] origins) =>
        [.. origins.Select((origin, day) => BackupName.TryParse($"volume-db_2026010{day + 1}T000000Z_{origin}.backup")!)];
}
