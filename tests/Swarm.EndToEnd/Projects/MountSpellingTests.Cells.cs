using System.Text.Json;

namespace Swarm.EndToEnd.Projects;

/// <summary>The spellings, and the ways to create a service with each.</summary>
public sealed partial class MountSpellingTests
{
    /// <summary>Each task leaves a file with its id.</summary>
    private const string Script = "touch /image/$TASK && exec httpd -f -h /etc";

    private static readonly string[] Ways = ["create", "docker", "api", "stack", "dockerstack"];

    /// <summary>NAME stands for the service. A volume that exists beforehand has its device in <see cref="Spelling.Earlier"/>.</summary>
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
            await CreateExternalVolumesAsync(node);
        }
    }

    private async Task CreateExternalVolumesAsync(string node)
    {
        foreach (var cell in Cells.Where(cell => cell.Spelling.Earlier is not null))
        {
            var device = cell.Named(cell.Spelling.Earlier!);
            string[] host = ["-H", Lab.Paths(node).DockerHost];
            await OkAsync([.. host, "run", "--rm", "-v", "/srv:/srv", "busybox", "mkdir", "-p", device]);
            await OkAsync([.. host, "volume", "create", "-o", "type=none", "-o", "o=bind", "-o", $"device={device}", cell.Source]);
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
        await OkAsync("stack", "deploy", "--detach", "--resolve-image", "never", "-c", $"{Folder}/stack.yaml", "stack");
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

    private async Task DockerAsync(params string[] arguments)
    {
        var result = await Shell.RunAsync("docker", arguments, ("DOCKER_HOST", Lab.Paths("m1").DockerHost));
        Assert.True(result.ExitCode == 0, $"docker {string.Join(' ', arguments)}: {result}");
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
