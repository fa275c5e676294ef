using Microsoft.AspNetCore.Http;
using Swarm.Manager.Registry;
using Swarm.Model;
using Swarm.RegistryServer.Access;
using Swarm.RegistryServer.Http;
using Swarm.Store;

namespace Swarm.RegistryServer.Endpoints;

/// <summary>GET /v1/search?q=TERM&amp;n=LIMIT, which `docker search HOST/TERM` uses. Lists what the user may pull.</summary>
internal sealed class SearchEndpoint(IObjectStore store, Func<ClusterRegistry> registry, TokenEndpoint accounts)
{
    internal const string Path = "/v1/search";

    private const int MaxResults = 100;

    internal async Task RespondAsync(HttpContext context)
    {
        var user = await accounts.AuthenticateAsync(context, TokenEndpoint.ReadPassword(context));
        var term = context.Request.Query["q"].ToString();
        var limit = int.TryParse(context.Request.Query["n"], out var n) && n is > 0 and < MaxResults ? n : MaxResults;
        var current = registry();
        var found = ListEndpoints
            .Repositories(store.View)
            .Where(repository =>
                repository.Contains(term, StringComparison.OrdinalIgnoreCase)
                && RegistryRights.Of(current, user, repository) >= RegistryAccess.Pull
            )
            .Take(limit)
            .Select(repository => new SearchResult(repository, "", 0, IsOfficial: false, IsAutomated: false))
            .ToList();
        await context.WriteAsync(new SearchResults(found.Count, term, found), RegistryJson.Default.SearchResults);
    }
}
