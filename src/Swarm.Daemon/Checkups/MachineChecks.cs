using Swarm.Contracts.Values;
using Swarm.Rpc.Work;

namespace Swarm.Daemon.Checkups;

/// <summary>Judges whether a machine can be a node, and says what to do if not.</summary>
internal static class MachineChecks
{
    private const long FullDisk = 256L << 20,
        LowDisk = 2L << 30;

    private const int LowPercent = 5;

    /// <summary>On a small disk, these shares replace the sizes above.</summary>
    private const int SmallFullPercent = 10,
        SmallLowPercent = 25;

    private const string KernelAdvice = "install a kernel with these modules";

    private static readonly TimeSpan OldBuild = TimeSpan.FromDays(180);

    /// <summary>eng/preflight.sh has the same list.</summary>
    private static readonly string[] RequiredModules =
    [
        "overlay",
        "bridge",
        "veth",
        "vxlan",
        "nf_tables",
        "nft_nat",
        "nft_masq",
        "nft_ct",
        "nft_fib_inet",
        "nft_numgen",
        "nft_reject_inet",
    ];

    private static readonly string[] RequiredControllers = ["cpu", "memory", "pids"];

    /// <param name="ports">Ports, such as 4789/udp, that other machines must reach.</param>
    /// <param name="bridge">Name of the default bridge.</param>
    /// <param name="nodes">Addresses of the other nodes.</param>
    public static IEnumerable<Finding> Of(Machine machine, IReadOnlyList<string> ports, string bridge, IReadOnlyList<string> nodes) =>
        [
            Kernel(machine),
            .. Aborts(machine),
            ControlGroups(machine),
            .. OrOk(Programs(machine), "programs", "the runtime and nft are installed"),
            .. Libraries(machine.ReplacedLibraries),
            Space(machine.Disk),
            .. machine.ClosedLinks.Select(ClosedLink),
            TimeService(machine),
            .. OrOk(Ports(machine.TakenPorts), "ports", "no other program listens on 80, 443 or 2377"),
            .. OrOk(
                FirewallChecks.Of(machine.Firewall, ports, bridge, nodes),
                "firewall",
                "no nftables policy drops the traffic of containers"
            ),
        ];

    public static IEnumerable<Finding> OrOk(IEnumerable<Finding> problems, string topic, string text) =>
        problems.DefaultIfEmpty(Finding.Ok(topic, text));

    /// <summary>Explains rules that the kernel refused with ENOENT, which is all that it says about a missing module.</summary>
    public static string MissingModules(string kernel, IReadOnlySet<string>? modules)
    {
        var absent = RequiredModules.Where(module => modules?.Contains(module) == false).ToList();
        if (absent.Count > 0)
        {
            return $"Linux {kernel} lacks {string.Join(", ", absent)}: {AdviceFor(kernel)}";
        }

        var needed = RequiredModules.Where(module => module.StartsWith("nft_", StringComparison.Ordinal));
        return $"Linux {kernel} probably cannot load one of {string.Join(", ", needed)}: {AdviceFor(kernel)}";
    }

    /// <summary>Updates of the system do not reach the runtime and the web server inside the program (SECURITY.md).</summary>
    /// <param name="isLabNode">The internet does not reach such a node, and its clock may be set ahead.</param>
    public static Finding Build(Linux.ProgramVersion version, bool isLabNode, DateTimeOffset now)
    {
        var runtime = $"the program contains .NET {Environment.Version}";
        var isDated = DateTimeOffset.TryParse(version.CommitTime, System.Globalization.CultureInfo.InvariantCulture, out var committed);
        return isDated && !isLabNode && now - committed > OldBuild
            ? Finding.Warning(
                "build",
                $"{runtime}, which updates of the system do not patch, and its source is {(now - committed).Days} days old",
                "update the source and the .NET SDK, and run ./swarm machine init --upgrade"
            )
            : Finding.Ok("build", runtime);
    }

    private static string AdviceFor(string kernel) =>
        kernel switch
        {
            _ when kernel.Contains("microsoft", StringComparison.OrdinalIgnoreCase) => "run 'wsl --update' in Windows",
            _ when kernel.EndsWith("-raspi", StringComparison.Ordinal) => "install the package linux-modules-extra-raspi, and reboot",
            _ => KernelAdvice,
        };

    private static Finding Kernel(Machine machine)
    {
        if (OldestVersions.OfKernel(machine.Kernel) is { } old)
        {
            return old;
        }

        var absent = RequiredModules.Where(module => machine.Modules?.Contains(module) == false).ToList();
        return absent.Count > 0
            ? Finding.Failure("kernel", $"Linux {machine.Kernel} lacks {string.Join(", ", absent)}", AdviceFor(machine.Kernel))
            : Finding.Ok("kernel", $"Linux {machine.Kernel}{(machine.Modules is null ? ", which has no list of its modules" : "")}");
    }

