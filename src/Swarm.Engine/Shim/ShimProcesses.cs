using Swarm.Linux;

namespace Swarm.Engine.Shim;

/// <summary>
/// The processes that the shim waits for, one after the other: the OCI runtime, the container's process that it started,
/// and the runtime that deletes the container.
/// </summary>
internal sealed class ShimProcesses(OciRuntimeProcess runtime, Epoll epoll)
{
    /// <summary>Time that a killed process may take to end.</summary>
    private const int LeftoverMilliseconds = 5000;

    private int _runtimePid,
        _deletePid,
        _session;

    /// <summary>The container's process; 0 until the runtime has started it.</summary>
    public int Pid { get; private set; }

    /// <summary>How the container's process ended; <c>null</c> before.</summary>
    public WaitStatus? Status { get; private set; }

    public bool IsRunning => Pid > 0 && Status is null;

    /// <summary>Tells when to call <see cref="ReapOrphans"/>.</summary>
    public ChildExits Exits { get; } = new();

    public bool IsDeleting => _deletePid != 0;

    /// <summary>A descriptor that is readable once the current process has ended; -1 if there is none.</summary>
    public int Watched { get; private set; } = -1;

    /// <exception cref="IOException">The runtime cannot be started.</exception>
    public void StartRuntime(ContainerStdio stdio) => _runtimePid = runtime.StartRun(stdio);

    public void WatchRuntime() => Watch(_runtimePid);

    /// <summary>Sends a signal to the container's process while it runs. An exec is killed with its children.</summary>
    public void Signal(int signal, bool isExec)
    {
        if (Pid > 0 && isExec && signal == Linux.Signal.Kill)
        {
            ProcessFamily.Kill(Pid, _session);
        }

        if (IsRunning)
        {
            ChildProcess.Signal(Pid, signal);
        }
    }

    /// <summary>Reaps adopted processes, such as the orphans of a container in the machine's PID namespace.</summary>
    public void ReapOrphans()
    {
        Exits.Reset();
        if (IsRunning)
        {
            Reap();
        }
    }

    /// <summary>Reaps the processes that have ended.</summary>
    /// <returns>
    /// How the runtime ended, if it was one of them. <see cref="Pid"/> is then set, unless the runtime failed.
    /// </returns>
    public WaitStatus? Reap()
    {
        epoll.Forget(Watched);
        FileDescriptors.Close(Watched);
        Watched = -1;
        WaitStatus? started = null;
        while (ChildProcess.ReapAny() is var (pid, status))
        {
            if (pid == _runtimePid)
            {
                (_runtimePid, started) = (-1, status);
                Pid = status.ExitCode == 0 ? OciRuntimeProcess.ReadPid() : 0;
                _session = ChildProcess.SessionOf(Pid);
            }
            else if (pid == Pid)
            {
                Status = status;
            }
            else if (pid == _deletePid)
            {
                _deletePid = 0;
            }
        }

        if (IsRunning)
        {
            Watch(Pid);
        }

        return started;
    }

    /// <summary>Deletes the container's state. Starts the runtime for it if something is left of the container.</summary>
    public void Delete()
    {
        if (!runtime.TryDelete())
        {
            _deletePid = runtime.StartDelete();
            Watch(_deletePid);
        }
    }

    /// <summary>
    /// Ends the processes that the runtime left after a failed start, and removes the empty cgroups that older versions of crun leave.
    /// </summary>
    public void DeleteFailed()
    {
        // The machine's process 1 would inherit them. If it collects no children, the container's PID namespace could never end.
        ChildProcess.EndAll(LeftoverMilliseconds);
        runtime.TryDelete();
    }

    private void Watch(int pid)
    {
        Watched = ChildProcess.OpenPidfd(pid);
        if (Watched < 0)
        {
            throw LinuxError.Of("pidfd_open", -Watched);
        }
    }
}
