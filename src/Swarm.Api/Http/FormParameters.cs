using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Swarm.Api.Http;

/// <summary>
/// Moves the parameters of a form into the query, since Docker reads both: `curl -d signal=HUP` must not kill. It comes first, so that
/// the audit trail and authorization plugins see them.
/// </summary>
internal static partial class FormParameters
{
    private static readonly FormOptions Limits = new() { ValueCountLimit = 32, ValueLengthLimit = 512 * 1024 };

    internal static async Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        var request = context.Request;
        if (HasParameters(request))
        {
            try
            {
                var form = await request.ReadFormAsync(Limits, context.RequestAborted);
                request.QueryString = QueryString.Create(form) + request.QueryString;
            }
            catch (Exception e) when (e is InvalidDataException or NotSupportedException)
            {
                await context.SendErrorAsync(StatusCodes.Status400BadRequest, $"invalid form: {e.Message}");
                return;
            }
        }

        await next(context);
    }

    /// <summary>curl gives the type of a form to any body, also to JSON and archives, so the route decides.</summary>
    private static bool HasParameters(HttpRequest request) =>
        request.ContentType?.StartsWith("application/x-www-form-urlencoded", StringComparison.OrdinalIgnoreCase) == true
        && request.HasFormContentType
        && HttpMethods.IsPost(request.Method)
        && TakesNoBody().IsMatch(request.Path.Value ?? "")
        && !request.Query.ContainsKey("fromSrc");

    [GeneratedRegex(
        @"^(/v[0-9.]+)?/((containers|exec)/[^/]+/(stop|restart|kill|rename|wait|resize)|\w+/prune|images/(create|.+/(tag|push)))/?\z",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex TakesNoBody();
}
