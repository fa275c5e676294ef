using Swarm.Chaos.Yaml;

namespace Swarm.Chaos.Probes;

/// <summary>Sends an HTTP request, whose status and text are the answer.</summary>
internal sealed class HttpQuestion(Connect connect, ProbeSpec spec) : IQuestion, IDisposable
{
    private const int FirstRedirect = 300;

    private readonly int _firstError = spec.AcceptsClientErrors ? 500 : 400;
    private readonly HttpCall _call = new(connect);

    public static List<ProbeSpec> Read(YamlMap map) => [.. map.TextsOrNull("http")!.Select(text => Read(map, text))];

    public async Task<string?> AskAsync(CancellationToken cancellation)
    {
        try
        {
            var (status, text) = await _call.SendAsync(spec.Http!, spec.Request, needsText: spec.Expect is not null, cancellation);
            if (status < FirstRedirect)
            {
                return spec.Lack(text);
            }

            return status < _firstError && spec.Lack(text) is null ? null : $"status {status}";
        }
        catch (Exception e) when (HttpCall.IsFailure(e))
        {
            return e is HttpRequestException { HttpRequestError: HttpRequestError.InvalidResponse }
                ? "answers, but not in HTTP: use a tcp probe"
                : e.GetBaseException().Message;
        }
    }

    public void Dispose() => _call.Dispose();

    private static ProbeSpec Read(YamlMap map, string text)
    {
        var (request, address) = (CallReader.Request(map), CallReader.Address(map, text));
        var method = request.Method == HttpOptions.Get.Method ? "" : request.Method + " ";
        var probe = ProbeLimits.Request.Read(map, $"http {method}{address.Authority}{address.PathAndQuery.TrimEnd('/')}");
        return probe with
        {
            Http = address,
            Request = request,
            Expect = map.TextOrNull("expect"),
            AcceptsClientErrors = map.Says("accept", "4xx"),
        };
    }
}
