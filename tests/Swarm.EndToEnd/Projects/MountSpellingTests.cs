using System.Text.RegularExpressions;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Engine.Configuration;

namespace Swarm.EndToEnd.Projects;

/// <summary>
/// Crosses each spelling of a writable mount with each way to create a service, and with each event that gives the service another task.
/// In each cell the first task's file is there, or the task waits, or the mount was declared disposable.
/// </summary>
[Collection(nameof(Alone))]
public sealed partial class MountSpellingTests : ProjectLab
{
    private readonly List<string> _faults = [];
    private Dictionary<string, string> _files = [];

    internal override BindFolder[] Folders =>
        [new(Directory.CreateDirectory($"{Folder}/server").FullName, "/mnt/server", IsReadOnly: false)];

    [Fact]
    [Trait(Needs.Name, Needs.Night)]
    public async Task Written_file_stays_with_its_service_however_its_mount_is_spelt()
    {
        await PrepareAsync();
        await OkAsync("node", "update", "--availability", "pause", "m1");
        await CreateAsync();
        var first = await SettleAsync("create", []);
        _files = first.ToDictionary(pair => pair.Key.Service, pair => pair.Value.ID);
        await OkAsync("node", "update", "--availability", "active", "m1");
        await ExpectNoAsync("no task has written", "volume", "ls", "--cluster");
        await CheckUpgradeAsync();

        await UpdateAsync();
        await SettleAsync("update", first);

        await Lab.PartitionAsync(["w1"], default);
        await SettleAsync("partition", [], without: "w1");
        await Lab.HealAsync(default);
        await SettleAsync("heal", []);

        await Lab.KillAsync(["w1"], daemonOnly: false, default);
        await SettleAsync("crash", [], without: "w1");
        await Lab.RestartAsync(["w1"], default);
        await SettleAsync("restart", []);

        await OkAsync("node", "update", "--availability", "drain", "w1");
        await SettleAsync("drain", [], without: "w1");
        await OkAsync("node", "update", "--availability", "active", "w1");
        var last = await SettleAsync("return", []);

        await RemoveAsync();
        await CreateAsync();
        await SettleAsync("rm", last);

        await RestoreAsync();
        await SettleAsync("restore", []);

        Assert.True(_faults.Count == 0, string.Join('\n', _faults));
    }

    /// <summary>The check names exactly the services that release 1.4 would have let fail over.</summary>
    private Task<string> CheckUpgradeAsync()
    {
        string[] changed = ["node", "anonymous", "image", "log", "bound", "external", "server", "export"];
        var expected = Cells.Where(cell => changed.Contains(cell.Spelling.Key)).Select(cell => cell.Service).ToHashSet();
        return UntilAsync(
            "lists the services that wait now",
            list => expected.SetEquals(Regex.Matches(list, @"(?m)^(\S+) .*waits for its node").Select(match => match.Groups[1].Value)),
            "service",
            "upgrade-check",
            "--format",
            "{{.Service}} {{.Change}}"
        );
    }

    private async Task UpdateAsync()
    {
        using var client = Lab.Connect("m1");
        foreach (var cell in Cells)
        {
            var service = await client.ServiceAsync(cell.Service, default);
            var spec = service.Spec! with { TaskTemplate = service.Spec.TaskTemplate! with { ForceUpdate = 1 } };
            await client.UpdateServiceAsync(service.ID, service.Version!.Index, spec, default);
        }
    }

    private async Task RemoveAsync()
    {
        await OkAsync(["service", "rm", .. Cells.Where(cell => !cell.IsInStack).Select(cell => cell.Service)]);
        await OkAsync("stack", "rm", "--detach=false", "stack");
        await OkAsync("stack", "rm", "--detach=false", "dockerstack");
    }

    /// <summary>The file server is lost too.</summary>
    private async Task RestoreAsync()
    {
        Write("passphrase", "correct horse battery staple");
        string[] set = ["--passphrase-file", $"{Folder}/passphrase", $"{Folder}/backups/"];
        await OkAsync(["backup", "--all", .. set]);
        await ReplaceLabAsync();
        Array.ForEach(Directory.GetDirectories($"{Folder}/server"), path => Directory.Delete(path, recursive: true));
        var caches = Cells.Where(cell => cell.Spelling.Key == "cache").Select(cell => cell.Source).ToList();
        foreach (var node in new[] { "m1", "w1" })
        {
            await OkAsync(["-H", Lab.Paths(node).DockerHost, "run", "--rm", "-v", "/srv:/srv", "busybox", "mkdir", .. caches]);
            await CreateExternalVolumesAsync(node);
        }

        await OkAsync(["restore", "--all", .. set]);
    }