    private static IEnumerable<Finding> Aborts(Machine machine)
    {
        if (machine.AbortObstacle is { } obstacle)
        {
            yield return Finding.Warning(
                "connections",
                $"Linux {machine.Kernel} cannot abort sockets, so connections to the tasks of a lost node hang ({obstacle})",
                "install a kernel with CONFIG_INET_DIAG_DESTROY and the module tcp_diag, or give your programs timeouts"
            );
        }
    }

    private static Finding TimeService(Machine machine)
    {
        const string topic = "time service";
        if (machine.IsLabNode)
        {
            return Finding.Ok(topic, "not needed: the nodes of a lab share this machine's clock");
        }

        return machine.IsClockSynchronized
            ? Finding.Ok(topic, "the clock is synchronized")
            : Finding.Warning(topic, "the clock is not synchronized", "install systemd-timesyncd or chrony");
    }

    private static Finding ControlGroups(Machine machine)
    {
        var absent = RequiredControllers.Where(controller => !machine.Controllers.Contains(controller)).ToList();
        return absent.Count == 0
            ? Finding.Ok("control groups", $"version {(machine.HasUnifiedGroups ? 2 : 1)}")
            : Finding.Failure(
                "control groups",
                $"controllers are missing: {string.Join(", ", absent)}",
                "remove cgroup_disable from the kernel's command line (Raspberry Pi: add cgroup_enable=memory), and reboot"
            );
    }

    private static IEnumerable<Finding> Programs(Machine machine) =>
        machine.Missing.Select(Missing).Append(OldestVersions.OfNft(machine.NftVersion)).OfType<Finding>();

    private static Finding Missing(string name) =>
        name switch
        {
            "/dev/net/tun" => Finding.Warning("programs", $"{name} is missing, which encrypted networks need", "modprobe tun"),
            "nft" => Finding.Failure("programs", "nft is missing", "install the package nftables"),
            _ => Finding.Failure("programs", $"{name} is missing", $"install the package {Path.GetFileName(name)}"),
        };

    /// <summary>The packages keep needrestart from restarting the daemon, so the operator must learn when it is due.</summary>
    private static IEnumerable<Finding> Libraries(IReadOnlyList<string> replaced)
    {
        if (replaced.Count > 0)
        {
            yield return Finding.Warning(
                "libraries",
                $"the daemon still uses the old {string.Join(", ", replaced)}, which an update has replaced",
                "run systemctl restart swarm, on one node at a time"
            );
        }
    }

    /// <summary>Only a warning, because the owner may keep a link away from containers on purpose.</summary>
    private static Finding ClosedLink(string link) =>
        Finding.Warning(
            "forwarding",
            $"link {link} does not forward, so containers and published ports lose the packets that arrive on it",
            $"sysctl -w net/ipv4/conf/{link}/forwarding=1"
        );

    private static Finding Space(Disk disk)
    {
        const string advice = "remove what is unused (swarm system prune --all), or enlarge the disk";
        var text = $"{HumanUnits.Size(disk.FreeBytes)} of {HumanUnits.Size(disk.Bytes)} are free in {disk.Folder}";
        var inodes = $"{disk.FreeInodes} of {disk.Inodes} inodes are free in {disk.Folder}";
        var percent = disk.Bytes / 100;
        return disk switch
        {
            _ when disk.FreeBytes < Math.Min(FullDisk, percent * SmallFullPercent) => Finding.Failure("disk", text, advice),
            { Inodes: > 0, FreeInodes: 0 } => Finding.Failure("disk", inodes, advice),
            _ when disk.FreeBytes < Math.Clamp(LowDisk, percent * LowPercent, percent * SmallLowPercent) => Finding.Warning(
                "disk",
                text,
                advice
            ),
            _ when disk.FreeInodes < disk.Inodes / 100 * LowPercent => Finding.Warning("disk", inodes, advice),
            _ => Finding.Ok("disk", text),
        };
    }

    private static IEnumerable<Finding> Ports(IReadOnlySet<string> taken) =>
        from port in (string[])["80/tcp", "443/tcp", "2377/tcp"]
        where taken.Contains(port)
        select Finding.Warning(
            "ports",
            $"another program listens on {port}, which {(port == "2377/tcp" ? "a manager needs" : "sites need")}",
            $"stop it; ss -lnp --tcp sport {port[..^4]} names it"
        );
}
