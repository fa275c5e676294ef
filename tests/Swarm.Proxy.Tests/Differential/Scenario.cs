namespace Swarm.Proxy.Tests.Differential;

/// <summary>When each end sends. A pause lasts until the other end has seen something, so a proxy that holds bytes back hangs.</summary>
internal enum Flow
{
    AtOnce,

    /// <summary>Each end pauses after its head, and in the middle of its body.</summary>
    Paused,

    /// <summary>The task answers first. The client then sends the second half of its body.</summary>
    Accepted,

    /// <summary>The task answers first, and closes without reading the body.</summary>
    Refused,

    /// <summary>The client then sends bytes and ends its half, and only then the task sends its own.</summary>
    Upgraded,
}

internal enum Framing
{
    None,
    Length,
    Chunks,
    Close,
}

/// <summary>A request or a response. Bodies are Latin-1 text, which holds any bytes.</summary>
internal sealed record Message(string Line, string[] Headers, Framing Framing, string Body, string[] Trailers);

/// <summary>A request and its answer, made from a seed.</summary>
internal sealed class Scenario
{
    private static readonly string[] Segments =
    [
        "a",
        "",
        ".",
        "..",
        "%2e%2E",
        "%2F",
        "%252f",
        "%C3%A9",
        "%ff",
        "%",
        "a;b=c",
        "+",
        "{|}",
        "\\",
        "~:@",
    ];
    private static readonly string[] Values =
    [
        "1",
        "",
        "a,b ,  c",
        "\"q\"; x=\\",
        "caf\u00c3\u00a9\u00ff",
        "a\tb",
        "Mon, 1 Jan 2001",
        "TEXT/html;q=1",
    ];

    private static readonly string[] RequestNames =
    [
        "Accept",
        "User-Agent",
        "Cookie",
        "Authorization",
        "Range",
        "If-Match",
        "traceparent",
        "X_Own",
        "Via",
    ];
    private static readonly string[] ResponseNames =
    [
        "Set-Cookie",
        "Server",
        "Location",
        "Content-Type",
        "Content-Encoding",
        "Strict-Transport-Security",
        "WWW-Authenticate",
        "X_Own",
    ];

    private readonly Random _random;

    /// <param name="version">1.0, 1.1 or 2. The scenario has only what that version, and .NET's client for 2, can express.</param>
    internal Scenario(int seed, string version)
    {
        (_random, Version) = (new Random(seed), version);
        IsTls = Pick(true, false);
        Flow = Pick(
            Flow.AtOnce,
            Flow.AtOnce,
            Flow.Paused,
            Flow.Paused,
            Flow.Accepted,
            Flow.Refused,
            version == "1.1" ? Flow.Upgraded : Flow.Paused
        );
        Method = Flow is Flow.AtOnce or Flow.Paused
            ? Pick("GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "PROPFIND", "m-Search")
            : "POST";
        var path = string.Join('/', _random.GetItems(Segments, _random.Next(5)));
        Target = $"/{path}{Pick("", "?", "?a=%26&b=/../", "?a[]=%zz+", "?" + new string('q', 20_000))}";
        var chunks = version == "1.0" ? Framing.Length : Framing.Chunks;
        var mayLackBody = version == "1.1" ? !IsEarly : Method is "GET" or "HEAD" or "DELETE" or "OPTIONS";
        string[] upgrade = Flow == Flow.Upgraded ? ["Connection: Upgrade", "Upgrade: " + Pick("websocket", "tcp", "DERP", "SPDY/3.1")] : [];
        Request = MessageOf(
            $"{Method} {Target} HTTP/{(version == "1.0" ? version : "1.1")}",
            ["Host: shop.test", .. upgrade, .. Headers(RequestNames, mayRepeat: version != "2")],
            Pick(Framing.Length, chunks, mayLackBody ? Framing.None : Framing.Length),
            hasTrailers: version == "1.1"
        );
        var status = Flow switch
        {
            Flow.Upgraded => 101,
            Flow.Accepted => 202,

            // .NET's client splits the challenges of a 401 before it shows them.
            Flow.Refused => Pick(307, version == "2" ? 403 : 401, 413),
            _ => Pick(200, 200, 204, 206, 302, 304, 404, 500, 502, 599),
        };
        var framing = Pick(Framing.Length, IsEarly ? chunks : Framing.Chunks, IsEarly ? Framing.Length : Framing.Close);
        Response = MessageOf(
            $"HTTP/1.1 {status} {Pick("OK", "In Other Words")}",
            [.. upgrade, .. Headers(ResponseNames, mayRepeat: true)],
            status is 101 or 204 or 304 ? Framing.None : framing,
            hasTrailers: version != "1.0"
        );
        Tunnelled = Bytes();
    }

    internal string Version { get; }

    internal bool IsTls { get; }

    internal Flow Flow { get; }

    internal bool IsEarly => Flow is Flow.Accepted or Flow.Refused;

    internal string Method { get; }

    internal string Target { get; }

    internal Message Request { get; }

    internal Message Response { get; }

    internal bool HasResponseBody => Method != "HEAD" && Response.Framing != Framing.None;

    internal string Tunnelled { get; }

    public override string ToString() =>
        $"HTTP/{Version}, TLS {IsTls}, {Flow}, {Method} with {Request.Framing}, {Response.Line} with {Response.Framing}";

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    private Message MessageOf(string line, string[] headers, Framing framing, bool hasTrailers) =>
        new(line, headers, framing, BodyOf(framing), hasTrailers && Pick(true, false) ? ["Checksum: 7"] : []);

    /// <summary>HTTP/2 cannot tell an empty body of unknown length from none.</summary>
    private string BodyOf(Framing framing) => framing == Framing.None ? "" : Bytes().PadRight(Version == "2" ? 1 : 0);

    /// <summary>The bodies of an early answer fit into the sockets, because neither end reads while it sends.</summary>
    private string Bytes()
    {
        var bytes = new byte[IsEarly ? Pick(2, 5000) : Pick(0, 1, 100, 4096, _random.Next(200_000))];
        _random.NextBytes(bytes);
        return System.Text.Encoding.Latin1.GetString(bytes);
    }

    private IEnumerable<string> Headers(string[] names, bool mayRepeat)
    {
        var chosen = _random.GetItems(names, _random.Next(7));
        string[] large = Pick<string[]>(
            [],
            [],
            ["Large: " + new string('a', 64_000)],
            [.. Enumerable.Range(0, 300).Select(n => $"N{n}: {n}")]
        );
        return (mayRepeat ? chosen : chosen.Distinct()).Select(name => $"{name}: {Pick(Values)}").Concat(large);
    }
}
