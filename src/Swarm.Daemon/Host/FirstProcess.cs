using Swarm.Engine.Init;
using Swarm.Linux;

namespace Swarm.Daemon.Host;

/// <summary>
/// As process 1 of a container, .NET reaps all children, and so takes the exit status of those that the daemon waits for. The daemon
/// hands that place to the init of containers, which starts it again, forwards signals and reaps the orphans.
/// </summary>
internal static class FirstProcess
{
    /// <summary>Returns <c>null</c> for any other process, and the reason if the init cannot run.</summary>
    internal static string? HandOver(string dataRoot)
    {
        if (Environment.ProcessId != 1)
        {
            return null;
        }

        if (Environment.GetEnvironmentVariable("LISTEN_PID") is not null)
        {
            return "the inherited sockets belong to this process";
        }

        try
        {
            var command = File.ReadAllText("/proc/self/cmdline")[..^1].Split('\0');
            return ChildProcess.Replace([InitProgram.Find(configured: "", dataRoot), "--", .. command]);
        }
        catch (IOException e)
        {
            return e.Message;
        }
    }
}
