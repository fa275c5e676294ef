using Swarm.Chaos.Access;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Probes;

namespace Swarm.Chaos.Running;

/// <summary>A command that judges the application in the end. It is tried before the faults, so that its own mistakes show.</summary>
internal sealed class Invariant(CommandSpec command, RunCommand run, TimeProvider time)
{
    /// <summary>The exit statuses of a shell for a program that it cannot execute or find (POSIX, "Exit Status for Commands").</summary>
    private const int NotExecutable = 126,
        NotFound = 127;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private bool _hasPassed;

    public async Task TryAsync(TimeSpan limit, CancellationToken cancellation) =>
        _hasPassed = (await RunAsync(limit, cancellation)).Verdict == Verdict.Held;

    public async Task<Finding> CheckAsync(CancellationToken cancellation)
    {
        var found = await RunAsync(Limit, cancellation);
        return found.Verdict == Verdict.Violated && !_hasPassed
            ? Finding.Unknown(found.Property, $"{found.Summary}, but it did not pass before the faults either", found.Details)
            : found;
    }

    private async Task<Finding> RunAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        var property = $"invariant {command}";
        using var limit = new CancellationTokenSource(timeout, time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            var (status, output) = await run(command, both.Token);
            var lines = output.Split('\n', StringSplitOptions.RemoveEmptyEntries).TakeLast(Finding.MaxDetails);
            if (status is NotExecutable or NotFound)
            {
                return Finding.Unknown(property, $"exit status {status}: a program is missing or cannot be executed", lines);
            }

            return new Finding(property, status == 0 ? Verdict.Held : Verdict.Violated, $"exit status {status}", [.. lines]);
        }
        catch (Exception e) when (e is IOException || (ClusterAccess.IsNoAnswer(e) && !cancellation.IsCancellationRequested))
        {
            return Finding.Unknown(property, $"did not run to its end: {e.Message}");
        }
    }
}
