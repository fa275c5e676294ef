using System.Text;
using Swarm.Engine.Containers.Wire;

namespace Swarm.Cli.Containers;

/// <summary>Flags shared by `run` and `create`, converted to an API request.</summary>
internal sealed class ContainerFlags(FlagSet flags)
{
    private readonly ResourceFlags _resources = new(flags);
    private readonly DeviceFlags _devices = new(flags);
    private readonly HealthFlags _health = new(flags);
    private readonly NetworkFlags _network = new(flags);

    private readonly Flag<IReadOnlyList<string>> _extraHosts = flags.List(
        "add-host",
        null,
        "Add a name to the container's hosts file, as NAME:IP",
        check: text => Values.Host(text)
    );
    private readonly Flag<IReadOnlyList<string>> _annotations = flags.List(
        "annotation",
        null,
        "Add an annotation for the OCI runtime",
        "map"
    );
    private readonly Flag<IReadOnlyList<string>> _attach = flags.List(
        "attach",
        'a',
        "Attach to STDIN, STDOUT or STDERR",
        check: Checks.Stream
    );
    private readonly Flag<IReadOnlyList<string>> _capAdd = flags.List("cap-add", null, "Add Linux capabilities");
    private readonly Flag<IReadOnlyList<string>> _capDrop = flags.List("cap-drop", null, "Drop Linux capabilities");
    private readonly Flag<string> _cgroupParent = flags.Text("cgroup-parent", null, "Parent control group of the container");
    private readonly Flag<string> _cgroupns = flags.Text("cgroupns", null, "Control group namespace: host or private");
    private readonly Flag<string> _domainname = flags.Text("domainname", null, "NIS domain name of the container");
    private readonly Flag<string> _entrypoint = flags.Text("entrypoint", null, "Replace the image's entrypoint");
    private readonly Flag<IReadOnlyList<string>> _env = flags.List("env", 'e', "Set environment variables", check: Checks.Variable);
    private readonly Flag<IReadOnlyList<string>> _envFile = flags.List("env-file", null, "Read environment variables from a file");
    private readonly Flag<IReadOnlyList<string>> _expose = flags.List("expose", null, "Expose a port or a range of ports");
    private readonly Flag<IReadOnlyList<string>> _groups = flags.List("group-add", null, "Add groups to the container's user");
    private readonly Flag<string> _hostname = flags.Text("hostname", 'h', "Host name of the container");
    private readonly Flag<bool> _init = flags.Switch(
        "init",
        null,
        "Run an init in the container that forwards signals and reaps processes"
    );
    private readonly Flag<bool> _interactive = flags.Switch("interactive", 'i', "Keep the standard input open");
    private readonly Flag<string> _ipc = flags.Text("ipc", null, "IPC mode");
    private readonly Flag<string> _isolation = flags.Text("isolation", null, "Isolation technology of the container");
    private readonly Flag<long?> _kernelMemory = flags.Size("kernel-memory", null, "Has no effect, because Linux has dropped this limit");
    private readonly Flag<IReadOnlyList<string>> _labels = flags.List("label", 'l', "Set metadata of the container", check: Checks.Label);
    private readonly Flag<IReadOnlyList<string>> _labelFile = flags.List("label-file", null, "Read labels from a file");
    private readonly Flag<string> _logDriver = flags.Text("log-driver", null, "Log driver of the container");
    private readonly Flag<IReadOnlyList<string>> _logOptions = flags.List("log-opt", null, "Options of the log driver");
    private readonly Flag<long?> _memorySwappiness = flags.Number(
        "memory-swappiness",
        null,
        "How readily the kernel swaps, from 0 to 100",
        shownDefault: -1
    );
    private readonly Flag<IReadOnlyList<string>> _mounts = flags.List(
        "mount",
        null,
        "Attach a file system to the container",
        "mount",
        text => MountFlags.Parse(text)
    );
    private readonly Flag<bool> _oomKillDisable = flags.Switch("oom-kill-disable", null, "Do not kill the container when memory runs out");
    private readonly Flag<long?> _oomScore = flags.Number(
        "oom-score-adj",
        null,
        "Preference of the out-of-memory killer, from -1000 to 1000",
        "int32"
    );
    private readonly Flag<string> _pid = flags.Text("pid", null, "PID namespace");
    private readonly Flag<bool> _privileged = flags.Switch("privileged", null, "Give the container all privileges of the host");
    private readonly Flag<IReadOnlyList<string>> _publish = flags.List("publish", 'p', "Publish ports of the container to the host");
    private readonly Flag<bool> _publishAll = flags.Switch("publish-all", 'P', "Publish all exposed ports to random ports");
    private readonly Flag<bool> _readOnly = flags.Switch("read-only", null, "Mount the container's root file system read-only");
    private readonly Flag<bool> _remove = flags.Switch("rm", null, "Remove the container and its anonymous volumes when it exits");
    private readonly Flag<string> _runtime = flags.Text("runtime", null, "OCI runtime of the container");
    private readonly Flag<IReadOnlyList<string>> _security = flags.List("security-opt", null, "Security options");
    private readonly Flag<long?> _shmSize = flags.Size("shm-size", null, "Size of /dev/shm");
    private readonly Flag<string> _stopSignal = flags.Text("stop-signal", null, "Signal that stops the container");
    private readonly Flag<long?> _stopTimeout = flags.Number("stop-timeout", null, "Seconds to wait before killing the container", "int32");
    private readonly Flag<IReadOnlyList<string>> _storageOptions = flags.List("storage-opt", null, "Options of the storage driver");
    private readonly Flag<IReadOnlyList<string>> _sysctls = flags.List(
        "sysctl",
        null,
        "Kernel parameters of the container",
        "map",
        Checks.Sysctl
    );
    private readonly Flag<IReadOnlyList<string>> _tmpfs = flags.List("tmpfs", null, "Mount a tmpfs");
    private readonly Flag<bool> _tty = flags.Switch("tty", 't', "Allocate a terminal");
    private readonly Flag<IReadOnlyList<string>> _ulimits = flags.List(
        "ulimit",
        null,
        "Resource limits, as NAME=SOFT[:HARD]",
        "ulimit",
        text => Values.Ulimit(text)
    );
    private readonly Flag<string> _user = flags.Text("user", 'u', "User and group: NAME|UID[:GROUP|GID]");
    private readonly Flag<string> _userns = flags.Text("userns", null, "User namespace");
    private readonly Flag<string> _uts = flags.Text("uts", null, "UTS namespace");
    private readonly Flag<IReadOnlyList<string>> _volumes = flags.List("volume", 'v', "Mount a volume or a folder of the host");
    private readonly Flag<string> _volumeDriver = flags.Text("volume-driver", null, "Driver of the container's volumes");
    private readonly Flag<IReadOnlyList<string>> _volumesFrom = flags.List("volumes-from", null, "Mount the volumes of another container");
    private readonly Flag<string> _workdir = flags.Text("workdir", 'w', "Working directory in the container");

