using System.Text;
using System.Text.RegularExpressions;

namespace Swarm.Lab.Containers;

/// <summary>What the callers of a container get in the place of its HTTP responses.</summary>
/// <param name="Status">The status, or <c>null</c> for the real response without its end.</param>
/// <param name="Path">The beginning of the paths that are affected.</param>
public sealed partial record WrongAnswer(int? Status, TimeSpan? RetryAfter, string Path)
{
    public const string ResponseStart = "HTTP/1.";

    /// <summary>A segment with this much data fits into a packet of any overlay network.</summary>
    private const int MaxData = 1000;

    public override string ToString() =>
        (Status is null ? "a response that ends early" : $"status {Status}") + (Path == "/" ? "" : $" for {Path}");

    /// <summary>Returns the segments to send for one that a chosen connection has lost. Each carries all that this needs to know.</summary>
    public IEnumerable<TcpSegment> Replace(TcpSegment lost)
    {
        var text = Encoding.Latin1.GetString(lost.Data);
        if (Status is null && text.StartsWith(ResponseStart, StringComparison.Ordinal))
        {
            return Shorten(lost, text);
        }

        if (Status is not null && PayloadMatch.Methods.Any(method => text.StartsWith(method + " /", StringComparison.Ordinal)))
        {
            // The server sees a caller that has closed its connection between two requests.
            var response = Response(isHead: text.StartsWith("HEAD", StringComparison.Ordinal));
            return [lost.Reply().Instead(TcpFlags.Push | TcpFlags.Fin, response), lost.Instead(TcpFlags.Fin, [])];
        }

        // The caller may still send a body, and then closes the connection.
        return lost.End == lost.Sequence ? [] : [lost.Reply()];
    }

    /// <summary>No caller could notice the early end of a response that has no length, so its connection is reset instead.</summary>
    private static IEnumerable<TcpSegment> Shorten(TcpSegment first, string text)
    {
        var head = HeadWithLength().Match(text);
        var next = first;
        foreach (var data in first.Data[..((head.Length + text.Length) / 2)].Chunk(MaxData))
        {
            var part = next.Instead(TcpFlags.Push, data);
            next = part with { Sequence = part.End };
            yield return part;
        }

        yield return next.Instead(head.Success ? TcpFlags.Fin : TcpFlags.Reset, []);
    }

    /// <summary>RFC 9112, 6.3 names the responses without a body.</summary>
    private byte[] Response(bool isHead)
    {
        var body = isHead || Status is 204 or 304 ? "" : $"swarm chaos: status {Status}\n";
        var retry = RetryAfter is { } wait ? $"Retry-After: {Math.Ceiling(wait.TotalSeconds):0}\r\n" : "";
        var headers = $"{retry}Content-Type: text/plain\r\nContent-Length: {body.Length}\r\nConnection: close\r\n";
        return Encoding.ASCII.GetBytes($"HTTP/1.1 {Status} Chaos\r\n{headers}\r\n{body}");
    }

    [GeneratedRegex(@"\A(.+\r\n)*(Content-Length: *[1-9]|Transfer-Encoding:.*chunked).*\r\n(.+\r\n)*\r\n", RegexOptions.IgnoreCase)]
    private static partial Regex HeadWithLength();
}
