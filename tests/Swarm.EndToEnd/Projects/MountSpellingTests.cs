using System.Text.Json;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Engine.Configuration;

namespace Swarm.EndToEnd;

/// <summary>
/// Crosses each spelling of a writable mount with each way to create a service, and with each event that gives the service another task.
/// In each cell the first task's file is there, or the task waits, or the mount was declared disposable.
/// </summary>
public sealed class MountSpellingTests : ProjectLab
{
    /// <summary>Each task leaves a file with its id.</summary>
    private const string Script = "touch /image/$TASK && exec httpd -f -h /etc";

    private static readonly string[] Ways = ["create", "docker", "api", "stack", "dockerstack"];

    /// <summary>NAME stands for the service. A volume that is created beforehand has its device in <see cref="Spelling.Earlier"/>.</summary>
    private static readonly Spelling[] Spellings =
    [
        new("named", "volume", "NAME"),
        new("shared", "volume", "NAME") { Label = "swarm.volume=shared" },
        new("slot", "volume", "NAME-{{.Task.Slot}}"),
        new("node", "volume", "NAME-{{.Node.Hostname}}"),
        new("anonymous", "volume", ""),
        new("image", "", ""),
        new("path", "bind", "/srv/NAME"),
        new("log", "bind", "/var/log/NAME"),
        new("bound", "volume", "NAME") { Device = "/srv/NAME" },
        new("external", "volume", "NAME") { Earlier = "/srv/NAME" },
        new("server", "bind", "/mnt/server/NAME"),
        new("export", "volume", "NAME") { Device = "/mnt/server/NAME" },
        new("cache", "bind", "/srv/NAME") { Label = "swarm.volume.disposable=/image" },
    ];

    private static readonly Cell[] Cells =
    [
        .. Ways.SelectMany(way => Spellings.Select(spelling => new Cell(way, spelling))),
        new("stack", new("project", "bind", "./NAME")),
    ];

    private readonly List<string> _faults = [];
    private Dictionary<string, string> _files = [];

    internal override BindFolder[] Folders =>
        [new(Directory.CreateDirectory($"{Folder}/server").FullName, "/mnt/server", IsReadOnly: false)];

    [Fact]
    public async Task Written_file_stays_with_its_service_however_its_mount_is_spelt()
    {
        await PrepareAsync();
        await OkAsync("node", "update", "--availability", "pause", "m1");
        await CreateAsync();
        var first = await SettleAsync("create", []);
        _files = first.ToDictionary(pair => pair.Key.Service, pair => pair.Value.ID);
        await OkAsync("node", "update", "--availability", "active", "m1");
        await ExpectNoAsync("no task has written", "volume", "ls", "--cluster");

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

        Assert.True(_faults.Count == 0, string.Join('\n', _faults));
    }

    private static object MountOf(Cell cell) =>
        new
        {
            Type = cell.Spelling.Type,
            Source = cell.Source,
            Target = "/image",
            VolumeOptions = cell.Options is { } options ? new { DriverConfig = new { Name = "local", Options = options } } : null,
        };

    private static string[] FlagsOf(Cell cell)
    {
        var options = string.Concat(cell.Options?.Select(option => $",volume-opt={option.Key}={option.Value}") ?? []);
        var source = cell.Source.Length > 0 ? $",src={cell.Source}" : "";
        string[] mount = cell.Spelling.Type.Length > 0 ? ["--mount", $"type={cell.Spelling.Type}{source},dst=/image{options}"] : [];
        string[] label = cell.Spelling.Label is { } text ? ["--label", text] : [];
        return
        [
            .. "service create --detach --no-resolve-image --stop-signal SIGKILL --restart-delay 100ms --env TASK={{.Task.ID}}".Split(' '),
            .. mount,
            .. label,
            "--name",
            cell.Service,
            "store",
            "sh",
            "-c",
            Script,
        ];
    }

    /// <summary>JSON is YAML.</summary>
    private static string ComposeOf(string way)
    {
        var cells = Array.FindAll(Cells, cell => cell.Way == way);
        var services = cells.ToDictionary(
            cell => cell.Spelling.Key,
            cell => new
            {
                image = "store",
                command = new[] { "sh", "-c", Script.Replace("$", "$$", StringComparison.Ordinal) },
                environment = new { TASK = "{{.Task.ID}}" },
                stop_signal = "SIGKILL",
                volumes = cell.Spelling switch
                {
                    { Type: "" } => [],
                    { Source: "" } => ["/image"],
                    { Type: "bind" } => [$"{cell.Source}:/image"],
                    _ => new[] { $"{cell.Spelling.Key}:/image" },
                },
                deploy = new { labels = cell.Labels, restart_policy = new { delay = "100ms" } },
            }
        );
        var volumes = cells
            .Where(cell => cell.Spelling is { Type: "volume", Source.Length: > 0 })
            .ToDictionary(
                cell => cell.Spelling.Key,
                object (cell) =>
                    cell.Spelling.Earlier is null
                        ? new { name = cell.Source, driver_opts = cell.Options ?? [] }
                        : new { name = cell.Source, external = true }
            );
        return JsonSerializer.Serialize(
            new
            {
                version = "3.8",
                services,
                volumes,
            }
        );
    }