    /// <param name="arguments">The image, then the command.</param>
    /// <param name="attaches">Whether to attach the standard streams by default.</param>
    /// <exception cref="CommandException">Flags are malformed or contradict each other.</exception>
    public ContainerCreateRequest ToRequest(Session session, IReadOnlyList<string> arguments, bool attaches)
    {
        Check();
        if (_kernelMemory.IsSet)
        {
            session.Error.WriteLine("WARNING: --kernel-memory has no effect, because Linux has dropped this limit");
        }

        var attached = _attach.Value.Select(stream => stream.ToLowerInvariant()).ToList();
        var byDefault = attaches && attached.Count == 0;
        var (exposed, bindings) = PortFlags.Parse(_publish.Value, _expose.Value);
        var (binds, anonymous) = MountFlags.Volumes(_volumes.Value);
        var attachesInput = attached.Contains("stdin") || (attaches && _interactive.Value);
        return new ContainerCreateRequest
        {
            Hostname = _hostname.Value,
            Domainname = _domainname.Value,
            User = _user.Value,
            AttachStdin = attachesInput,
            AttachStdout = byDefault || attached.Contains("stdout"),
            AttachStderr = byDefault || attached.Contains("stderr"),
            ExposedPorts = exposed.Count > 0 ? exposed : null,
            Tty = _tty.Value,
            OpenStdin = _interactive.Value,
            StdinOnce = _interactive.Value && attachesInput,
            Env = Environment(session),
            Cmd = arguments.Count > 1 ? [.. arguments.Skip(1)] : null,
            Healthcheck = _health.ToConfig(),
            Image = arguments[0],
            Volumes = anonymous.Count > 0 ? anonymous.ToDictionary(path => path, _ => new EmptyObject()) : null,
            WorkingDir = _workdir.Value,
            Entrypoint = _entrypoint.IsSet ? [_entrypoint.Value] : null,
            Labels = Values.Map(_labelFile.Value.SelectMany(VariableFiles.Lines).Concat(_labels.Value)),
            StopSignal = _stopSignal.Value.Length > 0 ? _stopSignal.Value : null,
            StopTimeout = (int?)_stopTimeout.Value,
            HostConfig = _network.AddTo(_devices.AddTo(_resources.AddTo(HostConfig(session, binds, bindings)))),
            NetworkingConfig = _network.ToConfig(),
        };
    }

