using Swarm.Manager.Allocation;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Operations.Backup;
using Swarm.Model;

namespace Swarm.Manager.Tests.Operations.Backup;

public sealed class BackupControlTests
{
    private readonly LabelledCluster _old = Founded("old", 1, "10.9.0.0/16");
    private readonly LabelledCluster _new = Founded("new", 2, "10.0.0.0/8");

    [Fact]
    public async Task Records_and_settings_arrive_and_the_new_cluster_keeps_its_keys()
    {
        var secret = new Secret
        {
            Id = "s",
            Annotations = new Annotations { Name = "key" },
            Data = [1, 2],
        };
        var registry = new ClusterRegistry { Port = 7 };
        _old.Loops.Write(change => change.Create(secret).Update(_old.Loops.View.Cluster! with { Registry = registry }));
        var labelled = LabelledCluster.Spec(ServiceMode.Replicated, "app", "disk=ssd").Annotations;
        _old.Loops.Node("node1", node => node with { Spec = node.Spec with { Annotations = labelled } });
        var ports = new EndpointSpec { Ports = [new PortConfig { TargetPort = 80 }] };
        await _old.CreateAsync(LabelledCluster.Spec(ServiceMode.Replicated, "app") with { Replicas = 2, Endpoint = ports });
        await _old.UpdateAsync(spec => spec with { Replicas = 3 });

        var backup = await Backups(_old).SaveAsync(default);
        Assert.Equal(-1, backup.AsSpan().IndexOf("key of old"u8));
        await Backups(_new).RestoreAsync(backup, dryRun: true, withContent: false, default);
        Assert.Empty(_new.Loops.View.Secrets);

        await RestoreAsync(backup);
        var view = _new.Loops.View;
        Assert.Equal(("new", "key of new", 7), (view.Cluster!.Id, view.Cluster.RootCa.Key, view.Cluster.Registry!.Port));
        Assert.Equal(secret.Data, view.Secrets.Single().Data);
        Assert.Equal("ssd", view.Nodes.Find("node1")!.Spec.Annotations.Labels["disk"]);
        Assert.Equal(3, _new.Running.Count);
        Assert.Equal(_old.Service.Endpoint.Ports.Single(), _new.Service.Endpoint.Ports.Single());
        Assert.Equal("10.9.0.0/19", view.Networks.Single().Pools.Single().Subnet);
    }

    [Fact]
    public async Task Backup_has_no_key_that_the_cluster_signs_or_encrypts_with()
    {
        var key = "thirty-two bytes of a secret key"u8.ToArray();
        var keys = new NetworkKeys
        {
            Current = 7,
            All = [new NetworkKey { Number = 7, Secret = key }],
            Since = DateTimeOffset.MaxValue,
        };
        var network = new Network
        {
            Id = "n",
            Annotations = new Annotations { Name = "sealed" },
            Driver = new DriverConfig { Options = new DriverConfig().Options.Add("encrypted", "") },
            Keys = keys,
        };
        var cluster = _old.Loops.View.Cluster! with
        {
            Registry = new ClusterRegistry { TokenKey = key },
            Ui = new ClusterUi { Key = key },
        };
        _old.Loops.Write(change => change.Update(cluster).Create(network));
        var backup = await Backups(_old).SaveAsync(default);
        Assert.Equal(-1, backup.AsSpan().IndexOf(key));

        await RestoreAsync(backup);
        var view = _new.Loops.View;
        byte[][] restored = [view.Cluster!.Registry!.TokenKey, .. view.Networks.Find("n")!.Keys!.All.Select(one => one.Secret)];
        Assert.All(restored, one => Assert.Equal((32, -1), (one.Length, backup.AsSpan().IndexOf(one))));
    }

    [Theory]
    [InlineData(MountType.Volume, "data", 1)]
    [InlineData(MountType.Volume, "data", 2)]
    [InlineData(MountType.Bind, "/srv/data", 1)]
    public async Task Tasks_of_a_backup_without_records_of_data_wait(MountType type, string source, ulong replicas)
    {
        var spec = LabelledCluster.Spec(ServiceMode.Replicated, "app");
        var container = spec.Task.Container with
        {
            Mounts =
            [
                new()
                {
                    Type = type,
                    Source = source,
                    Target = "/data",
                },
            ],
        };
        var task = spec.Task with
        {
            Container = container,
            Placement = new() { MaxReplicasPerNode = 1 },
        };
        await _old.CreateAsync(spec with { Replicas = replicas, Task = task });
        var backup = await Backups(_old).SaveAsync(default);
        Assert.Contains(
            source,
            Assert.Single((await Backups(_new).RestoreAsync(backup, dryRun: true, withContent: false, default)).Warnings)
        );
        await RestoreAsync(backup);
        Assert.Empty(_new.Running);
        Assert.Contains($"swarm volume recover {source}", _new.Loops.View.Tasks.First().Status.Error);
    }

