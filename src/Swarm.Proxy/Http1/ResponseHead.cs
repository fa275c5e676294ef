using System.Globalization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;

namespace Swarm.Proxy.Http1;

/// <summary>The status and the headers of a task's response (RFC 9112). Its errors never quote the task's bytes.</summary>
internal sealed class ResponseHead
{
    private readonly List<(string Name, string Value)> _fields;
    private readonly StringValues _connection;
    private readonly string _reason;

    /// <exception cref="InvalidDataException">The status or the framing is invalid.</exception>
    internal ResponseHead(string statusLine, List<(string Name, string Value)> fields)
    {
        if (
            statusLine.Split(' ', 3, StringSplitOptions.RemoveEmptyEntries)
                is not [var version, [>= '1' and <= '9', >= '0' and <= '9', >= '0' and <= '9'] code, .. var reason]
            || !int.TryParse(code, NumberStyles.None, CultureInfo.InvariantCulture, out var status)
        )
        {
            throw new InvalidDataException("its answer has no valid status");
        }

        (_fields, Status, _reason) = (fields, status, reason is [var text] ? Fields.Printable(text) : "");
        _connection = ValuesOf("Connection");
        var (codings, lengths) = (ValuesOf("Transfer-Encoding"), ValuesOf("Content-Length"));
        IsChunked = codings.Count > 0 && !codings.ToString().Is("identity");
        if (IsChunked && !codings.All(coding => coding!.Is("chunked")))
        {
            throw new InvalidDataException("its answer has a Transfer-Encoding other than chunked");
        }

        Length = IsChunked ? null : LengthOf(lengths);
        var isAmbiguous =
            (IsChunked && lengths.Count > 0) || (Status == 204 && (IsChunked || Length > 0)) || (Status == 205 && Length != 0);
        KeepsConnection = version == "HTTP/1.1" && !_connection.Lists("close") && !isAmbiguous;
    }

    internal int Status { get; }

    internal bool IsChunked { get; }

    internal long? Length { get; }

    internal bool KeepsConnection { get; }

    internal bool AllowsBody => Status is not (101 or 204 or 205 or 304);

    internal void CopyTo(TaskRequest request)
    {
        var response = request.Context.Response;
        response.StatusCode = Status;
        request.Context.Features.GetRequiredFeature<IHttpResponseFeature>().ReasonPhrase = System.Text.Ascii.IsValid(_reason)
            ? _reason
            : null;
        var headers = response.Headers;
        foreach (var (name, value) in _fields)
        {
            // Alt-Svc would name ports of the task, which clients cannot reach.
            if (Fields.IsCopied(name, _connection) && !name.Is("Alt-Svc"))
            {
                headers[name] = StringValues.Concat(headers[name], value);
            }
        }

        response.ContentLength = AllowsBody || Status == StatusCodes.Status304NotModified ? Length : null;
        if (Status is StatusCodes.Status101SwitchingProtocols or StatusCodes.Status426UpgradeRequired && !request.IsHttp2)
        {
            headers.Upgrade = ValuesOf("Upgrade");
        }
    }

    /// <summary>A length may be repeated, if it is the same (RFC 9110, section 8.6).</summary>
    private static long? LengthOf(StringValues values)
    {
        long? length = null;
        foreach (var text in values.ToString().Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            if (!long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var one) || (length ??= one) != one)
            {
                throw new InvalidDataException("its answer has an invalid Content-Length");
            }
        }

        return length;
    }

    private StringValues ValuesOf(string wanted)
    {
        var values = StringValues.Empty;
        foreach (var (name, value) in _fields)
        {
            values = name.Is(wanted) ? StringValues.Concat(values, value) : values;
        }

        return values;
    }
}
