using System.ComponentModel;
using System.Globalization;
using System.Runtime.InteropServices;
using Swarm.Linux;
using Swarm.Networking.Connections;
using Swarm.Networking.Sandboxes;

namespace Swarm.Daemon.Checkups;

/// <summary>What `swarm doctor` reads from a machine. <see cref="MachineChecks"/> judges it.</summary>
internal sealed partial record Machine
{
    /// <summary>Return value of adjtimex(2) if no time service has set the clock.</summary>
    private const int TimeError = 5;

    /// <summary>More than the 64-bit words of struct timex and of struct statvfs.</summary>
    private const int StructWords = 32;

    public required string Kernel { get; init; }

    /// <summary>Names of built-in and loadable modules, or `null` if the kernel has no list of them.</summary>
    public required IReadOnlySet<string>? Modules { get; init; }

    public required bool HasUnifiedGroups { get; init; }
    public required IReadOnlySet<string> Controllers { get; init; }

    /// <summary>Required programs and devices that are absent.</summary>
    public required IReadOnlyList<string> Missing { get; init; }

    /// <summary>`null` if nft does not tell.</summary>
    public Version? NftVersion { get; init; }

    public required bool IsClockSynchronized { get; init; }

    public bool IsLabNode { get; init; }
    public required Disk Disk { get; init; }

    /// <summary>Ports, such as 80/tcp, on which other processes listen.</summary>
    public required IReadOnlySet<string> TakenPorts { get; init; }

    /// <summary>Output of `nft list ruleset`, or `null` if it cannot be read.</summary>
    public required string? Firewall { get; init; }

    /// <summary>The links that forward no IPv4 packets, although the machine does.</summary>
    public IReadOnlyList<string> ClosedLinks { get; init; } = [];

    /// <summary>The libraries that this process has loaded, and whose files have since been replaced or deleted.</summary>
    public IReadOnlyList<string> ReplacedLibraries { get; init; } = [];

    /// <summary>Why the kernel cannot abort the socket of another process, or `null` if it can or only root could tell.</summary>
    public string? AbortObstacle { get; init; }

    /// <param name="runtime">Name or path of the OCI runtime.</param>
    /// <param name="limit">Ends the wait for nft.</param>
    public static async Task<Machine> ReadAsync(string dataRoot, string runtime, CancellationToken limit)
    {
        var kernel = ReadKernel();
        const string controllers = "/sys/fs/cgroup/cgroup.controllers";
        var isUnified = File.Exists(controllers);
        return new Machine
        {
            Kernel = kernel,
            Modules = ModulesOf(kernel),
            HasUnifiedGroups = isUnified,
            Controllers =
                isUnified ? File.ReadAllText(controllers).Split(' ', '\n').ToHashSet()
                : Directory.Exists("/sys/fs/cgroup")
                    ? new DirectoryInfo("/sys/fs/cgroup").GetDirectories().Select(one => one.Name).ToHashSet()
                : [],
            Missing = [.. new[] { runtime, "nft", "/dev/net/tun" }.Where(name => Find(name) is null)],
            IsClockSynchronized = adjtimex(new ulong[StructWords]) != TimeError,
            IsLabNode = NodeEnvironment.Current is not null,
            Disk = DiskOf(dataRoot),
            TakenPorts = OthersPorts(),
            ClosedLinks = ReadClosedLinks(),
            ReplacedLibraries = ReadReplacedLibraries(),
            AbortObstacle = Environment.IsPrivilegedProcess ? AbortTrial.FindObstacle() : null,
            Firewall = await NftAsync(["--terse", "list", "ruleset"], limit),
            NftVersion = await ReadNftVersionAsync(limit),
        };
    }

    public static string ReadKernel() => File.ReadAllText("/proc/sys/kernel/osrelease").Trim();

    public static async Task<Version?> ReadNftVersionAsync(CancellationToken limit) =>
        VersionText.Find(await NftAsync(["--version"], limit) ?? "");

    /// <summary>Returns the ports of the listening sockets in a table such as /proc/net/tcp, with their inodes (proc_net(5)).</summary>
    internal static IEnumerable<(int Port, string Inode)> Listeners(IEnumerable<string> table) =>
        table
            .Skip(1)
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Where(fields => fields[3] == "0A")
            .Select(fields => (int.Parse(fields[1].Split(':')[1], NumberStyles.HexNumber, CultureInfo.InvariantCulture), fields[9]));

