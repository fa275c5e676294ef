using System.Text;
using Swarm.Linux;

namespace Swarm.Daemon.State;

/// <summary>Remembers that a leader has contradicted this manager's log, so that the log is not served after a restart either.</summary>
internal static class Divergence
{
    internal const string FileName = "diverged";

    internal static string Describe(string proof) =>
        $"its state differs from that of the other managers, as after one of their disks was set back ({proof})";

    internal static string RemedyFor(string nodeId) =>
        $"to take their state and delete this one, run on another manager: swarm node demote {nodeId}, and promote it once it is a "
        + "worker; to keep this one instead, stop the other managers and run swarm recover here";

    /// <param name="directory">The node's cluster directory.</param>
    internal static string? Load(string directory) => File.Exists(PathIn(directory)) ? File.ReadAllText(PathIn(directory)) : null;

    internal static void Save(string directory, string proof) => DurableFile.Write(PathIn(directory), Encoding.UTF8.GetBytes(proof));

    internal static void Delete(string directory) => File.Delete(PathIn(directory));

    private static string PathIn(string directory) => Path.Combine(LogIdentity.Folder(directory), FileName);
}
