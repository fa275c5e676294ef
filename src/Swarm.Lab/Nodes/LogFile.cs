using System.Text;

namespace Swarm.Lab.Nodes;

/// <summary>Reads a daemon's log while the daemon writes it.</summary>
public static class LogFile
{
    /// <summary>Maximum number of bytes that are read from the end of the log.</summary>
    private const int MaxTailBytes = 1024 * 1024;

    public static IReadOnlyList<string> Tail(string path, int lines)
    {
        if (!File.Exists(path))
        {
            return [];
        }

        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        file.Seek(-Math.Min(file.Length, MaxTailBytes), SeekOrigin.End);
        using var reader = new StreamReader(file, Encoding.UTF8);
        return [.. reader.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries).TakeLast(lines)];
    }

    /// <summary>Adds the log of a node that is being deleted to the directory in SWARM_LAB_LOGS, if there is one.</summary>
    internal static void Keep(string path, string name)
    {
        var directory = Environment.GetEnvironmentVariable("SWARM_LAB_LOGS");
        if (Directory.Exists(directory) && File.Exists(path))
        {
            File.AppendAllBytes(Path.Combine(directory, name + ".log"), File.ReadAllBytes(path));
        }
    }
}
