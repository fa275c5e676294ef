using Swarm.Engine.Exec;
using Swarm.Engine.Shim;

namespace Swarm.Engine.Containers;

/// <summary>
/// A process of `docker exec`. It is changed first by the call that starts it and then by its monitor, and may be read
/// by any thread.
/// </summary>
/// <param name="containerStart">Start time of the container's run for which the exec was created.</param>
public sealed class ExecProcess(string id, string containerId, DateTimeOffset? containerStart, ExecCreateRequest request)
{
    private int _claimed;
    private volatile ShimConnection? _control;
    private volatile int _pid;
    private volatile int _exitCode = -1;
    private readonly TaskCompletionSource _exited = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _settled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _gone = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public string Id => id;
    public string ContainerId => containerId;
    public DateTimeOffset? ContainerStart => containerStart;
    public ExecCreateRequest Request => request;

    /// <summary>Pid on the host; 0 before the start.</summary>
    public int Pid => _pid;
    public int? ExitCode => _exitCode < 0 ? null : _exitCode;
    internal ShimConnection? Control => _control;

    /// <summary>Whether its shim was killed, so that the exit code says nothing. Read it after <see cref="Gone"/>.</summary>
    internal bool IsLost { get; set; }

    /// <summary>Whether a client has started it.</summary>
    public bool IsClaimed => Volatile.Read(ref _claimed) != 0;

    /// <summary>Returns `false` if a client has already started it.</summary>
    internal bool TryClaim() => Interlocked.Exchange(ref _claimed, 1) == 0;

    /// <summary>Completes when the process has started or failed to start.</summary>
    internal Task Settled => _settled.Task;

    internal void Started(int pid, ShimConnection control)
    {
        (_control, _pid) = (control, pid);
        _settled.TrySetResult();
    }

    /// <summary>Completes when the process has ended and <see cref="ExitCode"/> is set.</summary>
    internal Task Exited => _exited.Task;

    /// <summary>Completes when the shim has ended, after the process and all its output.</summary>
    public Task Gone => _gone.Task;

    internal void CompleteGone() => _gone.TrySetResult();

    internal void Ended(int exitCode)
    {
        _exitCode = exitCode;
        _exited.TrySetResult();
        _settled.TrySetResult();
    }
}
