using System.Text.RegularExpressions;

namespace Swarm.Linux;

/// <summary>A line of proc_pid_mountinfo(5).</summary>
/// <param name="Root">The part of the file system that is mounted here, or the identity of a namespace: net:[4026531840].</param>
/// <param name="IsShared">Whether mounts below it propagate to its peers.</param>
public sealed partial record MountInfo(string Root, string Target, string Type, bool IsReadOnly, bool IsShared)
{
    public static List<MountInfo> Read() => ParseTable(File.ReadAllText("/proc/self/mountinfo"));

    /// <summary>Reads the table of a thread that has entered another mount namespace.</summary>
    public static List<MountInfo> ReadOfThread() => ParseTable(File.ReadAllText("/proc/thread-self/mountinfo"));

    /// <summary>Only a newline ends a line. The kernel does not escape a carriage return.</summary>
    public static List<MountInfo> ParseTable(string text) => [.. text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(Parse)];

    /// <summary>The fields are id, parent, device, root, target, options, optional fields, "-", type, source and options.</summary>
    public static MountInfo Parse(string line)
    {
        var fields = line.Split(' ');
        var separator = Array.IndexOf(fields, "-", 6);
        var isShared = fields[6..separator].Any(field => field.StartsWith("shared:", StringComparison.Ordinal));
        return new(Unescape(fields[3]), Unescape(fields[4]), fields[separator + 1], fields[5].Split(',').Contains("ro"), isShared);
    }

    private static string Unescape(string field) => Escape().Replace(field, match => $"{(char)Convert.ToInt32(match.Value[1..], 8)}");

    /// <summary>Space, tab, newline and backslash are written as three octal digits.</summary>
    [GeneratedRegex(@"\\[0-7]{3}")]
    private static partial Regex Escape();
}