    private async Task PrepareAsync()
    {
        await BuildStoreAsync();
        var paths = Cells.SelectMany(cell => new[] { "/srv/", "/var/log/", "/mnt/server/" }, (cell, parent) => parent + cell.Service);
        foreach (var node in new[] { "m1", "w1" })
        {
            string[] mounts = ["-v", "/srv:/srv", "-v", "/var/log:/var/log", "-v", "/mnt/server:/mnt/server"];
            await OkAsync(["-H", Lab.Paths(node).DockerHost, "run", "--rm", .. mounts, "busybox", "mkdir", "-p", .. paths]);
            foreach (var cell in Cells.Where(cell => cell.Spelling.Earlier is not null))
            {
                string[] options = ["-o", "type=none", "-o", "o=bind", "-o", $"device={cell.Named(cell.Spelling.Earlier!)}"];
                await OkAsync(["-H", Lab.Paths(node).DockerHost, "volume", "create", .. options, cell.Source]);
            }
        }
    }

    private async Task CreateAsync()
    {
        using var client = Lab.Connect("m1");
        foreach (var cell in Cells.Where(cell => !cell.IsInStack))
        {
            await (
                cell.Way switch
                {
                    "create" => OkAsync(FlagsOf(cell)),
                    "docker" => DockerAsync(FlagsOf(cell)),
                    _ => (Task)
                        client.BytesAsync(
                            HttpMethod.Post,
                            "/services/create",
                            default,
                            System.Net.Http.Json.JsonContent.Create(SpecOf(cell))
                        ),
                }
            );
        }

        Write("stack.yaml", ComposeOf("stack"));
        Write("dockerstack.yaml", ComposeOf("dockerstack"));
        await OkAsync("stack", "deploy", "--resolve-image", "never", "-c", $"{Folder}/stack.yaml", "stack");
        await DockerAsync("stack", "deploy", "--resolve-image", "never", "-c", $"{Folder}/dockerstack.yaml", "dockerstack");

        static object SpecOf(Cell cell) =>
            new
            {
                Name = cell.Service,
                Labels = cell.Labels.Select(label => label.Split('=')).ToDictionary(pair => pair[0], pair => pair[1]),
                TaskTemplate = new
                {
                    ContainerSpec = new
                    {
                        Image = "store",
                        Args = new[] { "sh", "-c", Script },
                        Env = new[] { "TASK={{.Task.ID}}" },
                        StopSignal = "SIGKILL",
                        Mounts = cell.Spelling.Type.Length > 0 ? new[] { MountOf(cell) } : [],
                    },
                    RestartPolicy = new { Condition = "any", Delay = 100_000_000 },
                },
            };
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

    private async Task DockerAsync(params string[] arguments)
    {
        var result = await Shell.RunAsync("docker", arguments, ("DOCKER_HOST", Lab.Paths("m1").DockerHost));
        Assert.True(result.ExitCode == 0, $"docker {string.Join(' ', arguments)}: {result}");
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

                seen = string.Join(
                    '\n',
                    Cells
                        .Except(settled.Keys)
                        .Select(cell =>
                            $"{cell.Service}: "
                            + string.Join(
                                "; ",
                                tasks[ids.GetValueOrDefault(cell.Service)]
                                    .Select(task =>
                                        $"{nodes.GetValueOrDefault(task.NodeID ?? "")} {task.Status?.State} {task.Status?.Message} {task.Status?.Err}"
                                    )
                            )
                        )
                );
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
            without is not null
            && task.Status is { State: "pending", Err: { } reason }
            && reason.Contains($"node {without}", StringComparison.Ordinal);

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

    private sealed record Spelling(string Key, string Type, string Source)
    {
        internal string? Device { get; init; }

        internal string? Earlier { get; init; }

        internal string? Label { get; init; }
    }

    private sealed record Cell(string Way, Spelling Spelling)
    {
        internal bool IsInStack => Way.EndsWith("stack", StringComparison.Ordinal);

        internal string Service => $"{Way}_{Spelling.Key}";

        internal string Source => Named(Spelling.Source);

        internal string[] Labels => Spelling.Label is { } label ? [label] : [];

        internal Dictionary<string, string>? Options =>
            Spelling.Device is { } device
                ? new()
                {
                    ["type"] = "none",
                    ["o"] = "bind",
                    ["device"] = Named(device),
                }
                : null;

        internal string Named(string text) => text.Replace("NAME", Service, StringComparison.Ordinal);
    }
}
