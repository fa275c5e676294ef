using Swarm.Model;
using Swarm.Store.Replication;

namespace Swarm.Store.Tests;

/// <summary>
/// Reads the files in Golden/, which earlier versions wrote from <see cref="GoldenRecords"/>. Every later version must
/// be able to read them. A format change adds files and never modifies existing ones.
/// </summary>
public sealed class OldFormatTests
{
    private const long Index = 41;

    [Fact]
    public void A_snapshot_of_the_first_version_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("first.snapshot"))));

    [Fact]
    public void A_log_entry_of_the_first_version_can_be_applied()
    {
        var state = new StoreState("node1", 0, TimeProvider.System);
        state.Apply(Index, 1, Golden("first.batch"));

        Assert.True(Assert.Single(state.TakeResults(Index)!).IsCommitted);
        AssertGolden(state.Tables.View);
    }

    [Fact]
    public void The_log_and_the_snapshot_of_the_first_version_yield_the_same_replica()
    {
        var state = new StoreState("node1", 0, TimeProvider.System);
        state.Apply(Index, 1, Golden("first.batch"));

        Assert.Equal(StoreDigest.Of(state.Tables.View), StoreDigest.Of(StoreSnapshot.Read(new MemoryStream(Golden("first.snapshot")))));
    }

    [Fact]
    public void Records_of_the_first_registry_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("registry.snapshot"))), GoldenRecords.Registry);

    [Fact]
    public void Records_of_the_first_volumes_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("volumes.snapshot"))), GoldenRecords.Volumes);

    [Fact]
    public void Records_of_the_first_successors_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("successors.snapshot"))), GoldenRecords.Successors);

    [Fact]
    public void Records_of_the_first_cleanup_and_output_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("cleanup.snapshot"))), GoldenRecords.Cleanup);

    [Fact]
    public void Records_of_the_first_identities_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("identity.snapshot"))), GoldenRecords.Identity);

    [Fact]
    public void Records_of_the_first_projects_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("projects.snapshot"))), GoldenRecords.Projects);

    [Fact]
    public void A_service_with_half_of_its_resources_can_be_loaded()
    {
        var spec = new ServiceSpec
        {
            Annotations = new Annotations { Name = "web" },
            HasHalfResources = true,
        };
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("resources.snapshot"))), [new Service { Id = "service1", Spec = spec }]);
    }

    [Fact]
    public void Records_of_the_first_revisions_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("revisions.snapshot"))), GoldenRevisions.All);

    [Fact]
    public void Records_of_the_first_inventory_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("inventory.snapshot"))), GoldenInventory.All);

    [Fact]
    public void Records_of_the_first_kinds_of_mounts_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("kinds.snapshot"))), GoldenKinds.All);

    [Fact]
    public void Records_of_the_first_alerts_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("alerts.snapshot"))), GoldenAlerts.All);

    [Fact]
    public void Records_of_the_first_store_time_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("clock.snapshot"))), GoldenClock.All);

    [Fact]
    public void Records_of_the_first_rejected_revisions_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("rollbacks.snapshot"))), GoldenRollbacks.All);

    [Fact]
    public void Records_of_the_first_reported_writes_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("writes.snapshot"))), GoldenWrites.All);

    [Fact]
    public void Records_of_the_first_lost_nodes_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("losses.snapshot"))), GoldenLosses.All);

    [Fact]
    public void Records_of_the_first_kept_places_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("places.snapshot"))), GoldenPlaces.All);

    [Fact]
    public void Records_of_the_first_survivors_and_arrivals_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("recoveries.snapshot"))), GoldenRecoveries.All);

    [Fact]
    public void Records_of_the_first_deployments_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("deployments.snapshot"))), GoldenDeployments.All);

    [Fact]
    public void Records_of_the_first_evictions_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("evictions.snapshot"))), GoldenEvictions.All);

    [Fact]
    public void Records_of_the_first_early_orders_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("orders.snapshot"))), GoldenOrders.All);

    [Fact]
    public void Record_of_the_first_backup_of_a_path_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("backups.snapshot"))), GoldenBackups.All);

    [Fact]
    public void Record_of_the_first_node_that_limits_access_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("access.snapshot"))), GoldenAccess.All);

    [Fact]
    public void Records_of_the_first_guarded_ports_and_encrypted_clusters_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("firewalls.snapshot"))), GoldenFirewalls.All);

    [Fact]
    public void Record_of_the_first_node_that_names_its_release_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("releases.snapshot"))), GoldenReleases.All);

    [Fact]
    public void Record_of_the_first_tag_of_a_manager_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("tags.snapshot"))), GoldenTags.All);

    [Fact]
    public void Records_of_the_first_late_crashes_and_former_sites_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("crashes.snapshot"))), GoldenCrashes.All);

    [Fact]
    public void Records_of_the_first_file_servers_and_host_names_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("mounts.snapshot"))), GoldenMounts.All);

    [Fact]
    public void Record_of_the_first_guarded_entrances_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("entrances.snapshot"))), GoldenEntrances.All);

    [Fact]
    public void Record_of_the_first_large_deployment_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("large-deployments.snapshot"))), GoldenLargeDeployments.All);

    [Fact]
    public void Records_of_the_first_placement_reasons_and_address_claims_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("placements.snapshot"))), GoldenPlacements.All);

    [Fact]
    public void Record_of_the_first_lease_and_automatic_switch_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("leases.snapshot"))), GoldenLeases.All);

    [Fact]
    public void Record_of_the_first_awaited_share_can_be_loaded() =>
        AssertGolden(StoreSnapshot.Read(new MemoryStream(Golden("shares.snapshot"))), GoldenShares.All);

    [Fact]
    public void A_truncated_snapshot_is_rejected()
    {
        var bytes = Golden("first.snapshot");
        for (var length = 0; length < bytes.Length; length++)
        {
            Assert.ThrowsAny<Exception>(() => StoreSnapshot.Read(new MemoryStream(bytes, 0, length)));
        }
    }

    private static byte[] Golden(string name) => File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, "Golden", name));

    private static void AssertGolden(StoreView view)
    {
        AssertGolden(view, GoldenRecords.All);
        Assert.Equal("task1", Assert.Single(view.TasksOfService("service1")).Id);
        Assert.Equal("task1", Assert.Single(view.TasksOnNode("node1")).Id);
    }

    private static void AssertGolden(StoreView view, IEnumerable<IStoreObject> records)
    {
        Assert.Equal(Index, view.Index);
        foreach (var expected in records)
        {
            var found = view.Find(expected.Table, expected.Id);
            Assert.NotNull(found);
            Assert.Equal((Index, GoldenRecords.Time, GoldenRecords.Time), (found.Meta.Version, found.Meta.CreatedAt, found.Meta.UpdatedAt));
            Assert.Equal(Records.Encode(expected), Records.Encode(found));
            if (expected.UniqueName is { } name)
            {
                Assert.Same(found, view.FindByName(expected.Table, name));
            }
        }
    }
}
