using Swarm.Manager.Inventory;

namespace Swarm.EndToEnd.Inventory;

/// <summary>
/// Runs every command that deletes against every kind of data. Three stacks have all their data on m1: one runs, one is scaled to 0,
/// and one was updated twice, so that only its first revision needs the data.
/// </summary>
public sealed class InventoryTableTests : IAsyncLifetime
{
    private const string Compose = """
        x-box: &box {command: [sh, -c, 'for d in /d/*; do touch $$d/$${d##*/}-$V; done; exec sleep 9000'], stop_signal: SIGKILL}
        x-quick: &quick {update_config: {monitor: 1ms, parallelism: 0}, placement: {constraints: [node.hostname==m1]}}
        services:
          one:
            <<: *box
            image: built-$V
            volumes: ["own:/d/own", "/d/anonymous", "/srv/$V:/d/bind", "./$V:/site:ro"]
            deploy: {<<: *quick, replicas: "${ONE:-1}"}
          two:
            <<: *box
            image: "$REGISTRY/team/$V"
            volumes: ["shared:/d/shared"]
            deploy: {<<: *quick, replicas: "${TWO:-2}", labels: [swarm.volume=shared]}
        volumes: {own: {name: own-$V}, shared: {name: shared-$V}}
        """;

    private static readonly string[] Stacks = ["runs", "stopped", "updated"];

    /// <summary>
    /// The rows run in this order. A row has a cell for each <see cref="DataKind"/>: the data is (s)pared on m1, the command is (r)efused
    /// for it, or it is (m)oved to w1. A script with $s runs once for each stack.
    /// </summary>
    private static readonly Row[] Table =
    [
        new("stack deploy", "sssssss", "./deploy runs runs; ONE=0 TWO=0 ./deploy stopped stopped; ./deploy updated third"),
        new("container rm", "sssssss", "swarm ps -aq -f status=exited | xargs swarm rm -v"),
        new("container prune", "sssssss", "swarm container prune -f"),
        new("volume prune", "sssssss", "swarm volume prune -af"),
        new("image rm", "sssssss", "swarm rmi -f built-$s"),
        new("image prune", "sssssss", "swarm image prune -af"),
        new("builder prune", "sssssss", "swarm builder prune -af"),
        new("system prune", "sssssss", "swarm system prune -af --volumes; swarm system prune -af --volumes --cluster"),
        new("volume rm", "rrsssss", "swarm volume rm own-$s shared-$s", "--force|in use"),
        new("volume discard", "rrsssss", "swarm volume discard own-$s m1 || swarm volume discard shared-$s m1", "has no copy"),
        new("volume recover", "rssssss", "swarm volume recover own-$s --empty", "is not lost"),
        new("secret rm", "ssssrss", "swarm secret rm $(swarm secret ls -q -f label=swarm.stack.path=./$s)", "--force|in use"),
        new("registry rm", "sssssss", "swarm registry rm team/$s:latest"),
        new("recover", "sssssss", "swarm recover"),
        new("node demote", "ssssmmm", "swarm node promote w1; until swarm node demote m1; do sleep 0.1; done"),
        new("swarm leave", "ssssmmm", "until on m1 leave; do sleep 0.1; done", "has the data of local volume shared-updated"),
        new("node rm", "rrsrmmm", "until swarm node ls | grep -q Down; do sleep 0.1; done; swarm node rm m1", "last copy.*--force"),
    ];

    /// <summary>These end the need itself, and leave named volumes and bind mounts where they are.</summary>
    private static readonly string[] Removals = ["service rm", "stack rm"];

    /// <summary>`system cleanup` only sets a policy. What it deletes goes through the code of `image prune`.</summary>
    private static readonly string[] WithoutData =
    [
        "alert rm",
        "config rm",
        "context rm",
        "lab rm",
        "lab snapshot rm",
        "network prune",
        "network rm",
        "registry user rm",
        "system cleanup",
    ];

    private readonly ScriptedLab _lab = new();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _lab.DisposeAsync();

    [Fact]
    public void Table_has_every_kind_and_every_command_that_deletes()
    {
        string[] verbs = ["rm", "prune", "cleanup", "discard", "demote", "leave", "recover", "deploy", "delete", "purge", "reset"];
        var commands = File.ReadLines(Path.Combine(AppContext.BaseDirectory, "commands.txt"))
            .Select(line => line.Split(' '))
            .Where(words => words is ["swarm", .., var verb] && verbs.Contains(verb))
            .Select(words => string.Join(' ', words[1..]));
        Assert.Equal(commands.Order(), Table.Select(row => row.Command).Concat(Removals).Concat(WithoutData).Order());
        Assert.All(Table, row => Assert.Equal(Enum.GetValues<DataKind>().Length, row.Cells.Length));
    }

