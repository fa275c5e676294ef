using System.Net;
using System.Text.Json;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.EndToEnd.Inventory;
using Swarm.Security.Certificates;
using Task = System.Threading.Tasks.Task;

namespace Swarm.EndToEnd.Managers;

/// <summary>Each field of `init` and `update` takes effect, or is refused.</summary>
public sealed class ClusterSettingsTests : IAsyncLifetime
{
    private static readonly (string Json, string Cause)[] ImpossibleSpecs =
    [
        ("""{"Dispatcher":{"HeartbeatPeriod":5000}}""", "between 10ms and 168h"),
        ("""{"Dispatcher":{"HeartbeatPeriod":9000000000000000}}""", "between 10ms and 168h"),
        ("""{"Raft":{"ElectionTick":-1}}""", "negative"),
        ("""{"Raft":{"ElectionTick":5000}}""", "at most 1000"),
        ("""{"CAConfig":{"NodeCertExpiry":60000000000}}""", "minimum certificate expiry"),
        ("""{"CAConfig":{"ExternalCAs":[{"URL":"ca"}]}}""", "only https"),
        ("""{"CAConfig":{"SigningCAKey":"key"}}""", "cert must also be provided"),
        ("""{"CAConfig":{"SigningCACert":"text"}}""", "could not use"),
        ("""{"TaskDefaults":{"LogDriver":{"Name":"paper"}}}""", "no log driver named"),
    ];

    private static readonly (string Json, string Cause)[] ImpossibleInits =
    [
        .. ImpossibleSpecs.Select(spec => ($$"""{"Spec":{{spec.Json}}}""", spec.Cause)),
        ("""{"DefaultAddrPool":["10.20.0.0"]}""", "expected an IPv4 subnet"),
        ("""{"DefaultAddrPool":["fd00::/16"]}""", "expected an IPv4 subnet"),
        ("""{"DefaultAddrPool":["10.20.0.0/25"]}""", "too small"),
        ("""{"SubnetSize":4}""", "too small"),
        ("""{"SubnetSize":4294967295}""", "at most 29"),
        ("""{"DataPathPort":80}""", "not in valid range"),
    ];

    private readonly ScriptedLab _lab = new();
    private EngineClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        await _lab.UpAsync(managers: 1, workers: 0);
        _client = _lab.Lab.Connect("m1");
    }

    public ValueTask DisposeAsync()
    {
        _client.Dispose();
        return _lab.DisposeAsync();
    }

    [Fact]
    public async Task Impossible_values_change_nothing()
    {
        var version = (await _client.InspectSwarmAsync(default)).Version!.Index;
        foreach (var (json, cause) in ImpossibleSpecs)
        {
            await RefuseAsync(_client.UpdateSwarmAsync(version, JsonSerializer.Deserialize(json, SwarmJson.Default.Spec)!, default), cause);
        }

        foreach (var (json, cause) in ImpossibleInits.Append(("""{"DataPathPort":5000}""", "cannot be changed")))
        {
            await RefuseAsync(_client.InitSwarmAsync(Init(json) with { ForceNewCluster = true }, default), cause);
        }

        Assert.Equal(version, (await _client.InspectSwarmAsync(default)).Version!.Index);
        await _lab.RunAsync("swarm leave --force");
        foreach (var (json, cause) in ImpossibleInits)
        {
            await RefuseAsync(_client.InitSwarmAsync(Init(json), default), cause);
        }

        await _lab.RefuseAsync("swarm init --external-ca protocol=cfssl,url=https://ca.invalid", "cannot sign for the root");
        await _lab.RunAsync("swarm init");
    }

    [Fact]
    public async Task New_cluster_has_the_root_the_durations_and_the_log_driver_of_its_request()
    {
        using var root = RootCertificate.Create(TimeProvider.System);
        var spec = new Spec
        {
            Dispatcher = new() { HeartbeatPeriod = 5_000_000_023 },
            CAConfig = new() { SigningCACert = root.Pem, NodeCertExpiry = long.MaxValue },
            TaskDefaults = new() { LogDriver = new() { Name = "local" } },
        };
        await _lab.RunAsync("swarm leave --force");
        await RefuseAsync(_client.InitSwarmAsync(new() { Spec = spec }, default), "needs the key");

        await _client.InitSwarmAsync(
            new() { Spec = spec with { CAConfig = spec.CAConfig with { SigningCAKey = root.ExportKeyPem() } } },
            default
        );

        var cluster = await _client.InspectSwarmAsync(default);
        Assert.Equal(root.Pem, cluster.TLSInfo!.TrustRoot);
        Assert.Equal((5_000_000_023, long.MaxValue), (cluster.Spec!.Dispatcher!.HeartbeatPeriod, cluster.Spec.CAConfig!.NodeCertExpiry));
        await _lab.RunAsync("swarm service create -d busybox sleep 1d; swarm service create -d --log-driver none busybox sleep 1d");
        await _lab.ExpectAsync("swarm inspect -f '[{{.HostConfig.LogConfig.Type}}]' $(swarm ps -q)", "[local]", "[none]");
    }

    [Fact]
    public async Task Recovery_applies_what_it_is_given_and_keeps_the_rest()
    {
        const string Settings = "--autolock --availability pause --default-addr-pool 10.99.0.0/16 --default-addr-pool-mask-length 26";
        await _lab.RunAsync("swarm swarm update --task-history-limit 9");

        Assert.Contains("SWMKEY", await _lab.RunAsync($"swarm init --force-new-cluster --dispatcher-heartbeat 5s {Settings}"));
        Assert.Contains("LOCKED", await _lab.RunAsync("within m1 'cat swarm/certificates/swarm-node.lock'"));
        await _client.InitSwarmAsync(Init("""{"ForceNewCluster":true,"SubnetSize":24,"AutoLockManagers":false}"""), default);
        await _lab.RunAsync("swarm init --force-new-cluster; swarm network create -d overlay new");

        await _lab.ExpectAsync("swarm info; swarm node ls", "Limit: 9", "Period: 5 seconds", "Autolock Managers: true", " Pause ");
        await _lab.ExpectAsync("swarm network inspect new", "10.99.0.0/26");
    }

    [Fact]
    public async Task Recovery_from_a_copy_says_which_setting_it_could_not_apply()
    {
        await _lab.RunAsync("lab kill m1; within m1 'cp -a swarm copy; rm -r swarm; mv copy swarm'; lab restart m1");
        await _lab.ExpectAsync("swarm recover --dry-run", "has not opened its state");
        await _lab.RefuseAsync("swarm init --force-new-cluster --data-path-port 5000", "was recovered, but", "port of this swarm is 4789");
    }

    private static InitRequest Init(string json) => JsonSerializer.Deserialize(json, SwarmJson.Default.InitRequest)!;

    private static async Task RefuseAsync(Task request, string cause)
    {
        var refusal = await Assert.ThrowsAsync<EngineClientException>(() => request);
        Assert.Contains(cause, refusal.Message);
        Assert.Equal(HttpStatusCode.BadRequest, refusal.Status);
    }
}
