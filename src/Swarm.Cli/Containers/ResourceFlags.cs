using Swarm.Engine.Containers.Wire;

namespace Swarm.Cli.Containers;

/// <summary>The limits that a new container gets and that `update` changes.</summary>
internal sealed class ResourceFlags(FlagSet flags)
{
    private readonly Flag<long?> _blkioWeight = flags.Number(
        "blkio-weight",
        null,
        "Relative weight of block I/O, from 10 to 1000, or 0 to disable it",
        "uint16"
    );
    private readonly Flag<long?> _cpuPeriod = flags.Number("cpu-period", null, "Period of the CPU scheduler in microseconds");
    private readonly Flag<long?> _cpuQuota = flags.Number("cpu-quota", null, "CPU time for each period in microseconds");
    private readonly Flag<long?> _cpuRtPeriod = flags.Number("cpu-rt-period", null, "Period of real-time scheduling in microseconds");
    private readonly Flag<long?> _cpuRtRuntime = flags.Number("cpu-rt-runtime", null, "Real-time CPU time for each period in microseconds");
    private readonly Flag<long?> _cpuShares = flags.Number("cpu-shares", 'c', "Relative weight of CPU time");
    private readonly Flag<long?> _cpus = flags.Add(
        new Flag<long?>("cpus", null, "decimal", "Number of CPUs", null, (_, text) => Values.Cpus(text))
    );
    private readonly Flag<string> _cpusetCpus = flags.Text("cpuset-cpus", null, "CPUs to run on, such as 0-3 or 0,1");
    private readonly Flag<string> _cpusetMems = flags.Text("cpuset-mems", null, "Memory nodes to use, such as 0-3 or 0,1");
    private readonly Flag<long?> _memory = flags.Size("memory", 'm', "Memory limit");
    private readonly Flag<long?> _memoryReservation = flags.Size("memory-reservation", null, "Soft limit of memory");
    private readonly Flag<long?> _memorySwap = flags.Size(
        "memory-swap",
        null,
        "Limit of memory and swap together; -1 for unlimited swap",
        mayBeUnlimited: true
    );
    private readonly Flag<long?> _pidsLimit = flags.Number("pids-limit", null, "Limit of processes; -1 for unlimited");
    private readonly Flag<string> _restart = flags.Text(
        "restart",
        null,
        "Restart policy: no, on-failure[:RETRIES], always or unless-stopped"
    );

    /// <exception cref="CommandException">The restart policy is malformed.</exception>
    public HostConfig AddTo(HostConfig config) =>
        config with
        {
            BlkioWeight = (int)(_blkioWeight.Value ?? 0),
            CpuPeriod = _cpuPeriod.Value ?? 0,
            CpuQuota = _cpuQuota.Value ?? 0,
            CpuRealtimePeriod = _cpuRtPeriod.Value ?? 0,
            CpuRealtimeRuntime = _cpuRtRuntime.Value ?? 0,
            CpuShares = _cpuShares.Value ?? 0,
            NanoCpus = _cpus.Value ?? 0,
            CpusetCpus = _cpusetCpus.Value,
            CpusetMems = _cpusetMems.Value,
            Memory = _memory.Value ?? 0,
            MemoryReservation = _memoryReservation.Value ?? 0,
            MemorySwap = _memorySwap.Value ?? 0,
            PidsLimit = _pidsLimit.Value,
            RestartPolicy = Restart(),
        };

    /// <summary>Whether the engine would start the container again.</summary>
    public bool Restarts => _restart.IsSet && _restart.Value is not ("" or "no");

    private RestartPolicy? Restart()
    {
        if (!_restart.IsSet)
        {
            return null;
        }

        var (parts, retries) = (_restart.Value.Split(':', 2), 0);
        if (parts is ["", _])
        {
            throw new CommandException("invalid restart policy format: no policy provided before colon");
        }

        if (parts is [_, not "" and var count] && !int.TryParse(count, out retries))
        {
            throw new CommandException("invalid restart policy format: maximum retry count must be an integer");
        }

        return new RestartPolicy { Name = parts[0], MaximumRetryCount = retries };
    }
}