    /// <summary>Waits until each service runs or, if a node is away, waits for its data. Notes the cells that break the rule.</summary>
    /// <param name="replaced">The tasks that must be gone.</param>
    private async Task<Dictionary<Cell, TaskInspect>> SettleAsync(
        string step,
        Dictionary<Cell, TaskInspect> replaced,
        string? without = null
    )
    {
        using var client = Lab.Connect("m1");
        var nodes = (await client.NodesAsync(default)).ToDictionary(node => node.ID, node => node.Description!.Hostname!);
        var ids = (await client.ServicesAsync(default)).ToDictionary(service => service.Spec!.Name!, service => service.ID);
        Dictionary<Cell, TaskInspect> settled = [];
        var seen = "";
        await Waiting.UntilAsync(
            $"all services have settled after {step}",
            async () =>
            {
                var tasks = (await client.TasksAsync(default))
                    .Where(task => task.DesiredState is "running" or "ready")
                    .ToLookup(task => task.ServiceID);
                settled = [];
                foreach (var cell in Cells)
                {
                    var own = tasks[ids.GetValueOrDefault(cell.Service)].ToList();
                    if (own.Find(task => Waits(task) || (own.Count == 1 && Runs(cell, task))) is { } task && await HasStartedAsync(task))
                    {
                        settled[cell] = task;
                    }
                }

                var unsettled = Cells
                    .Except(settled.Keys)
                    .SelectMany(cell => tasks[ids.GetValueOrDefault(cell.Service)].DefaultIfEmpty(), Describe);
                seen = string.Join('\n', unsettled);
                return settled.Count == Cells.Length ? settled : null;
            },
            () => $"{seen}\n{string.Join('\n', _faults)}",
            120
        );
        foreach (var (cell, task) in settled.Where(_ => _files.Count > 0))
        {
            if (await FaultOfAsync(cell, task) is { } fault)
            {
                _faults.Add($"{step}: {cell.Service} {fault}");
                _files[cell.Service] = Waits(task) ? _files[cell.Service] : task.ID;
            }
        }

        return settled;

        bool Waits(TaskInspect task) =>
            task.Status is { State: "pending", Err: { } reason }
            && without is not null
            && reason.Contains($"node {without}", StringComparison.Ordinal);

        string Describe(Cell cell, TaskInspect? task) =>
            $"{cell.Service}: {nodes.GetValueOrDefault(task?.NodeID ?? "")} {task?.Status?.State} {task?.Status?.Err}";

        bool Runs(Cell cell, TaskInspect task) =>
            task.Status?.State == "running" && nodes[task.NodeID!] != without && task.ID != replaced.GetValueOrDefault(cell)?.ID;

        async Task<bool> HasStartedAsync(TaskInspect task) => Waits(task) || await HasFileAsync(nodes[task.NodeID!], task, task.ID);

        async Task<string?> FaultOfAsync(Cell cell, TaskInspect task)
        {
            if (cell.Spelling.Key == "cache")
            {
                return Waits(task) ? "waits for disposable data" : null;
            }

            if (step == "partition" && !Waits(task))
            {
                return "has a second writer";
            }

            return Waits(task) || await HasFileAsync(nodes[task.NodeID!], task, _files[cell.Service]) ? null : "has lost its file";
        }
    }

    private async Task<bool> HasFileAsync(string node, TaskInspect task, string file)
    {
        using var client = Lab.Connect(node);
        var container = task.Status!.ContainerStatus!.ContainerID!;
        try
        {
            await client.BytesAsync(HttpMethod.Head, $"/containers/{container}/archive?path=/image/{file}", default);
            return (await client.ContainerAsync(container, default)).State.Running;
        }
        catch (EngineClientException e) when (e.Status == System.Net.HttpStatusCode.NotFound)
        {
            return false;
        }
    }
}
