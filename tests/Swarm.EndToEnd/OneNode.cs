using Swarm.Images.Images;
using Swarm.Lab;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.EndToEnd;

/// <summary>A lab with a single node, for tests that kill its daemon, remove all its data or inspect its files.</summary>
internal sealed class OneNode : IAsyncDisposable
{
    private const string Node = "m1";
    private readonly LabHost _host;
    private readonly LabApi _lab;
    private readonly string _image = Path.GetTempFileName();

    private OneNode(LabHost host, LabApi lab) => (_host, _lab) = (host, lab);

    public LabPaths Paths => _lab.Paths(Node);

    /// <summary>PID of the daemon, or 0 if it is not running.</summary>
    public int DaemonPid =>
        _lab.Record.Node(Node).Daemon is { } daemon && _lab.Processes(Node).Any(p => p.Identity.Pid == daemon.Pid) ? daemon.Pid : 0;

    public static async Task<OneNode> UpAsync(string name, Action<string> log)
    {
        var host = LabHost.Default(TimeProvider.System);
        if (LabApi.Names(host).Contains(name))
        {
            await LabApi.DownAsync(host, name, CancellationToken.None);
        }

        var lab = await LabApi.UpAsync(
            host,
            new LabOptions
            {
                Name = name,
                Binary = LabFixture.Binary,
                Offline = true,
                Managers = 1,
                Workers = 0,
            },
            line => log(line),
            CancellationToken.None
        );
        var node = new OneNode(host, lab);
        await using var archive = File.Create(node._image);
        BusyboxImage.Write(archive, "/bin/busybox", "busybox:latest");
        return node;
    }

    public async ValueTask DisposeAsync()
    {
        File.Delete(_image);
        await LabApi.DownAsync(_host, _lab.Name, CancellationToken.None);
    }

    /// <summary>Kills the daemon with SIGKILL. Containers keep running.</summary>
    public Task KillDaemonAsync() => _lab.KillAsync([Node], daemonOnly: true, CancellationToken.None);

    public Task StartDaemonAsync() => _lab.RestartAsync([Node], CancellationToken.None);

    public Task LoadBusyboxAsync() => DockerAsync("load", "-i", _image);

    public Task<ShellResult> TryDockerAsync(params string[] arguments) =>
        Shell.RunAsync("docker", arguments, ("DOCKER_HOST", Paths.DockerHost), ("DOCKER_BUILDKIT", "0"));

    /// <summary>Runs docker and requires exit status 0.</summary>
    public async Task<string> DockerAsync(params string[] arguments)
    {
        var result = await TryDockerAsync(arguments);
        Assert.True(result.ExitCode == 0, $"docker {string.Join(' ', arguments)}: {result}\n{Log()}");
        return result.Output;
    }

    public Task<T> UntilAsync<T>(string what, Func<Task<T?>> ask)
        where T : class => Waiting.UntilAsync(what, ask, Log);

    /// <summary>Removes all services, containers, volumes and images, and waits until none of their files and mounts remain.</summary>
    public async Task EmptyAsync()
    {
        var services = Lines(await DockerAsync("service", "ls", "-q"));
        if (services.Length > 0)
        {
            await DockerAsync(["service", "rm", .. services]);
        }

        await UntilAsync("all containers are removed", async () =>
        {
            var ids = Lines(await DockerAsync("ps", "-aq", "--no-trunc"));
            if (ids.Length > 0)
            {
                await TryDockerAsync(["rm", "-fv", .. ids]); // fails if another client is removing one of them, and is then retried
            }

            return ids.Length == 0 ? "yes" : null;
        });
        await DockerAsync("volume", "prune", "-af");
        var images = Lines(await DockerAsync("images", "-aq", "--no-trunc")).Distinct().ToArray();
        if (images.Length > 0)
        {
            await TryDockerAsync(["rmi", "-f", .. images]);
        }

        var leftovers = "";
        await Waiting.UntilAsync(
            "all files of containers and images are removed",
            () =>
            {
                leftovers = string.Join('\n', Leftovers());
                return Task.FromResult(leftovers.Length == 0 ? "yes" : null);
            },
            () => leftovers + '\n' + Log()
        );
    }

    public string Log() => string.Join('\n', File.ReadLines(Paths.Log).TakeLast(20).Select(line => line.Length < 600 ? line : line[..600]));

    /// <summary>Returns the errors in the whole log.</summary>
    public IEnumerable<string> Errors() => File.ReadLines(Paths.Log).Where(line => line.Contains("Z fail: ", StringComparison.Ordinal));

    public static string[] Lines(string text) => text.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Returns files of containers, builds and images that no longer exist, and their mounts.</summary>
    private IEnumerable<string> Leftovers()
    {
        string[] folders =
        [
            .. new[] { "containers", "rootfs", "build", "build-steps", "layers", "volumes" }.Select(name => Path.Combine(Paths.Data, name)),
            .. new[] { "shims", "shm", "subpaths", "runtime", "network/netns", "network/endpoints" }.Select(name =>
                Path.Combine(Paths.Run, name)
            ),
        ];

        // These are created once and shared by all containers. Newer versions of crun keep compiled seccomp filters in .cache.
        string[] shared = [".ground", ".nothing", ".cache"];
        foreach (
            var entry in folders
                .Where(Directory.Exists)
                .SelectMany(Directory.GetFileSystemEntries)
                .Where(path => !shared.Contains(Path.GetFileName(path)))
        )
        {
            yield return entry;
        }

        foreach (
            var mountPoint in File.ReadLines("/proc/self/mountinfo")
                .Select(line => line.Split(' ')[4])
                .Where(mountPoint => mountPoint.StartsWith(Paths.Data + "/rootfs/", StringComparison.Ordinal))
        )
        {
            yield return "mounted: " + mountPoint;
        }
    }
}
