using System.Net;
using Swarm.Api.Client;
using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Workloads;

/// <summary>
/// Decides whether a write can still take effect after an error response. Only errors that managers return before they
/// propose a change, or when the log itself rejects the proposal, rule that out; every other error is ambiguous. See
/// Swarm.Manager/Control/Requests/Commits.cs and Swarm.Api/Http/ErrorMiddleware.cs.
/// </summary>
public static class Answers
{
    /// <summary>Messages of 503 responses that were sent before anything was proposed.</summary>
    private static readonly string[] NotProposed = ["does not have a leader", "not a swarm manager", "needs to be unlocked"];

    public static Outcome Classify(Exception answer) =>
        answer switch
        {
            EngineClientException refusal => Classify(refusal.Status, refusal.Message),

            // The connection was refused or the socket does not exist, so no data was sent.
            EngineUnreachableException { InnerException: HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError } } =>
                Outcome.Failed,
            _ => Outcome.Unknown,
        };

    internal static Outcome Classify(HttpStatusCode status, string message) =>
        (int)status switch
        {
            >= 400 and < 500 or 501 => Outcome.Failed,
            503 when NotProposed.Any(text => message.Contains(text, StringComparison.Ordinal)) => Outcome.Failed,
            _ => Outcome.Unknown,
        };
}