    [Fact]
    public async Task Floating_addresses_stay_with_the_old_cluster()
    {
        var proxy = new ClusterProxy { HttpPort = 8080, FloatingAddresses = ["192.0.2.100"] };
        _old.Loops.Write(change => change.Update(_old.Loops.View.Cluster! with { Proxy = proxy }));
        await RestoreAsync(await Backups(_old).SaveAsync(default));
        Assert.True(_new.Loops.View.Cluster!.Proxy is { HttpPort: 8080, FloatingAddresses: [] });
    }

    [Theory]
    [InlineData(ServiceMode.ReplicatedJob)]
    [InlineData(ServiceMode.GlobalJob)]
    public async Task Job_does_not_run_again_and_its_dependents_start(ServiceMode mode)
    {
        await _old.CreateAsync(LabelledCluster.Spec(mode, "app"));
        _old.End(TaskState.Complete);
        var dependent = LabelledCluster.Spec(ServiceMode.Replicated, "web", "swarm.depends-on=app:service_completed_successfully");
        await _old.CreateAsync(dependent with { Annotations = dependent.Annotations with { Name = "web" } });
        _new.Loops.Node("node2");
        await RestoreAsync(await Backups(_old).SaveAsync(default));
        Assert.Equal("web", Assert.Single(_new.Running).ServiceName);
    }

    [Fact]
    public async Task Schedule_continues_without_the_times_since_the_backup()
    {
        await _old.CreateAsync(LabelledCluster.Spec(ServiceMode.ReplicatedJob, "app", "swarm.cron=@hourly"));
        _old.Advance(3600);
        _new.Advance(7260);
        await RestoreAsync(await Backups(_old).SaveAsync(default));
        Assert.Empty(_new.Running);
        _new.Advance(3540);
        Assert.Equal([CronRunState.Failed, CronRunState.Running], _new.Service.Cron!.Runs.Select(run => run.State));
    }

    [Fact]
    public async Task Repetition_completes_a_restore_but_a_cluster_in_use_is_refused()
    {
        _old.Loops.Write(change => change.Create(new Config { Id = "c" }));
        await _old.CreateAsync(LabelledCluster.Spec(ServiceMode.Replicated, "app"));
        var backup = await Backups(_old).SaveAsync(default);
        _new.Loops.Write(change => change.Create(new Config { Id = "c" }));
        await RestoreAsync(backup);
        Assert.Single(_new.Running);

        _new.Loops.Write(change => change.Create(new Secret { Id = "other" }));
        Assert.Equal(409, (await Assert.ThrowsAsync<ControlException>(() => RestoreAsync(backup))).Status);
        Assert.Equal(
            409,
            (
                await Assert.ThrowsAsync<ControlException>(() => Backups(_old).RestoreAsync(backup, false, withContent: false, default))
            ).Status
        );
    }

    [Theory]
    [InlineData("")]
    [InlineData("c0")]
    [InlineData("90")]
    [InlineData("7b7d")]
    [InlineData("929091c0")]
    public async Task Other_data_is_refused(string hex) =>
        Assert.Equal(400, (await Assert.ThrowsAsync<ControlException>(() => RestoreAsync(Convert.FromHexString(hex)))).Status);

    private static BackupControl Backups(LabelledCluster cluster) => new(cluster.Loops.Store);

    private static LabelledCluster Founded(string id, int seed, string pool)
    {
        var cluster = new LabelledCluster(seed);
        var record = new Cluster
        {
            Id = id,
            NetworksCreated = 1,
            DefaultAddressPool = [pool],
            RootCa = new RootCa { Key = $"key of {id}" },
        };
        var ingress = PoolPlan.Ingress($"ingress-{id}", record, cluster.Loops.View)!;
        cluster.Loops.Write(change => change.Create(record).Create(ingress));
        foreach (var name in new[] { "node0", "node1" })
        {
            cluster.Loops.Node(name, node => node with { Description = node.Description with { Hostname = name } });
        }

        cluster.Advance(0);
        return cluster;
    }

    private async Task RestoreAsync(byte[] backup)
    {
        await Backups(_new).RestoreAsync(backup, dryRun: false, withContent: false, default);
        _new.Advance(0);
    }
}