    private HostConfig HostConfig(Session session, List<string> binds, Dictionary<string, IReadOnlyList<PortBinding>?> ports)
    {
        var security = _security.Value.Where(option => option != "systempaths=unconfined").Select(SecurityOption).ToList();
        var showsAllPaths = security.Count < _security.Value.Count;
        return new HostConfig
        {
            Binds = binds.Count > 0 ? binds : null,
            LogConfig = new LogConfig { Type = _logDriver.Value, Config = Values.Map(_logOptions.Value) },
            PortBindings = ports,
            AutoRemove = _remove.Value,
            VolumeDriver = _volumeDriver.Value,
            VolumesFrom = Given(_volumesFrom),
            Mounts = _mounts.Value.Count > 0 ? [.. _mounts.Value.Select(MountFlags.Parse)] : null,
            ConsoleSize =
                _tty.Value && session.Streams.OutputTerminal is { } terminal && Linux.Terminal.SizeOf(terminal) is { } size
                    ? [size.Rows, size.Columns]
                    : null,
            Annotations = _annotations.Value.Count > 0 ? Values.Map(_annotations.Value) : null,
            CapAdd = _capAdd.IsSet ? Capabilities.Normalize(_capAdd.Value) : null,
            CapDrop = _capDrop.IsSet ? Capabilities.Normalize(_capDrop.Value) : null,
            CgroupnsMode = _cgroupns.Value,
            CgroupParent = _cgroupParent.Value,
            ExtraHosts =
                _extraHosts.Value.Count > 0
                    ? [.. _extraHosts.Value.Select(Values.Host).Select(host => $"{host.Name}:{host.Address}")]
                    : null,
            GroupAdd = Given(_groups),
            IpcMode = _ipc.Value,
            MemorySwappiness = _memorySwappiness.Value is -1 ? null : _memorySwappiness.Value,
            OomKillDisable = _oomKillDisable.Value,
            OomScoreAdj = (int)(_oomScore.Value ?? 0),
            PidMode = _pid.Value,
            Privileged = _privileged.Value,
            PublishAllPorts = _publishAll.Value,
            ReadonlyRootfs = _readOnly.Value,
            SecurityOpt = security.Count > 0 ? security : null,
            MaskedPaths = showsAllPaths ? [] : null,
            ReadonlyPaths = showsAllPaths ? [] : null,
            StorageOpt = _storageOptions.Value.Count > 0 ? Values.Map(_storageOptions.Value) : null,
            Tmpfs = _tmpfs.IsSet ? MountFlags.Tmpfs(_tmpfs.Value) : null,
            UTSMode = _uts.Value,
            UsernsMode = _userns.Value,
            ShmSize = _shmSize.Value ?? 0,
            Sysctls = _sysctls.Value.Count > 0 ? Values.Map(_sysctls.Value) : null,
            Runtime = _runtime.IsSet ? _runtime.Value : null,
            Isolation = _isolation.Value,
            Ulimits = Limits(),
            Init = _init.IsSet ? _init.Value : null,
        };
    }

