using System.Text.RegularExpressions;
using Swarm.Engine.Configuration;
using Swarm.Lab;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.EndToEnd.Projects;

/// <summary>A project for the stack "shop", and two nodes that see neither its files nor each other's.</summary>
public abstract class ProjectLab : IAsyncLifetime
{
    private const string Box = """
        x-box: &box {image: busybox, command: httpd -f -h /etc, stop_signal: SIGKILL}
        x-quick: &quick {update_config: {monitor: 1ms, parallelism: 0}, rollback_config: {monitor: 1ms, parallelism: 0}}
        services:

        """;

    private readonly LabHost _host = LabHost.Default(TimeProvider.System);
    private readonly string _root = Directory.CreateTempSubdirectory("swarm-project-").FullName;

    internal string Name => $"e2e-{GetType().Name[..^"Tests".Length].ToLowerInvariant()}";

    internal LabApi Lab { get; private set; } = null!;

    /// <summary>The name of the directory that the project is deployed from.</summary>
    internal string Checkout { get; set; } = "first";

    internal string Folder => $"{_root}/{Checkout}";

    internal virtual long? DiskBytes => null;

    /// <summary>The folders that all nodes share, as they would a file server's.</summary>
    internal virtual BindFolder[] Folders => [];

    public async ValueTask InitializeAsync()
    {
        var options = new LabOptions
        {
            Name = Name,
            Binary = LabFixture.Binary,
            Managers = 1,
            Workers = 1,
            Offline = true,
            SeparateDisks = true,
            DiskBytes = DiskBytes,
            Folders = Folders,
        };
        Lab = await LabApi.UpAsync(_host, options, _ => { }, default);
    }

    /// <summary>Replaces all nodes with new machines of the same names.</summary>
    internal async Task ReplaceLabAsync()
    {
        await LabApi.DownAsync(_host, Name, default);
        await InitializeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await LabApi.DownAsync(_host, Name, default);
        Directory.Delete(_root, recursive: true);
    }

    internal Task<string> NodeAsync(string service = "shop_db") =>
        OkAsync("service", "ps", "-f", "desired-state=running", "--format", "{{.Node}}", service);

    internal void Compose(string services) => Write("compose.yaml", Box + services);

    internal void Write(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName($"{Folder}/{name}")!);
        File.WriteAllText($"{Folder}/{name}", text);
    }

    /// <summary>The command returns at once, unless the flags have --detach=false.</summary>
    internal string[] Deploy(params string[] flags) =>
        ["stack", "deploy", "--detach", "-c", $"{Folder}/compose.yaml", "--resolve-image", "never", .. flags, "shop"];

    internal Task<string> DeployAsync(params string[] flags) => OkAsync(Deploy(flags));

    /// <summary>Deploys, and waits for the tasks. Returns the output and the warnings.</summary>
    internal async Task<string> ConvergeAsync(params string[] flags)
    {
        var result = await RunAsync(Deploy(["--detach=false", .. flags]));
        Assert.True(result.ExitCode == 0, $"{result}");
        return $"{result.Output}\n{result.Error}";
    }

    /// <summary>Returns the message of a deployment that must be refused.</summary>
    internal async Task<string> RefusedAsync(string reason, params string[] flags)
    {
        var result = await RunAsync(Deploy(flags));
        Assert.True(result is { ExitCode: 1, Output: "" } && result.Error.Contains(reason, StringComparison.Ordinal), $"{result}");
        return result.Error;
    }

    /// <summary>Writes the line that a message offers for a kind into the compose file.</summary>
    internal void Follow(string message, string kind)
    {
        var line = Regex.Match(message, $@"(\S+:/[^\s:]+)(:ro)?[:,]{kind}\b");
        Assert.True(line.Success, message);
        Edit($"{line.Groups[1]}{line.Groups[2]}'", $"{line}'");
    }

    internal void Edit(string old, string next)
    {
        var text = File.ReadAllText($"{Folder}/compose.yaml");
        Assert.Contains(old, text, StringComparison.Ordinal);
        Write("compose.yaml", text.Replace(old, next, StringComparison.Ordinal));
    }

    /// <summary>Builds the image "store", which has a volume at /image.</summary>
    internal Task BuildStoreAsync()
    {
        Write("image/Dockerfile", "FROM busybox\nVOLUME /image");
        return OkAsync("build", "-qt", "store", $"{Folder}/image");
    }

    /// <summary>Deploys to w1 without a constraint, because only that node can be lost.</summary>
    internal async Task<string> ConvergeOnWorkerAsync()
    {
        await OkAsync("node", "update", "--availability", "pause", "m1");
        var output = await ConvergeAsync();
        await OkAsync("node", "update", "--availability", "active", "m1");
        return output;
    }

    internal Task RunsOnAsync(string node, string service = "shop_db") =>
        ExpectAsync($"{node} Running", "service", "ps", "-f", "desired-state=running", "--format", "{{.Node}} {{.CurrentState}}", service);

    internal async Task PruneAsync()
    {
        await OkAsync("container", "prune", "--force");
        await OkAsync("volume", "prune", "--all", "--force");
        await OkAsync("-H", Lab.Paths("w1").DockerHost, "container", "prune", "--force");
        await OkAsync("-H", Lab.Paths("w1").DockerHost, "volume", "prune", "--all", "--force");
    }

    internal Task<string> InTaskAsync(string script, string service = "shop_db") => OkAsync("exec", service, "sh", "-c", script);

    /// <summary>Returns the paths of the files with such a name in the volumes and copies on the nodes' disks.</summary>
    internal async Task<string> FindOnDisksAsync(string name)
    {
        string[] nodes = ["m1", "w1"];
        var folders = nodes.Select(node => Lab.Paths(node).Data).SelectMany(data => new[] { $"{data}/project-files", $"{data}/volumes" });
        return (await Shell.RunAsync("find", [.. folders, "-xdev", "-name", name])).Output;
    }

    internal Task<string> ExpectAsync(string text, params string[] arguments) =>
        UntilAsync($"prints {text}", output => output.Contains(text, StringComparison.Ordinal), arguments);

    internal Task<string> ExpectNoAsync(string text, params string[] arguments) =>
        UntilAsync($"does not print {text}", output => !output.Contains(text, StringComparison.Ordinal), arguments);

    /// <summary>Repeats a command until its output meets a condition, and returns that.</summary>
    internal async Task<string> UntilAsync(string what, Func<string, bool> holds, params string[] arguments)
    {
        ShellResult? last = null;
        await Waiting.UntilAsync(
            $"{string.Join(' ', arguments)} {what}",
            async () =>
            {
                last = await RunAsync(arguments);
                return holds(last.Output) ? last : null;
            },
            () => $"{last}"
        );
        return last!.Output;
    }

    internal async Task<string> OkAsync(params string[] arguments)
    {
        var result = await RunAsync(arguments);
        Assert.True(result.ExitCode == 0, $"{string.Join(' ', arguments)}: {result}");
        return result.Output;
    }

    internal Task<ShellResult> RunAsync(params string[] arguments) =>
        Shell.RunAsync(LabFixture.Binary, arguments, ("DOCKER_HOST", Lab.Paths("m1").DockerHost));
}
