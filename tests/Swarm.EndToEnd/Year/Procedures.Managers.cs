using System.Globalization;
using System.Text.RegularExpressions;

namespace Swarm.EndToEnd.Year;

/// <summary>The procedures of managers.md for machines that come and go.</summary>
internal sealed partial class Procedures
{
    private Procedure Replacement(string node) => new($"replace {node}", 4, () => ReplaceAsync(node));

    private async Task ReplaceAsync(string node)
    {
        await RetireAsync(node);
        await JoinAsync(node);
    }

    /// <summary>Leaves an empty machine in the node's place.</summary>
    private async Task RetireAsync(string node)
    {
        UseManagerOtherThan(node);
        await admin.TypeAsync($"swarm node update --availability drain --wait {node}");
        await RemoveAsync(node);
        await admin.HandleMachinesAsync($"lab wipe {node}; lab restart {node}");
    }

    private async Task RemoveAsync(string node)
    {
        await admin.TypeAsync($"swarm node demote {node}");
        await admin.TypeAsync($"swarm node rm --force {node}", done: "not found");
    }

    private async Task LoseDiskAsync()
    {
        var node = dice.Pick([.. admin.Managers.Except([await DatabaseNodeAsync()])]);
        UseManagerOtherThan(node);
        await admin.HandleMachinesAsync($"lab wipe {node}; lab restart {node}");
        await admin.Lab.ExpectAsync($"swarm node ls --filter name={node}", "Down");
        await RemoveAsync(node);
        await JoinAsync(node);
    }

    private async Task JoinAsync(string node)
    {
        var role = admin.Managers.Contains(node) ? "manager" : "worker";
        var address = admin.Lab.AddressOf(admin.Lab.Manager);
        await admin.TypeAsync($"token=$(swarm join-token -q {role}); on {node} join --token $token {address}:2377", done: "already part");

        // An interrupted attempt can leave a second node.
        var ids = string.Join(' ', Nodes.Select(name => $"$(on {name} info --format '{{{{.Swarm.NodeID}}}}')"));
        await admin.HandleMachinesAsync($"printf '%s\\n' {ids} >ids");
        await admin.TypeAsync("all=$(swarm node ls -q); echo \"$all\" | grep -vxFf ids | xargs -r swarm node rm");
    }

    private async Task RecoverAsync()
    {
        var lost = string.Join(' ', admin.Managers.Except([admin.Lab.Manager]));

        // With two managers, a third node could take the last replica along.
        var serving = await admin.Lab.RunAsync("swarm service ps --filter desired-state=running --format '{{.Node}}' shop_web");
        var last = serving.Split('\n').Except(lost.Split()).Max();
        admin.Targets = [.. Nodes.Except(lost.Split()).Where(node => node != last)];
        await admin.SwitchOffAsync("powercut", lost.Split());
        var before = shop.Writes.ToArray();
        var report = await admin.TypeAsync("swarm recover");
        var known = DateTimeOffset.Parse(LastChange().Match(report).Groups[1].Value, CultureInfo.InvariantCulture) - admin.Calendar;
        foreach (var (name, _) in before.Where(write => write.Value >= known))
        {
            shop.Writes.Remove(name, out _);
        }

        await admin.SwitchOnAsync(lost.Split());
        await admin.Lab.ExpectAsync("echo $(swarm node ls | grep -c Ready) ready", $"{Nodes.Count} ready");
        await admin.TypeAsync($"swarm node promote {lost}");
        await admin.Lab.ExpectAsync("echo $(swarm node ls | grep -c Reachable) follow", $"{admin.Managers.Count - 1} follow");
        await admin.HandleMachinesAsync($"for node in {lost}; do within $node 'rm -rf swarm/displaced; sync -f .'; done");

        // Without a quorum, nothing replaced the worker, Redis or the database.
        await shop.ResumeOrdersAsync();
        await ExcuseLoneNodeAsync();
    }

    /// <summary>While two managers are off, a cluster without workers has only one sound node.</summary>
    private Task ExcuseLoneNodeAsync() => admin.Workers.Count == 0 ? shop.ReopenAsync() : Task.CompletedTask;

    private void UseManagerOtherThan(string node) => admin.Lab.Manager = dice.Pick([.. admin.Managers.Except([node])]);

    [GeneratedRegex(@"last change is from (\S+ \S+)")]
    private static partial Regex LastChange();
}
