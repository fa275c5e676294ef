using System.Collections.Concurrent;
using System.Diagnostics;
using System.Formats.Tar;
using System.Globalization;

namespace Swarm.EndToEnd;

/// <summary>
/// A daemon for a single test, started as dockerd like in Docker's own test harness: all paths are in the test's
/// directory, and several daemons may share a network namespace.
/// </summary>
internal sealed class DaemonProcess : IAsyncDisposable
{
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(30);

    private readonly Process _process;
    private readonly ConcurrentQueue<string> _log = [];

    private DaemonProcess(Process process, string folder) => (_process, Folder) = (process, folder);

    public string Folder { get; }

    public int Pid => _process.Id;

    public string Host => "unix://" + Path.Combine(Folder, "d.sock");

    public string PidFile => Path.Combine(Folder, "docker.pid");

    public string DataRoot => Path.Combine(Folder, "root");

    public string ExecRoot => Path.Combine(Folder, "x");

    public string Log => string.Join('\n', _log);

    /// <summary>Starts a daemon without waiting until it is ready.</summary>
    public static DaemonProcess Start(DaemonEnvironment environment, string name, params string[] flags)
    {
        var folder = Path.Combine(environment.Folder, name);
        Directory.CreateDirectory(folder);
        string[] arguments =
        [
            $"--net={environment.NamespaceFile}",
            .. environment.Prefix,
            environment.Dockerd,
            "--data-root",
            Path.Combine(folder, "root"),
            "--exec-root",
            Path.Combine(folder, "x"),
            "--pidfile",
            Path.Combine(folder, "docker.pid"),
            "--userland-proxy=true",
            "--containerd-namespace",
            name,
            "--containerd-plugins-namespace",
            name + "p",
            "--containerd",
            "/var/run/docker/containerd/containerd.sock",
            "--host",
            "unix://" + Path.Combine(folder, "d.sock"),
            .. flags,
        ];
        var info = new ProcessStartInfo("nsenter", arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        info.Environment["DOCKER_SERVICE_PREFER_OFFLINE_IMAGE"] = "1";
        if (environment.HasRealThresholds)
        {
            info.Environment.Remove("SWARM_TINY_THRESHOLDS");
        }

        var daemon = new DaemonProcess(Process.Start(info) ?? throw new InvalidOperationException("nsenter did not start"), folder);
        daemon._process.OutputDataReceived += (_, line) => daemon._log.Enqueue(line.Data ?? "");
        daemon._process.ErrorDataReceived += (_, line) => daemon._log.Enqueue(line.Data ?? "");
        daemon._process.BeginOutputReadLine();
        daemon._process.BeginErrorReadLine();
        return daemon;
    }

    /// <summary>Starts a daemon and waits until it responds.</summary>
    public static async Task<DaemonProcess> RunAsync(DaemonEnvironment environment, string name, params string[] flags)
    {
        var daemon = Start(environment, name, flags);
        await daemon.UntilAsync("the daemon responds", async () => (await daemon.DockerAsync("version")).ExitCode == 0 ? "yes" : null);
        return daemon;
    }

    public Task<ShellResult> DockerAsync(params string[] arguments) => Shell.RunAsync("docker", arguments, ("DOCKER_HOST", Host));

    public async Task<string> DockerOkAsync(params string[] arguments)
    {
        var result = await DockerAsync(arguments);
        Assert.True(result.ExitCode == 0, $"docker {string.Join(' ', arguments)}: {result}\n{Log}");
        return result.Output;
    }

    public Task<T> UntilAsync<T>(string what, Func<Task<T?>> check)
        where T : class =>
        Waiting.UntilAsync(
            what,
            () =>
                _process.HasExited
                    ? throw new InvalidOperationException($"the daemon exited with status {_process.ExitCode}:\n{Log}")
                    : check(),
            () => Log
        );

    /// <summary>Waits until a container has logged something. `run -d` can return before its program has begun.</summary>
    public Task<string> FirstLogsAsync(params string[] arguments) =>
        UntilAsync("the container has logged", async () =>
            await DockerOkAsync(["logs", .. arguments]) is { Length: > 0 } text ? text : null
        );

    /// <summary>Waits for the exit and returns the exit status.</summary>
    public async Task<int> ExitAsync()
    {
        using var limit = new CancellationTokenSource(StopLimit);
        await _process.WaitForExitAsync(limit.Token);
        return _process.ExitCode;
    }

    public async Task SignalAsync(string signal) =>
        Assert.Equal(0, (await Shell.RunAsync("kill", [$"-{signal}", _process.Id.ToString(CultureInfo.InvariantCulture)])).ExitCode);

    public async Task<int> StopAsync(string signal = "TERM")
    {
        await SignalAsync(signal);
        return await ExitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
        {
            var containers = (await DockerAsync("ps", "-aq")).Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
            if (containers.Length > 0)
            {
                await DockerAsync(["rm", "-fv", .. containers]);
            }

            await StopAsync();
        }

        _process.Dispose();
    }
}

/// <summary>
/// Environment shared by the daemons of a test: directory, network namespace, the link named dockerd, and an image to
/// import.
/// </summary>
internal sealed class DaemonEnvironment : IAsyncDisposable
{
    private readonly string _namespace = "dmn-" + Guid.NewGuid().ToString("N")[..8];

