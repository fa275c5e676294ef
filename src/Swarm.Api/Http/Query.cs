using System.Globalization;
using Microsoft.AspNetCore.Http;
using Swarm.Images;

namespace Swarm.Api.Http;

/// <summary>Reads query parameters with Docker's rules.</summary>
public static class Query
{
    /// <summary>
    /// Returns <c>false</c> for an empty value, 0, no, false and none, and <c>true</c> for anything else.
    /// </summary>
    public static bool QueryBool(this HttpContext context, string name, bool fallback = false) =>
        context.Request.Query.ContainsKey(name)
            ? context.QueryString(name).Trim().ToLowerInvariant() is not ("" or "0" or "no" or "false" or "none")
            : fallback;

    /// <summary>Returns the first value, or an empty string if there is none.</summary>
    public static string QueryString(this HttpContext context, string name) => context.Request.Query[name] is [{ } first, ..] ? first : "";

    /// <summary>Returns all values of a repeatable parameter.</summary>
    public static IReadOnlyList<string> QueryStrings(this HttpContext context, string name) =>
        [.. context.Request.Query[name].Where(value => !string.IsNullOrEmpty(value)).Select(value => value!)];

    /// <exception cref="EngineException">400: the value is not a number.</exception>
    public static long? QueryInt(this HttpContext context, string name)
    {
        var text = context.QueryString(name);
        if (text.Length == 0)
        {
            return null;
        }

        return long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value)
            ? value
            : throw EngineException.BadRequest($"strconv.ParseInt: parsing \"{text}\": invalid syntax");
    }

    /// <summary>Returns the version of the object that an update is based on.</summary>
    /// <param name="kind">The kind of object, for the error message.</param>
    /// <exception cref="EngineException">400: the parameter is missing or not a number.</exception>
    public static long QueryVersion(this HttpContext context, string kind)
    {
        var text = context.QueryString("version");
        return long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var version)
            ? version
            : throw EngineException.BadRequest($"invalid {kind} version '{text}': strconv.ParseUint: parsing \"{text}\": invalid syntax");
    }

    /// <summary>Reads a boolean strictly, like Go's ParseBool. Docker does this for its newer parameters.</summary>
    /// <exception cref="EngineException">400: the value is not a boolean.</exception>
    public static bool QueryParsedBool(this HttpContext context, string name) =>
        context.QueryString(name) switch
        {
            "" or "0" or "f" or "F" or "FALSE" or "false" or "False" => false,
            "1" or "t" or "T" or "TRUE" or "true" or "True" => true,
            var other => throw EngineException.BadRequest($"invalid value for {name}: {other}"),
        };

    /// <summary>Returns a parameter of the route, such as {id}.</summary>
    public static string RouteString(this HttpContext context, string name) => context.Request.RouteValues[name] as string ?? "";

    /// <summary>Returns the API version that the client requested.</summary>
    public static ApiVersion ApiVersion(this HttpContext context) => VersionPrefix.Of(context);
}
