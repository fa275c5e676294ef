using System.Diagnostics;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.Benchmarks.Waits;

/// <summary>
/// Measures what a person waits for in a lab of five nodes: the <see cref="Commands"/>, a drain, a failover, and the views of the page.
/// Swarm is measured through its own client and through docker's.
/// </summary>
internal sealed class WaitsBenchmark(Contender contender, string client, LabApi lab, string size, Results results)
{
    private const string Checked = "checked";
    private const int CheckedReplicas = 3;
    private const ulong OtherReplicas = 10;

    /// <summary>The services that are started together, so that each wait stays within its limit.</summary>
    private const int Batch = 20;

    private readonly string _folder = Bench.Folder(lab);

    private bool IsOurClient => client == contender.Binary;

    private string Subject => contender.IsSwarm && !IsOurClient ? $"{contender.Name} with docker's client" : contender.Name;

    /// <param name="others">The number of further services, which only run.</param>
    public static async Task MeasureAsync(Contender contender, int others, Results results)
    {
        var size = others > 0 ? $", beside {others} services with {others * (int)OtherReplicas:N0} tasks" : "";
        foreach (var client in new[] { contender.Client, "docker" }.Distinct())
        {
            await contender.InLabAsync("bench-waits", 3, 2, lab =>
                new WaitsBenchmark(contender, client, lab, size, results).RunAsync(others)
            );
        }
    }

    private async Task RunAsync(int others)
    {
        using var manager = lab.Connect("m1");
        var firstTerm = contender.IsSwarm ? await Bench.TermAsync(lab) : 0;
        foreach (var batch in Enumerable.Range(0, others).Select(OtherService).Chunk(Batch))
        {
            await Task.WhenAll(batch.Select(spec => manager.CreateServiceAsync(spec, default)));
            await Bench.UntilAsync(Stopwatch.StartNew(), "the other services run", async token =>
                (await manager.ServicesAsync(token)).All(service => service.ServiceStatus?.RunningTasks >= OtherReplicas)
            );
        }

        await File.WriteAllTextAsync(Path.Combine(_folder, "compose.yaml"), Commands.Project);
        foreach (var command in Commands.OfServices.Concat(Commands.OfStacks).Where(command => IsOurClient || !command.IsOurs))
        {
            await ShellAsync(command.Before);
            Add(command.Name, await ShellAsync(command.Script));
        }

        if (IsOurClient)
        {
            await MeasureViewsAsync();
        }

        await MeasureLossAsync(manager, "a drain, until the checked service runs elsewhere", async node =>
            await ShellAsync($"$0 node update --availability drain {node}")
        );
        if (contender.IsSwarm)
        {
            results.Add($"elections before the failover{size}", [await Bench.TermAsync(lab) - firstTerm], "", Subject);
        }

        await MeasureLossAsync(manager, "a failover of the checked service", node => lab.KillAsync([node], daemonOnly: false, default));
        if (IsOurClient)
        {
            Add("`lab stop`", await ShellAsync($"$0 lab stop {lab.Record.Name}"));
        }
    }

    /// <summary>
    /// Its tasks use the host's network. The nodes of a lab share one kernel, which needs over a minute to remove the networks of 600
    /// containers, and starts no container on any node meanwhile.
    /// </summary>
    private static ServiceSpec OtherService(int number)
    {
        var spec = Bench.Sleepers($"other{number}", OtherReplicas);
        return spec with { TaskTemplate = spec.TaskTemplate! with { Networks = [new NetworkAttachmentConfig { Target = "host" }] } };
    }

    /// <summary>The manager that is asked, and the leader, stay.</summary>
    private async Task MeasureLossAsync(EngineClient manager, string what, Func<string, Task> lose)
    {
        var tasks = await manager.TasksAsync(default, new("service", Checked), new("desired-state", "running"));
        var victim = (await manager.NodesAsync(default))
            .Where(node => node.ManagerStatus?.Leader != true)
            .First(node => node.Description!.Hostname != "m1" && tasks.Any(task => task.NodeID == node.ID));

        var watch = Stopwatch.StartNew();
        await lose(victim.Description!.Hostname!);
        Add(what, await Bench.UntilAsync(watch, what, token => Bench.RunsAsync(manager, Checked, CheckedReplicas, victim.ID, token)));
    }

    private async Task MeasureViewsAsync()
    {
        const string curl = "curl --silent --show-error --fail --insecure --cookie jar --cookie-jar jar";
        await ShellAsync(
            $$"""
            link=$($0 ui | sed -n 1p)
            {{curl}} --retry 5 --retry-connrefused -L -w '%{url_effective}' -o page -d "code=${link#*#}" "${link%#*}" >home
            """
        );
        foreach (var view in Commands.Views)
        {
            Add($"the page /{view}", await ShellAsync($"{curl} \"$(<home){view}\""));
        }
    }

    private Task<double> ShellAsync(string script)
    {
        // Docker needs IPVS for the ports of services, which this kernel may lack.
        var publish = contender.IsSwarm ? "set -- --publish=8080:80" : "";
        return Bench.ShellAsync(
            lab,
            client,
            _folder,
            $"{Commands.Prelude}\n{publish}\nexec 3>&2 >log 2>&1 </dev/null; trap 'tail log >&3' ERR\n{script}"
        );
    }

    private void Add(string what, double seconds) => results.Add(what + size, [seconds], "s", Subject);
}
