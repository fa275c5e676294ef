using Swarm.Model;

namespace Swarm.Cli.Services;

/// <summary>What the status of an update says, also if its engine is too old to have fields for it.</summary>
/// <param name="HasCause">Whether it has failed, so that a rollback is none that a user asked for.</param>
internal sealed record UpdateFacts(UpdateObstacle Wait, bool HasCause, int FailedSlots)
{
    internal static UpdateFacts Of(Api.Wire.UpdateStatus? status)
    {
        if (status?.ToRevision is null)
        {
            var message = status?.Message ?? "";
            return new(OlderTexts.WaitOf(message), OlderTexts.CauseOf(message).Cause != UpdateCause.None, OlderTexts.FailuresOf(message));
        }

        var wait = Enum.TryParse<UpdateObstacle>(status.Wait ?? nameof(UpdateObstacle.None), out var known) ? known : UpdateObstacle.Other;
        return new(wait, status.Cause is not null, status.FailedSlots ?? 0);
    }
}
