namespace Swarm.Commands.Daemon;

/// <summary>
/// Reads the name by which this program was invoked. .NET only reports the executable, which is the same for every link to it.
/// </summary>
internal static class InvocationName
{
    /// <summary>Returns the name of the link, or of the file itself: dockerd, docker or swarm.</summary>
    public static string Read()
    {
        var line = File.ReadAllText("/proc/self/cmdline");
        var end = line.IndexOf('\0', StringComparison.Ordinal);
        return Path.GetFileName(end < 0 ? line : line[..end]);
    }
}
