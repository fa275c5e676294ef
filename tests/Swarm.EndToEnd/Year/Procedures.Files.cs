namespace Swarm.EndToEnd.Year;

/// <summary>The procedures of managers.md for files that were damaged or copied.</summary>
internal sealed partial class Procedures
{
    private async Task RepairFilesAsync()
    {
        var node = dice.Pick(Nodes);
        UseManagerOtherThan(node);
        await AlterFilesAsync(node, ": >swarm/node.json; rm swarm/managers; sync -f .");
        await admin.TypeAsync($"on {node} peer add {admin.Lab.AddressOf(admin.Lab.Manager)}:2377");

        // The damaged record is kept, and reported until it is deleted.
        await admin.HandleMachinesAsync($"within {node} 'rm -f swarm/node.json.*; sync -f .'");
    }

    private async Task CopyLogAsync()
    {
        var node = dice.Pick(admin.Managers);
        UseManagerOtherThan(node);
        await ReplaceLogByCopyAsync(node);
        await admin.Lab.ExpectAsync($"swarm node ls --filter name={node}", "Unreachable");
        await RemoveAsync(node);
        await admin.TypeAsync($"on {node} leave --force", done: "not part");
        await JoinAsync(node);
    }

    private async Task CopyOnlyManagerAsync()
    {
        string[] others = [.. admin.Managers.Except([admin.Lab.Manager])];
        await DemoteAsync(others);
        await ReplaceLogByCopyAsync(admin.Lab.Manager);
        await admin.TypeAsync("swarm recover");
        await admin.TypeAsync($"swarm node promote {string.Join(' ', others)}");
    }

    /// <summary>The guide forbids this return to an earlier state of a disk, because it loses the writes that two managers had.</summary>
    private async Task DivergeAsync()
    {
        var managers = dice.Shuffled(admin.Managers).ToList();
        var (ahead, absent, restored) = (managers[0], managers[1], managers[2]);

        // Only entries prove a contradiction, so the leader must not replace them by a snapshot.
        await admin.HandleMachinesAsync("swarm swarm update --snapshot-interval 5000");
        await AlterFilesAsync(restored, "cp -a swarm/raft copy; sync -f .");
        var kept = shop.Writes.Keys.ToList();
        await admin.Lab.WriteThroughAsync(absent);
        await admin.SwitchOffAsync(KillDaemon, absent);
        await admin.Lab.WriteThroughAsync(ahead, entries: 30);
        var term = await admin.Lab.TermOfAsync(ahead);
        await admin.SwitchOffAsync(KillDaemon, ahead, restored);
        await admin.HandleMachinesAsync(
            $"within {restored} 'find swarm/raft -type f -delete; cp -a copy/. swarm/raft; rm -r copy; sync -f .'"
        );
        shop.Writes.Keys.Except(kept).ToList().ForEach(name => shop.Writes.Remove(name, out _));
        await admin.SwitchOnAsync(absent, restored);
        await admin.Lab.PassTermAsync(absent, term + 1);
        await admin.SwitchOnAsync(ahead);

        admin.Lab.Manager = absent;
        await admin.Lab.ExpectAsync("swarm doctor | tr -s ' '", $"{ahead} state failure");
        await DemoteAsync(ahead);
        await admin.TypeAsync($"swarm node promote {ahead}; swarm swarm update --snapshot-interval 10000");
        await ExcuseLoneNodeAsync();
    }

    /// <summary>The clone of a manager must never be started, so the original is a worker meanwhile.</summary>
    private async Task CloneAsync()
    {
        var clone = dice.Pick(Nodes);
        await RetireAsync(clone);
        var original = dice.Pick([.. Nodes.Except([clone, admin.Lab.Manager])]);
        await DemoteAsync(original);
        await admin.HandleMachinesAsync(
            $"lab {KillDaemon} {original}; within {original} 'tar -c swarm' >clone.tar; lab restart {original}"
        );
        await admin.Lab.ExpectAsync($"on {original} info", "Swarm: active");
        await admin.HandleMachinesAsync($"lab {KillDaemon} {clone}; within {clone} 'tar -x; sync -f .' <clone.tar; lab restart {clone}");
        await admin.Lab.ExpectAsync("swarm doctor", $"identity of node {original}");
        await admin.TypeAsync($"on {clone} leave --force", done: "not part");
        await JoinAsync(clone);
        await admin.TypeAsync($"swarm node promote {string.Join(' ', admin.Managers)}");
    }

    private async Task DemoteAsync(params string[] nodes)
    {
        await admin.TypeAsync($"swarm node demote {string.Join(' ', nodes)}");
        foreach (var node in nodes)
        {
            await admin.Lab.ExpectAsync($"on {node} config ls", "Worker nodes");
            await admin.Lab.ExpectAsync(ReadCertificate(node, "-subject"), "swarm-worker");
        }
    }

    private Task ReplaceLogByCopyAsync(string node) => AlterFilesAsync(node, "cp -a swarm/raft copy; rm -r swarm/raft; mv copy swarm/raft");

    private Task AlterFilesAsync(string node, string script) =>
        admin.HandleMachinesAsync($"lab {KillDaemon} {node}; within {node} '{script}'; lab restart {node}");
}
