using Swarm.Model;

namespace Swarm.Cli.Services;

/// <summary>What the status of an update says.</summary>
/// <param name="HasCause">Whether it has failed, so that a rollback is none that a user asked for.</param>
internal sealed record UpdateFacts(UpdateObstacle Wait, bool HasCause, int FailedSlots)
{
    internal static UpdateFacts Of(Api.Wire.UpdateStatus? status)
    {
        var wait = Enum.TryParse<UpdateObstacle>(status?.Wait ?? nameof(UpdateObstacle.None), out var known) ? known : UpdateObstacle.Other;

        // Docker's daemon has no revisions, and names a cause only in its message.
        var namesCause = status is { ToRevision: null, Message: { } message } && message.Contains(" due to ", StringComparison.Ordinal);
        return new(wait, status?.Cause is not null || namesCause, status?.FailedSlots ?? 0);
    }
}
