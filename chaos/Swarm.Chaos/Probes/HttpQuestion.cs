using Swarm.Chaos.Yaml;
using Swarm.Linux;

namespace Swarm.Chaos.Probes;

/// <summary>Sends an HTTP request, whose status and text are the answer.</summary>
internal sealed class HttpQuestion(Connect connect, ProbeSpec spec) : IQuestion, IDisposable
{
    private const int FirstRedirect = 300,
        FirstServerError = 500,
        ReasonLength = 120;

    private readonly int _firstError = spec.AcceptsClientErrors ? FirstServerError : 400;
    private readonly HttpCall _call = new(connect);
    private readonly UsualStatuses _usual = new();

    public string? Doubt => _usual.Doubt;

    /// <summary>Whether an error is a server's own response. A gateway sends 502 and 504 for one that is still starting, or late.</summary>
    public static bool IsResponse(string? error) => error?.Split([' ', ','], 3) is ["status", not ("502" or "504"), ..];

    public static List<ProbeSpec> Read(YamlMap map) => [.. map.TextsOrNull("http")!.Select(text => Read(map, text))];

    public async Task<string?> AskAsync(CancellationToken cancellation)
    {
        try
        {
            var (status, text) = await _call.SendAsync(spec.Http!, spec.Request, needsText: spec.Expect is not null, cancellation);
            if (spec.Lack(text) is { } lack && status < FirstRedirect)
            {
                return lack;
            }

            return status < _firstError && spec.Lack(text) is null ? _usual.Judge(status) : $"status {status}{Reason(status, text)}";
        }
        catch (Exception e) when (HttpCall.IsFailure(e))
        {
            return e is HttpRequestException { HttpRequestError: HttpRequestError.InvalidResponse }
                ? "answers, but not in HTTP: use a tcp probe"
                : e.GetBaseException().Message;
        }
    }

    public void EndBaseline() => _usual.EndBaseline();

    public void Dispose() => _call.Dispose();

    /// <summary>A server's error often names its cause, unless it is a page of HTML.</summary>
    private static string Reason(int status, string body)
    {
        if (status < FirstServerError)
        {
            return "";
        }

        var start = UrlPasswords.Mask(body).Take(ReasonLength).Select(letter => char.IsControl(letter) ? ' ' : letter);
        return string.Concat(start).Trim() is [not '<', ..] text ? $" {text}" : "";
    }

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
