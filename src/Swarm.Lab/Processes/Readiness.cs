using Swarm.Linux;

namespace Swarm.Lab.Processes;

/// <summary>Tells the command that starts a process of a lab that this process is ready, by one byte in a pipe.</summary>
public static class Readiness
{
    /// <summary>The descriptor of the pipe in the started process.</summary>
    internal const int Descriptor = DetachedProcess.FirstInherited + 1;

    /// <summary>Time within which a process is ready, even on an overloaded machine.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);

    public static void Report()
    {
        FileDescriptors.Write(Descriptor, [1]);
        FileDescriptors.Close(Descriptor);
    }

    /// <summary>
    /// Returns false if the process exits before it is ready, or takes too long. The end of the pipe does not show the exit, because a
    /// child of the process may keep it open.
    /// </summary>
    internal static bool Wait(int pipe, ProcessIdentity process)
    {
        using var handle = PidFd.Open(process);
        handle?.WaitExitOrInput(pipe, Limit);
        return FileDescriptors.Available(pipe) > 0;
    }
}