    /// <summary>The fields of a mapping are its addresses, permissions, offset, device, inode and path (proc_pid_maps(5)).</summary>
    private static List<string> ReadReplacedLibraries()
    {
        const string deleted = " (deleted)";
        return
        [
            .. File.ReadLines("/proc/self/maps")
                .Where(line => line.EndsWith(deleted, StringComparison.Ordinal))
                .Select(line => line[..^deleted.Length].Split(' ', 6))
                .Where(fields => fields[1].Contains('x', StringComparison.Ordinal))
                .Select(fields => Path.GetFileName(fields[5].TrimStart()))
                .Where(name => name.Contains(".so", StringComparison.Ordinal))
                .Distinct()
                .Order(StringComparer.Ordinal),
        ];
    }

    private static List<string> ReadClosedLinks()
    {
        // The setting means nothing for the port of a bridge, and each lookup below /proc/sys/net is slow among many namespaces.
        const string settings = "/proc/sys/net/ipv4/conf";
        var names = Directory.GetFileSystemEntries(settings).Select(path => Path.GetFileName(path));
        var links = names.Where(link => !Networking.NodeLinks.IsOfContainer(link) && IsClosed(link)).ToList();
        return links.Contains("all") ? [] : [.. links.Except(["default", "lo"])];

        static bool IsClosed(string link)
        {
            try
            {
                return File.ReadAllText(Path.Combine(settings, link, "forwarding")).Trim() == "0";
            }
            catch (IOException e) when (e is FileNotFoundException or DirectoryNotFoundException)
            {
                return false; // the link has just been deleted
            }
        }
    }

    private static HashSet<string> OthersPorts()
    {
        var own = Directory.GetFileSystemEntries("/proc/self/fd").Select(path => new FileInfo(path).LinkTarget).ToHashSet();
        return
        [
            .. from table in (string[])["tcp", "tcp6"]
            where File.Exists("/proc/net/" + table)
            from listener in Listeners(File.ReadLines("/proc/net/" + table))
            where !own.Contains($"socket:[{listener.Inode}]")
            select $"{listener.Port}/tcp",
        ];
    }

    /// <summary>Lines of both lists begin with a path such as kernel/net/bridge/bridge.ko.</summary>
    internal static HashSet<string>? ModulesOf(string kernel)
    {
        var folder = "/lib/modules/" + kernel;
        string[] lists = [folder + "/modules.builtin", folder + "/modules.dep"];
        return lists.All(File.Exists)
            ? [.. lists.SelectMany(File.ReadLines).Select(line => Path.GetFileName(line.Split(".ko")[0]).Replace('-', '_'))]
            : null;
    }

    private static string? Find(string name) =>
        $"{Environment.GetEnvironmentVariable("PATH")}:/usr/sbin:/sbin"
            .Split(':')
            .Select(folder => Path.Combine(folder, name))
            .FirstOrDefault(File.Exists);

    /// <summary>Measures the nearest folder that exists, because the data root may not yet.</summary>
    internal static Disk DiskOf(string dataRoot)
    {
        var fields = new ulong[StructWords];
        for (var folder = dataRoot; folder is not null; folder = Path.GetDirectoryName(folder))
        {
            // The struct begins with f_bsize, f_frsize, f_blocks, f_bfree, f_bavail, f_files, f_ffree (statvfs(3)).
            if (statvfs(folder, fields) == 0)
            {
                return new Disk(dataRoot, (long)(fields[1] * fields[2]), (long)(fields[1] * fields[4]), fields[5], fields[6]);
            }
        }

        throw new IOException($"cannot measure the disk of {dataRoot}: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    /// <summary>Returns the output of nft, or `null` if it is missing or fails.</summary>
    private static async Task<string?> NftAsync(string[] arguments, CancellationToken limit)
    {
        if (Find("nft") is not { } nft)
        {
            return null;
        }

        try
        {
            return await new ProgramCall(nft, arguments).RunAsync(limit) is { ExitCode: 0 } result ? result.Output : null;
        }
        catch (Exception e) when (e is Win32Exception or OperationCanceledException)
        {
            return null;
        }
    }

    [LibraryImport("libc")]
    private static partial int adjtimex([In, Out] ulong[] timex);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int statvfs(string path, [Out] ulong[] statvfs);
}

/// <param name="Inodes">0 if the file system has no fixed number.</param>
internal sealed record Disk(string Folder, long Bytes, long FreeBytes, ulong Inodes, ulong FreeInodes);
