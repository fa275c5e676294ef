using Swarm.Chaos.Histories;
using Swarm.Chaos.Probes;

namespace Swarm.Chaos.Stores;

/// <summary>Performs each operation by its own command or HTTP request.</summary>
internal sealed class CallConnection(IReadOnlyDictionary<string, CallSpec> calls, Connect connect, RunCommand run) : IStoreConnection
{
    private const int NotFound = 404,
        RequestTimeout = 408;

    private readonly HttpCall _http = new(connect);

    public Task<StoreAnswer> AskAsync(StoreRequest request, CancellationToken cancellation)
    {
        if (request.Verb == StoreRequest.Setup)
        {
            return Task.FromResult(new StoreAnswer(Outcome.Ok, "")); // the scenario has its own `setup` for commands
        }

        var call = calls[request.Verb];
        return call.Command is null ? SendAsync(call, request, cancellation) : RunAsync(call, request, cancellation);
    }

    public void Dispose() => _http.Dispose();

    /// <summary>A command that fails may have lost only the answer, so its exit status never says that nothing happened.</summary>
    private async Task<StoreAnswer> RunAsync(CallSpec call, StoreRequest request, CancellationToken cancellation)
    {
        var (status, output) = await run(call.Command! with { Arguments = [.. call.Command.Arguments.Select(request.Fill)] }, cancellation);
        if (output.Length >= HttpCall.MaxAnswer)
        {
            return new StoreAnswer(Outcome.Unknown, $"the output is longer than {HttpCall.MaxAnswer >> 20} MiB");
        }

        return Judge(call, request, status == 0 ? Outcome.Ok : Outcome.Unknown, output, CommandQuestion.Failure(status, output));
    }

    private async Task<StoreAnswer> SendAsync(CallSpec call, StoreRequest request, CancellationToken cancellation)
    {
        var options = call.Request with
        {
            Body = call.Request.Body is { } body ? request.Fill(body) : null,
            Headers = call.Request.Headers.ToDictionary(header => header.Key, header => request.Fill(header.Value)),
        };
        try
        {
            var (status, text) = await _http.SendAsync(new Uri(request.Fill(call.Http!)), options, needsText: true, cancellation);
            if (status == NotFound && (request.ReturnsOne || request.ReturnsMany))
            {
                return new StoreAnswer(Outcome.Ok, "");
            }

            var outcome = status switch
            {
                >= 200 and < 300 => Outcome.Ok,
                >= 400 and < 500 and not RequestTimeout => Outcome.Failed,
                _ => Outcome.Unknown,
            };
            return Judge(call, request, outcome, text, $"status {status} {text}");
        }
        catch (Exception e) when (HttpCall.IsFailure(e))
        {
            return new StoreAnswer(Outcome.Unknown, e.GetBaseException().Message);
        }
    }

    /// <summary>Lets the text of an answer overrule its status.</summary>
    private static StoreAnswer Judge(CallSpec call, StoreRequest request, Outcome byStatus, string text, string failure)
    {
        if (call.Refused is { } refusal && text.Contains(request.Fill(refusal), StringComparison.Ordinal))
        {
            return new StoreAnswer(Outcome.Failed, failure);
        }

        if (byStatus == Outcome.Ok && call.Expect is { } success && !text.Contains(request.Fill(success), StringComparison.Ordinal))
        {
            return new StoreAnswer(Outcome.Unknown, $"the answer lacks '{success}': {text}");
        }

        return new StoreAnswer(byStatus, byStatus == Outcome.Ok ? text : failure);
    }
}
