using System.Globalization;
using Microsoft.AspNetCore.Http;
using Swarm.Api.Http;
using Swarm.Images;
using Swarm.Images.Images;

namespace Swarm.Api.Images;

/// <summary>The endpoint of <c>docker search</c>.</summary>
internal static class ImageSearchEndpoint
{
    private const int DefaultLimit = 25,
        MaxLimit = 100;

    public static async Task SearchAsync(HttpContext context, ImageStore images)
    {
        var limit = context.QueryInt("limit") is { } given and not 0 ? given : DefaultLimit;
        if (limit is < 1 or > MaxLimit)
        {
            throw EngineException.BadRequest($"limit {limit} is outside the range of [1, {MaxLimit}]");
        }

        var filters = Filters.Read(context, "is-automated", "is-official", "stars");
        var (isAutomated, isOfficial) = (filters.Bool("is-automated"), filters.Bool("is-official"));
        var stars = filters["stars"].Select(Stars).DefaultIfEmpty().Max();
        var auth = context.Request.Headers["X-Registry-Auth"].ToString();
        var found = await images.Registries.SearchAsync(context.QueryString("term"), (int)limit, auth, context.RequestAborted);
        var items = found
            .Where(one => one.Stars >= stars && (isOfficial ?? one.IsOfficial) == one.IsOfficial && isAutomated != true)
            .Select(one => new SearchItem(one.Stars, one.IsOfficial, one.Name, one.Description));
        await context.WriteJsonAsync([.. items], ImageWireJson.Default.ListSearchItem);
    }

    private static int Stars(string text) =>
        int.TryParse(text, CultureInfo.InvariantCulture, out var stars)
            ? stars
            : throw EngineException.BadRequest($"invalid filter 'stars={text}'");
}
