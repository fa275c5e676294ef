using Microsoft.AspNetCore.Http;
using Swarm.Manager.Registry;
using Swarm.Model;
using Swarm.RegistryServer.Http;
using Swarm.Security.Audit;
using Swarm.Security.Strangers;

namespace Swarm.RegistryServer.Access;

/// <summary>
/// Checks the access token of each request. If the token is missing or insufficient, the response names the token endpoint,
/// as in Docker's token specification.
/// </summary>
internal sealed class AccessGate(Func<ClusterRegistry> registry, AuditTrail audit, TimeProvider time)
{
    private const string Bearer = "Bearer ";

    /// <summary>Requires any valid token. This is how clients check a login and find the token endpoint.</summary>
    internal void AuthorizeBase(HttpContext context)
    {
        if (Read(context) is null)
        {
            throw Challenge(context, scope: null, "authentication required");
        }
    }

    /// <summary>Requires access to a repository. Requests that anonymous clients may make need no token.</summary>
    /// <param name="source">A repository that the request also reads, if it may. The challenge names it.</param>
    /// <exception cref="RegistryError">401: the token is missing or insufficient. 403: the repository mirrors another registry.</exception>
    internal void Authorize(HttpContext context, string repository, RegistryAccess needed, string? source = null)
    {
        if (needed == RegistryAccess.Push && RegistryMirror.Contains(repository))
        {
            throw new RegistryError(StatusCodes.Status403Forbidden, "DENIED", $"repository {repository} mirrors another registry");
        }

        if (!IsAllowed(context, repository, needed))
        {
            var scope = new Scope(Scope.Repository, repository, Scope.ActionsOf(needed));
            var also = source is null ? "" : $" {new Scope(Scope.Repository, source, Scope.ActionsOf(RegistryAccess.Pull))}";
            throw Challenge(context, scope + also, $"access to repository {repository} denied");
        }
    }

    internal bool IsAllowed(HttpContext context, string repository, RegistryAccess needed) =>
        RegistryRights.Of(registry(), ClusterRegistry.Anonymous, repository) >= needed
        || (
            TokenAllows(context, Scope.Repository, repository, Scope.ActionsOf(needed)[^1])
            && RegistryRights.Of(registry(), UserOf(context), repository) >= needed
        );

    /// <summary>Returns the user of the request's token.</summary>
    internal string UserOf(HttpContext context) => Read(context)?.Sub ?? ClusterRegistry.Anonymous;

    /// <summary>Adds a change that has succeeded to the audit trail.</summary>
    internal void Record(HttpContext context, string action, string details) =>
        audit.Add(
            AuditTopic.Registry,
            new AuditRecord
            {
                Who = $"registry user {UserOf(context)}",
                From = ClientAddress.Text(context.Connection.RemoteIpAddress),
                Action = action,
                Details = details,
                Result = AuditTrail.Ok,
            }
        );

    /// <summary>Requires a token for the catalog. Returns which repositories its user may see.</summary>
    internal Func<string, bool> AuthorizeCatalog(HttpContext context)
    {
        if (!TokenAllows(context, Scope.Registry, Scope.Catalog, Scope.Any))
        {
            throw Challenge(context, $"{new Scope(Scope.Registry, Scope.Catalog, [Scope.Any])}", "access to the catalog denied");
        }

        var (current, user) = (registry(), UserOf(context));
        return repository => RegistryRights.Of(current, user, repository) >= RegistryAccess.Pull;
    }

    private bool TokenAllows(HttpContext context, string type, string name, string action) =>
        Read(context)?.Access.Any(one => one.Type == type && one.Name == name && one.Actions.Contains(action)) == true;

    /// <summary>Checks the token once for each request, so that a long upload keeps its user.</summary>
    private TokenClaims? Read(HttpContext context)
    {
        var header = context.Request.Headers.Authorization.ToString();
        if (context.Features.Get<TokenClaims>() is null && header.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase))
        {
            var current = registry();
            var claims = AccessToken.Read(header[Bearer.Length..], current.TokenKey, time.GetUtcNow());
            context.Features.Set(claims is not null && claims.Stamp == AccessToken.StampOf(current, claims.Sub) ? claims : null);
        }

        return context.Features.Get<TokenClaims>();
    }

    private static RegistryError Challenge(HttpContext context, string? scope, string message)
    {
        var hasToken = context.Request.Headers.Authorization.Count > 0;
        context.Response.Headers.WWWAuthenticate =
            $"Bearer realm=\"https://{context.Request.Host}{TokenEndpoint.Path}\",service=\"{TokenEndpoint.Service}\""
            + (scope is null ? "" : $",scope=\"{scope}\"")
            + (hasToken ? $",error=\"{(scope is null ? "invalid_token" : "insufficient_scope")}\"" : "");
        return new RegistryError(StatusCodes.Status401Unauthorized, "UNAUTHORIZED", message);
    }
}
