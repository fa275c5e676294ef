namespace Swarm.Chaos.Probes;

/// <summary>Sends an HTTP request, whose status and text are the answer.</summary>
internal sealed class HttpQuestion(Connect connect, ProbeSpec spec) : IQuestion, IDisposable
{
    private const int FirstError = 400;

    private readonly HttpCall _call = new(connect);

    public async Task<string?> AskAsync(CancellationToken cancellation)
    {
        try
        {
            var (status, text) = await _call.SendAsync(spec.Http!, spec.Request, needsText: spec.Expect is not null, cancellation);
            return status < FirstError ? spec.Lack(text) : $"status {status}";
        }
        catch (Exception e) when (HttpCall.IsFailure(e))
        {
            return e is HttpRequestException { HttpRequestError: HttpRequestError.InvalidResponse }
                ? "answers, but not in HTTP: use a tcp probe"
                : e.GetBaseException().Message;
        }
    }

    public void Dispose() => _call.Dispose();
}
