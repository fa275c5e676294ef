namespace Swarm.EndToEnd.Inventory;

/// <summary>Each file whose damage keeps a node out of its cluster has a way back (docs/reference/managers.md).</summary>
public sealed class DamagedMemberTests
{
    private const string Junk = "echo junk | tee";
    private const string State = "info --format '{{.Swarm.LocalNodeState}}:{{.Swarm.Error}}.'";

    [Fact]
    public async Task Worker_keeps_its_task_and_returns_with_a_sound_copy_or_a_new_join()
    {
        await using var lab = new ScriptedLab();
        await lab.UpAsync(managers: 1, workers: 1);
        await lab.RunAsync(
            """
            swarm service create --name db --no-resolve-image --stop-signal KILL --constraint node.role==worker --mount src=db,dst=/v \
                --update-monitor 1ms busybox sh -c 'date +%N >>/v/starts; exec sleep 9000'
            """
        );
        var container = await lab.RunAsync("on w1 ps -q");
        foreach (var damage in new[] { Junk, "rm" })
        {
            await DamageAsync(lab, "w1", "node.json", damage);
            await lab.ExpectAsync($"on w1 {State}", "active:.");
        }

        string[] shared = ["managers", "certificates/swarm-root-ca.crt"];
        foreach (
            var file in Directory
                .GetFiles(PathOf(lab, "w1", "certificates"))
                .Select(path => $"certificates/{Path.GetFileName(path)}")
                .Union(shared)
        )
        {
            await DamageAsync(lab, "w1", file, Junk);
            await lab.ExpectAsync($"on w1 {State}", "error:", Path.GetFileName(file), "Put back");
            var copy = shared.Contains(file) ? PathOf(lab, "m1", file) : "sound";
            await lab.RunAsync($"lab kill --daemon-only w1; cp {copy} {PathOf(lab, "w1", file)}; lab restart w1");
            await lab.ExpectAsync($"on w1 {State}", "active:.");
        }

        await DamageAsync(lab, "w1", "managers", "rm");
        await lab.ExpectAsync($"on w1 peer add {lab.Lab.Address("m1")}:2377; on w1 {State}", "active:.");
        Assert.Equal(container, await lab.RunAsync("on w1 ps -q"));

        await DamageAsync(lab, "w1", "certificates/swarm-node.key", Junk);
        await lab.RunAsync("on w1 leave --force");
        await JoinAgainAsync(lab, "w1", "worker");
        await lab.ExpectAsync("swarm exec db sh -c 'echo starts: $(wc -l </v/starts)'", "starts: 2");
    }

    [Fact]
    public async Task Manager_with_a_damaged_log_joins_again()
    {
        await using var lab = new ScriptedLab();
        await lab.UpAsync(managers: 3, workers: 0);
        foreach (var file in new[] { "log-identity", "raft/vote", "raft/mark", "raft/members", "raft/log/*" })
        {
            await DamageAsync(lab, "m3", file, Junk);
            await lab.ExpectAsync($": {file}; on m3 {State}", "error:", "join again");
            Assert.Contains("--force", (await lab.TryAsync("on m3 leave")).Output);
            await lab.RunAsync("on m3 leave --force");
            await lab.ExpectAsync("swarm node demote m3", "m3");
            await JoinAgainAsync(lab, "m3", "manager");
            await lab.ExpectAsync("on m3 node ls --format '{{.Hostname}} {{.ManagerStatus}}'", "m3 Reachable");
        }
    }

    [Fact]
    public async Task Only_manager_keeps_its_state()
    {
        await using var lab = new ScriptedLab();
        await lab.UpAsync(managers: 1, workers: 0);
        await lab.RunAsync("echo x | swarm secret create kept -");
        await DamageAsync(lab, "m1", "node.json", "rm");
        await lab.ExpectAsync("swarm secret ls", "kept");

        await DamageAsync(lab, "m1", "log-identity", Junk);
        await lab.ExpectAsync($"swarm {State}", "log-identity is damaged", "swarm recover");
        await lab.RunAsync("swarm recover");
        await lab.ExpectAsync("swarm secret ls", "kept");

        var log = PathOf(lab, "m1", "raft");
        await lab.RunAsync($"lab kill m1; cp -a {log} copy; {Junk} {log}/log/*; lab restart m1");
        Assert.Contains("could not recover", (await lab.TryAsync("swarm recover")).Output);
        await lab.RunAsync($"lab kill m1; rm -r {log}; cp -a copy {log}; lab restart m1");
        await lab.ExpectAsync($"swarm {State}", "it is a copy");
        await lab.RunAsync("swarm recover");
        await lab.ExpectAsync("swarm secret ls", "kept");
    }

    [Fact]
    public async Task Recovery_without_a_log_is_refused_and_not_repeated_unasked()
    {
        await using var lab = new ScriptedLab();
        await lab.UpAsync(managers: 1, workers: 0);
        await lab.RunAsync("echo x | swarm secret create kept -; lab kill --daemon-only m1");
        await lab.RunAsync("within m1 'mv swarm/raft own; mkdir swarm/raft'; lab restart m1");
        Assert.Contains("no Raft log", (await lab.TryAsync("swarm recover")).Output);

        await lab.RunAsync("lab kill --daemon-only m1; within m1 'rm -r swarm/raft; mv own swarm/raft'; lab restart m1");
        await lab.ExpectAsync("swarm secret ls", "kept");
        Assert.DoesNotContain("Recovered swarm", await lab.RunAsync("lab logs m1"));
    }

    [Fact]
    public async Task Unlock_names_a_damaged_file_and_works_after_its_repair()
    {
        await using var lab = new ScriptedLab();
        await lab.UpAsync(managers: 1, workers: 0);
        await lab.RunAsync("swarm update --autolock=true; swarm unlock-key -q >key");
        await lab.ExpectAsync($"lab restart m1; swarm {State}", "locked:");
        await DamageAsync(lab, "m1", "managers", Junk);
        Assert.Contains("managers is damaged", (await lab.TryAsync("swarm unlock <key")).Output);

        await lab.RunAsync($"cp sound {PathOf(lab, "m1", "managers")}; lab restart m1; swarm unlock <key");
        await lab.ExpectAsync("swarm node ls", "Leader");
    }

    private static string PathOf(ScriptedLab lab, string node, string file) => $"{lab.Lab.Paths(node).Data}/swarm/{file}";

    /// <summary>Keeps the former content in the file "sound".</summary>
    private static Task<string> DamageAsync(ScriptedLab lab, string node, string file, string command) =>
        lab.RunAsync(
            $"lab kill --daemon-only {node}; cat {PathOf(lab, node, file)} >sound; {command} {PathOf(lab, node, file)}; lab restart {node}"
        );

    private static async Task JoinAgainAsync(ScriptedLab lab, string node, string role)
    {
        await lab.ExpectAsync($"swarm node rm --force {node} >/dev/null; echo gone.", "gone.");
        await lab.RunAsync($"on {node} join --token $(swarm join-token -q {role}) {lab.Lab.Address("m1")}:2377");
    }
}
