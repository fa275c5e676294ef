namespace Swarm.Cli.Services;

/// <summary>Flags that control whether a command waits until services have converged.</summary>
internal sealed class WaitFlags(FlagSet flags, bool detaches = false, bool isScaling = false)
{
    private readonly Flag<bool> _detach = flags.Switch("detach", 'd', "Do not wait for the services to converge", detaches);
    private readonly Flag<bool> _quiet = flags.Switch("quiet", 'q', "Do not show the progress");

    public bool IsQuiet => _quiet.Value;

    public bool Detaches => _detach.Value;

    /// <param name="before">The services as the command read them before it changed them.</param>
    /// <returns>The exit status: 1 if a service does not converge.</returns>
    public Task<int> WaitAsync(
        Session session,
        IEnumerable<string> services,
        CancellationToken cancellation,
        bool isRollback = false,
        bool isForced = false,
        IReadOnlyList<Api.Wire.Service>? before = null,
        bool isQuiet = false
    ) =>
        _detach.Value
            ? Task.FromResult(0)
            : new ServiceWait(session) { IsScaling = isScaling, Before = before ?? [] }.WaitAsync(
                services,
                isQuiet || _quiet.Value,
                cancellation,
                isRollback,
                isForced
            );
}