    /// <summary>Adds the proxy variables of config.json, unless -e sets them.</summary>
    private List<string> Environment(Session session)
    {
        var variables = VariableFiles.Environment(_envFile.Value, _env.Value);
        var names = variables.Select(variable => variable.Split('=')[0]).ToHashSet();
        var proxies = session
            .Configuration.ProxyVariables(EngineConnection.DefaultHost(session))
            .Where(proxy => !names.Contains(proxy.Key));
        return [.. variables, .. proxies.Select(proxy => $"{proxy.Key}={proxy.Value}")];
    }

    private static IReadOnlyList<string>? Given(Flag<IReadOnlyList<string>> flag) => flag.Value.Count > 0 ? flag.Value : null;

    /// <summary>Replaces the path of a seccomp profile by its content, since the file is on the client's machine.</summary>
    private static string SecurityOption(string option)
    {
        var pair = option.Split(option.Contains('=') ? '=' : ':', 2);
        if (pair is [_] or [_, ""] && pair[0] != "no-new-privileges")
        {
            throw new CommandException($"invalid --security-opt: \"{option}\"");
        }

        if (pair is not ["seccomp", not ("unconfined" or "builtin") and var file])
        {
            return option;
        }

        try
        {
            return "seccomp=" + File.ReadAllText(file, Encoding.UTF8);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandException($"opening seccomp profile ({file}) failed: {Failures.OfFile(e)}");
        }
    }

    /// <summary>The last limit of a resource counts.</summary>
    private List<Ulimit> Limits() =>
        [
            .. _ulimits
                .Value.Select(Values.Ulimit)
                .Reverse()
                .DistinctBy(limit => limit.Name)
                .OrderBy(limit => limit.Name, StringComparer.Ordinal)
                .Select(limit => new Ulimit
                {
                    Name = limit.Name,
                    Soft = limit.Soft,
                    Hard = limit.Hard,
                }),
        ];

    /// <exception cref="CommandException">A value is out of its range, or flags contradict each other.</exception>
    private void Check()
    {
        Require(!_remove.Value || !_resources.Restarts, "conflicting options: cannot specify both --restart and --rm");
        Require(
            _memorySwappiness.Value is null or (>= -1 and <= 100),
            $"invalid value: {_memorySwappiness.Value}. Valid memory swappiness range is 0-100"
        );
        Require(_pid.Value is "" or "host" || _pid.Value.Split(':', 2) is ["container", not ""], "--pid: invalid PID mode");
        Require(_uts.Value is "" or "host", "--uts: invalid UTS mode");
        Require(_userns.Value is "" or "host", "--userns: invalid USER mode");
        Require(_cgroupns.Value is "" or "host" or "private", "--cgroupns: invalid CGROUP mode");
        Require(_logDriver.Value != "none" || !_logOptions.IsSet, "invalid logging opts for driver none");
        Require(_storageOptions.Value.All(option => option.Contains('=')), "invalid storage option");

        static void Require(bool condition, string refusal)
        {
            if (!condition)
            {
                throw new CommandException(refusal);
            }
        }
    }
}
