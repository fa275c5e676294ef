using System.Globalization;

namespace Swarm.Lab.Processes;

/// <param name="State">State as one letter: R, S, D, T (stopped), Z (zombie)... (proc_pid_stat(5)).</param>
public sealed record ProcessEntry(ProcessIdentity Identity, int Parent, char State)
{
    /// <summary>The process has exited, although its parent may not have reaped it yet.</summary>
    public bool Dead => State is 'Z' or 'X';

    /// <summary>It looks dead but has another thread, as it does for a moment when a later thread calls execve(2).</summary>
    internal bool OutlivesFirstThread { get; init; }

    public bool Stopped => State == 'T';
}

/// <summary>Reads proc(5). A process may exit at any moment, so every read may find nothing.</summary>
public static class ProcFs
{
    public static ProcessEntry? Find(int pid) => ReadText($"/proc/{pid}/stat") is { } stat ? ParseStat(stat) : null;

    /// <summary>Returns the process if it is still the recorded one and has not exited.</summary>
    public static ProcessEntry? Find(ProcessIdentity identity) =>
        Find(identity.Pid) is { Dead: false } entry && entry.Identity == identity ? entry : null;

    public static IEnumerable<ProcessEntry> All() =>
        Directory
            .EnumerateDirectories("/proc")
            .Select(path =>
                int.TryParse(Path.GetFileName(path), NumberStyles.None, CultureInfo.InvariantCulture, out var pid) ? Find(pid) : null
            )
            .OfType<ProcessEntry>();

    /// <summary>
    /// Returns the identity of a process's network namespace, such as `net:[4026531840]`, or null if the process has
    /// exited.
    /// </summary>
    public static string? NetworkNamespace(int pid)
    {
        try
        {
            return new FileInfo($"/proc/{pid}/ns/net").LinkTarget;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Returns the command line of a process, or nothing if the process has exited.</summary>
    public static IReadOnlyList<string> Arguments(int pid) => ReadText($"/proc/{pid}/cmdline")?.TrimEnd('\0').Split('\0') ?? [];

    /// <summary>Returns the running processes that have exactly these arguments after the name of their program.</summary>
    internal static IEnumerable<ProcessIdentity> WithArguments(IReadOnlyList<string> arguments) =>
        All().Where(p => !p.Dead && Arguments(p.Identity.Pid).Skip(1).SequenceEqual(arguments)).Select(p => p.Identity);

    /// <summary>Returns whether one of these devices, such as /dev/loop3, is mounted in the mount namespace of a process.</summary>
    public static bool HasMounted(int pid, IReadOnlyList<string> devices) =>
        ReadText($"/proc/{pid}/mounts") is { } text
        && text.Split('\n').Any(line => devices.Any(device => line.StartsWith(device + " ", StringComparison.Ordinal)));

    /// <summary>Returns the path of a process in each cgroup hierarchy (cgroups(7), /proc/pid/cgroup).</summary>
    public static IEnumerable<string> Cgroups(int pid) =>
        ReadText($"/proc/{pid}/cgroup") is { } text
            ? text.Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(line => line.Split(':', 3))
                .Where(f => f.Length == 3)
                .Select(f => f[2])
            : [];

    /// <summary>
    /// Returns whether a process is the first one of a container and handles a signal. The kernel does not deliver a signal that
    /// such a process does not handle (pid_namespaces(7)).
    /// </summary>
    public static bool IsContainerThatHandles(int pid, int signal) =>
        ReadText($"/proc/{pid}/status") is { } status && IsContainerThatHandles(status, signal);

    /// <param name="status">Content of /proc/pid/status.</param>
    internal static bool IsContainerThatHandles(string status, int signal)
    {
        var pids = Field("NSpid").Split('\t', StringSplitOptions.RemoveEmptyEntries);
        return pids.Length > 1
            && pids[^1] == "1"
            && (ulong.Parse(Field("SigCgt").AsSpan().Trim(), NumberStyles.HexNumber, CultureInfo.InvariantCulture) >> (signal - 1) & 1)
                == 1;

        string Field(string name) =>
            status.Split('\n').First(line => line.StartsWith(name + ":", StringComparison.Ordinal))[(name.Length + 1)..];
    }

    /// <summary>
    /// Parses /proc/pid/stat. The command name is in parentheses and can contain any character, so the fields are
    /// counted from the last closing parenthesis.
    /// </summary>
    internal static ProcessEntry ParseStat(string stat)
    {
        var pid = int.Parse(stat.AsSpan(0, stat.IndexOf(' ')), CultureInfo.InvariantCulture);
        var fields = stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
        return new ProcessEntry(
            new ProcessIdentity(pid, ulong.Parse(fields[19], CultureInfo.InvariantCulture)),
            int.Parse(fields[1], CultureInfo.InvariantCulture),
            fields[0][0]
        )
        {
            OutlivesFirstThread = fields[0] is "Z" or "X" && fields[17] is not ("0" or "1"),
        };
    }

    private static string? ReadText(string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