    private DaemonEnvironment() { }

    /// <summary>Kept short because the path of a Unix socket is limited to 107 bytes.</summary>
    public string Folder { get; } = Directory.CreateTempSubdirectory("dmn-").FullName;

    public string NamespaceFile => "/run/netns/" + _namespace;

    public string Dockerd => Path.Combine(Folder, "dockerd");

    /// <summary>Command that starts the daemons, with its arguments.</summary>
    public IReadOnlyList<string> Prefix { get; set; } = [];

    /// <summary>For tests that need every event of the cluster, which a tiny watch may skip.</summary>
    public bool HasRealThresholds { get; private init; }

    public string Image => Path.Combine(Folder, "image.tar");

    public static async Task<DaemonEnvironment> OpenAsync(bool hasRealThresholds = false)
    {
        Prerequisites.Require();
        var environment = new DaemonEnvironment { HasRealThresholds = hasRealThresholds };
        await environment.IpAsync("netns", "add", environment._namespace);
        await environment.IpAsync("-n", environment._namespace, "link", "set", "lo", "up");
        File.CreateSymbolicLink(environment.Dockerd, LabFixture.Binary);
        await using var file = File.Create(environment.Image);
        await using var tar = new TarWriter(file);
        await tar.WriteEntryAsync("/bin/busybox", "bin/busybox");
        foreach (var tool in new[] { "sh", "echo", "sleep", "cat", "ping", "ulimit" })
        {
            await tar.WriteEntryAsync(new PaxTarEntry(TarEntryType.SymbolicLink, "bin/" + tool) { LinkName = "busybox" });
        }

        return environment;
    }

    /// <summary>Starts Debian's docker-registry at 127.0.0.1:5000 of the daemons' network namespace.</summary>
    public async Task<Process> StartRegistryAsync()
    {
        var configuration = Path.Combine(Folder, "registry.yml");
        await File.WriteAllTextAsync(
            configuration,
            $"version: 0.1\nlog:\n  level: error\nstorage:\n  filesystem:\n"
                + $"    rootdirectory: {Folder}/registry\nhttp:\n  addr: 127.0.0.1:5000\n"
        );
        var registry = Process.Start(
            new ProcessStartInfo("nsenter", [$"--net={NamespaceFile}", "docker-registry", "serve", configuration])
            {
                RedirectStandardError = true,
                RedirectStandardOutput = true,
            }
        )!;
        await Waiting.UntilAsync(
            "the registry responds",
            async () => (await InsideAsync("curl", "-sf", "http://127.0.0.1:5000/v2/")).ExitCode == 0 ? "yes" : null,
            () => $"exited: {registry.HasExited}"
        );
        return registry;
    }

    /// <summary>Runs a command in the daemons' network namespace.</summary>
    public Task<ShellResult> InsideAsync(params string[] command) => Shell.RunAsync("nsenter", [$"--net={NamespaceFile}", .. command]);

    public async ValueTask DisposeAsync()
    {
        await IpAsync("netns", "del", _namespace);
        foreach (
            var mount in File.ReadLines("/proc/self/mounts")
                .Select(line => line.Split(' ')[1])
                .Where(path => path.StartsWith(Folder + "/", StringComparison.Ordinal))
                .Reverse()
                .ToList()
        )
        {
            await Shell.RunAsync("umount", ["-l", mount]);
        }

        Directory.Delete(Folder, recursive: true);
    }

    private async Task IpAsync(params string[] arguments)
    {
        var result = await Shell.RunAsync("ip", arguments);
        Assert.True(result.ExitCode == 0, $"ip {string.Join(' ', arguments)}: {result}");
    }
}
