using System.Net;
using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Rpc.Images;
using Swarm.Security.Audit;
using Swarm.Security.Strangers;
using Swarm.Store;

namespace Swarm.Manager.Features.Updates;

/// <summary>Answers the webhooks that nodes pass on.</summary>
public sealed class UpdateHooks(ImageFollower follower, AuditTrail audit, TimeProvider time) : IUpdateHooks
{
    private const string Action = "webhook";

    private readonly FailedLogins _failures = new(Action, audit, time);

    public UpdateHooks(ImageFollower follower)
        : this(follower, AuditTrail.None, TimeProvider.System) { }

    /// <summary>Returns the HTTP status with which a webhook reports a check.</summary>
    public static int StatusOf(TagCheck check) =>
        check.Outcome switch
        {
            TagOutcome.Failed => 502,
            TagOutcome.Blocked => 409,
            _ => 200,
        };

    public async Task<UpdateHookResponse> CallHookAsync(UpdateHookRequest request, CancellationToken cancellation)
    {
        try
        {
            var check = await follower.CallHookAsync(request.Service, request.Token, cancellation);
            var outcome = check.Outcome.ToString().ToLowerInvariant();
            audit.Add(
                AuditTopic.Registry,
                new AuditRecord
                {
                    Who = "holder of the token",
                    From = request.Address,
                    Action = Action,
                    Details = $"service={request.Service}",
                    Result = outcome,
                }
            );
            return new() { Status = StatusOf(check), Text = check.Reason.Length > 0 ? $"{outcome}: {check.Reason}" : outcome };
        }
        catch (ControlException wrong) when (wrong.Status == 403)
        {
            var hadAttempts = _failures.Add(IPAddress.TryParse(request.Address, out var address) ? address : null, "", "unknown");
            return new() { Status = hadAttempts ? wrong.Status : 429, Text = wrong.Message };
        }
        catch (Exception e) when (e is ControlException or NoLeaderException)
        {
            return new() { Status = (e as ControlException)?.Status ?? 503, Text = e.Message };
        }
    }
}
