using System.Text.Json;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.EndToEnd.Inventory;
using Swarm.Lab.Nodes;
using Task = System.Threading.Tasks.Task;

namespace Swarm.EndToEnd;

/// <summary>
/// Mixes lab commands with changes by hand. Either may be refused. After each step, `lab status` must agree with the daemons, and a lab
/// command must not have cost the quorum without a warning, or have left a vote behind.
/// </summary>
public sealed class RandomLabTests : IAsyncLifetime
{
    private const int MaxNodes = 5;

    /// <summary>In a step, $n is a random node, and `manager` runs a command on a manager with a leader.</summary>
    private static readonly string[] Steps =
    [
        "lab kill $n",
        "lab kill --daemon-only $n",
        "lab restart $n",
        "lab wipe $n",
        "lab rejoin $n",
        "lab add",
        "lab add --manager",
        "lab rm $n",
        "lab move $n",
        "lab partition $n",
        "lab heal",
        "manager node promote $(id_of $n)",
        "manager node demote $(id_of $n)",
        "manager node rm --force $(id_of $n)",
        "on $n leave --force",
        "on $n join --token $(manager join-token -q worker) $leader:2377",
        "on $n join --token $(manager join-token -q manager) $leader:2377",
        "manager update --autolock && manager unlock-key -q >key",
        "manager update --autolock=false",
    ];

    private readonly ScriptedLab _lab = new() { HasRealThresholds = true };
    private readonly List<string> _history = [];
    private string _seen = "";

    private IReadOnlyList<string> Nodes => [.. _lab.Lab.Record.Nodes.Select(node => node.Name)];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact]
    public Task Lab_agrees_with_its_daemons() => RunAsync(seed: 1, steps: 20);

    [Theory]
    [Trait(Needs.Name, Needs.Night)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    public Task Lab_agrees_with_its_daemons_for_long(int seed) => RunAsync(seed, steps: 50);

    private async Task RunAsync(int seed, int steps)
    {
        var random = new Random(seed);
        await _lab.UpAsync(managers: 3, workers: 1);
        for (var i = 0; i < steps; i++)
        {
            var leader = await RequireLeaderAsync();
            var step = random.GetItems(Array.FindAll(Steps, one => Nodes.Count < MaxNodes || !one.Contains("lab add")), 1)[0];
            var node = Nodes[random.Next(Nodes.Count)];
            var result = await TakeAsync(step, node, leader);
            if (step.StartsWith("lab", StringComparison.Ordinal) && !result.Output.Contains("this ends the quorum"))
            {
                await UntilAsync("the quorum has outlasted the command", async () => await LeaderAsync() is not null);
            }

            if (step is "lab rm $n" or "lab rejoin $n" && result.ExitCode == 0)
            {
                var status = await _lab.RunAsync("lab status");
                Assert.False(status.Contains("no machine has") || status.Contains($"{node} has left"), Story(status));
            }

            await UntilAsync("the status agrees with the daemons", AgreesAsync);
        }
    }

    private async Task<ShellResult> TakeAsync(string step, string node, string leader)
    {
        var result = await _lab.TryAsync(
            $$$"""
            n={{{node}}} leader={{{leader}}}
            on() { node=$1; shift; timeout 15 swarm -H {{{_lab.HostOf("$node")}}} "$@"; }
            manager() { on $leader "$@"; }
            id_of() { on $1 info --format '{{.Swarm.NodeID}}' || echo $1; }
            {{{step}}}
            """
        );
        _history.Add($"{step} (n={node}, leader={leader}): {result}".ReplaceLineEndings(" "));
        return result;
    }

    /// <summary>Repairs a cluster without a leader as a user would, and returns its leader.</summary>
    private async Task<string> RequireLeaderAsync()
    {
        if (await LeaderAsync() is { } leader)
        {
            return leader;
        }

        var each = $"for n in {string.Join(' ', Nodes)}; do";
        await TakeAsync($"lab heal; lab start || true; {each} on $n unlock <key || true; done", "", "");
        foreach (var repair in Nodes.Select(node => $"on {node} recover").Append(null))
        {
            if (await LeaderAsync() is { } repaired)
            {
                return repaired;
            }

            if (repair is not null)
            {
                await TakeAsync(repair, "", "");
            }
        }

        _history.Add("a new lab, because no manager is left");
        await _lab.UpAsync(managers: 3, workers: 1);
        return await RequireLeaderAsync();
    }

    private async Task<string?> LeaderAsync()
    {
        foreach (var node in Nodes)
        {
            if (
                await AskAsync(node, async client => (await client.ConsensusAsync(digest: false, LabFixture.Soon())).IsLeader) is true
                && await AskAsync(node, client => client.NodesAsync(LabFixture.Soon())) is not null
            )
            {
                return node;
            }
        }

        return null;
    }

    private async Task<bool> AgreesAsync()
    {
        var rows = (await _lab.RunAsync("lab status --format json")).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var records = await LeaderAsync() is { } leader ? await AskAsync(leader, client => client.NodesAsync(LabFixture.Soon())) : null;
        List<string> shown = [],
            expected = [];
        foreach (var row in rows.Select(line => JsonSerializer.Deserialize<Dictionary<string, string>>(line)!))
        {
            if (await AskAsync(row["Node"], async client => (await client.InfoAsync(LabFixture.Soon())).Swarm) is { } own)
            {
                shown.Add($"{row["Node"]} {row["Role"]} {row["Cluster"]}");
                expected.Add($"{row["Node"]} {Expected(own, records)}");
            }
        }

        _seen = $"shown: {string.Join("; ", shown)}\nexpected: {string.Join("; ", expected)}";
        return rows.Length == Nodes.Count && shown.SequenceEqual(expected);
    }

    /// <summary>A ready node must also have taken on its role, so that the next step meets no change that is under way.</summary>
    private static string Expected(SwarmInfo own, IReadOnlyList<Node>? records)
    {
        var role = own.ControlAvailable ? "manager" : "worker";
        return (own.LocalNodeState, records?.FirstOrDefault(node => node.ID == own.NodeID)) switch
        {
            ("locked", _) => "manager locked",
            ("inactive", _) => "- no cluster",
            (_, { Status.State: "ready", Spec.Role: "manager", ManagerStatus: null or { Reachability: not "reachable" } }) => "a vote",
            (_, { Status.State: "ready" }) => $"{role} ready/active",
            (_, { } record) => $"{record.Spec!.Role} {record.Status!.State}/active",
            _ when records is null => $"{role} no quorum",
            _ => $"{role} removed",
        };
    }

    private async Task<T?> AskAsync<T>(string node, Func<EngineClient, Task<T>> ask)
    {
        using var client = _lab.Lab.Connect(node);
        try
        {
            return _lab.Lab.Condition(node) == NodeCondition.Running ? await ask(client) : default;
        }
        catch (Exception e) when (e is EngineClientException or EngineUnreachableException)
        {
            return default; // it is no manager, or has no leader
        }
    }

    private Task UntilAsync(string what, Func<Task<bool>> holds) =>
        Waiting.UntilAsync(what, async () => await holds() ? "yes" : null, () => Story(_seen));

    private string Story(string end) => string.Join('\n', _history.Append(end));
}