    [Fact]
    public async Task No_command_removes_a_last_copy()
    {
        await DeployAsync();
        foreach (var row in Table)
        {
            foreach (var stack in row.Script.Contains("$s") ? Stacks : [""])
            {
                var result = await _lab.TryAsync($"s={stack}; {row.Script}");
                Assert.True(result.ExitCode == (row.Cells.Contains('r') ? 1 : 0), $"{row.Command} {stack}: {result}");
                Assert.Matches(row.Says, result.Output);
            }

            _lab.Manager = row.Cells.Contains('m') ? "w1" : "m1";
            await AssertCellsAsync(row);
        }

        // A backup reads every blob, and compares its digest.
        await _lab.RunAsync("lab kill m1");
        Assert.DoesNotContain("ERROR: no manager", (await _lab.TryAsync("swarm backup b/ --all")).Output);
        await _lab.ExpectAsync("swarm node data w1 --format '{{.Name}} {{eq .Backup \"never\"}}'", "./updated false", "team/stopped false");
        await _lab.RunAsync("swarm service rm runs_one; swarm stack rm runs stopped updated");
        Assert.All(Stacks, stack => Assert.True(File.Exists($"{_lab.Lab.Paths("m1").Data}/volumes/own-{stack}/_data/own-{stack}")));
    }

    /// <summary>Returns the lines that show a piece of data: its file on the disk, and its entry in the inventory.</summary>
    private static string[] TracesOf(DataKind kind, string stack, string node) =>
        kind switch
        {
            DataKind.Volume => [$"_data/own-{stack}", $"{node} {stack}_one (1) volume own-{stack}"],
            DataKind.LocalVolume => [$"_data/shared-{stack}", $"{node} {stack}_two (1) local volume shared-{stack}"],
            DataKind.AnonymousVolume => stack == "stopped" ? [] : [$"_data/anonymous-{stack.Replace("updated", "third")}"],
            DataKind.BindMount => [$"/bind-{stack}", $"{node} {stack}_one (1) bind mount /srv/{stack}"],
            DataKind.Files => [$"{node} {stack}_one (1) files ./{stack}"],
            DataKind.Image => [$"{node} {stack}_one (1) image built-{stack}"],
            DataKind.Repository => [$"{node} {stack}_two (1) repository team/{stack}"],
            _ => throw new ArgumentOutOfRangeException(nameof(kind)),
        };

    private Task AssertCellsAsync(Row row)
    {
        var traces =
            from cell in Enum.GetValues<DataKind>().Zip(row.Cells)
            from stack in Stacks
            from trace in TracesOf(cell.First, stack, cell.Second == 'm' ? "w1" : "m1")
            select trace;
        return _lab.ExpectAsync(
            $": {row.Command}; cd {_lab.Lab.Paths("m1").Data}; find volumes machine -type f; "
                + "swarm node data --format '{{.Node}} {{.NeededBy}} {{.Kind}} {{.Name}}'",
            [.. traces]
        );
    }

    private async Task DeployAsync()
    {
        await _lab.UpAsync(managers: 1, workers: 1);
        var registry = await _lab.OpenRegistryAsync();
        await File.WriteAllTextAsync($"{_lab.Folder}/compose.yaml", Compose);
        await _lab.RunAsync(
            $"""
            echo 'REGISTRY={registry} V=$2 swarm stack deploy -d --prune --force --resolve-image never $1' >deploy; chmod +x deploy
            for v in runs stopped updated second third; do
                mkdir $v; head -c 100000 /dev/urandom >$v/large
                printf "FROM busybox\nENV BUILT=$v" | swarm build -q -t built-$v -
                printf "FROM busybox\nENV PUSHED=$v" | swarm build -q -t {registry}/team/$v -; swarm push {registry}/team/$v
            done
            for s in runs stopped updated; do ./deploy $s $s; done
            """
        );
        await _lab.ExpectAsync(
            "swarm node data",
            [.. Stacks.SelectMany(stack => new[] { $"{stack}_one_", $"/srv/{stack}", $"shared-{stack}" })]
        );
        await _lab.RunAsync("./deploy updated second");
    }

    private sealed record Row(string Command, string Cells, string Script, string Says = "");
}
