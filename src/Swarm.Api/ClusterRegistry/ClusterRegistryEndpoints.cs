using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Api.Wire;
using Swarm.Images;
using Swarm.Manager.Registry;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Api.ClusterRegistry;

/// <summary>/registry, an extension of Docker's API: the settings, accounts and contents of the cluster's registry.</summary>
internal static class ClusterRegistryEndpoints
{
    internal static void Map(IEndpointRouteBuilder routes, ManagerAccess access)
    {
        routes.MapGet("/registry", async context =>
        {
            var view = await access.ReadAsync(context.RequestAborted);
            await context.WriteJsonAsync(Describe(view), SwarmJson.Default.RegistryInfo);
        });
        routes.MapPost("/registry/enable", async context =>
        {
            var spec = await context.ReadJsonAsync(SwarmJson.Default.RegistrySpec) ?? new RegistrySpec();
            var settings = Read(spec);
            await access.Registry.EnableAsync(settings, context.RequestAborted);
            await access.WaitForRegistryAsync(settings.Port, context.RequestAborted);
            await context.SendEmptyAsync();
        });
        routes.MapPost("/registry/disable", async context =>
        {
            await access.Registry.DisableAsync(context.RequestAborted);
            await context.SendEmptyAsync();
        });
        routes.MapPut("/registry/users/{name}", async context =>
        {
            var password = await context.ReadJsonAsync(SwarmJson.Default.RegistryPassword) ?? new RegistryPassword();
            TimeSpan? lifetime = password.Lifetime == 0 ? null : TimeSpan.FromSeconds(password.Lifetime);
            await access.Registry.SetUserAsync(context.RouteString("name"), password.Password, lifetime, context.RequestAborted);
            await context.SendEmptyAsync();
        });
        routes.MapDelete("/registry/users/{name}", async context =>
        {
            await access.Registry.RemoveUserAsync(context.RouteString("name"), context.RequestAborted);
            await context.SendEmptyAsync();
        });
        routes.MapPost("/registry/users/{name}/grants", async context =>
        {
            var grant = await context.ReadJsonAsync(SwarmJson.Default.RegistryGrant) ?? new Wire.RegistryGrant();
            var level = AccessOf(grant.Access);
            await access.Registry.GrantAsync(context.RouteString("name"), grant.Repositories, level, context.RequestAborted);
            await context.SendEmptyAsync();
        });
        routes.MapDelete("/registry/users/{name}/grants", async context =>
        {
            var repositories = context.QueryString("repositories") ?? "";
            await access.Registry.RevokeAsync(context.RouteString("name"), repositories, context.RequestAborted);
            await context.SendEmptyAsync();
        });
        routes.MapDelete("/registry/manifests", async context =>
        {
            await DeleteAsync(access, context.QueryString("repository") ?? "", context.QueryString("reference") ?? "", context);
            await context.SendEmptyAsync();
        });
    }

    private static async Task DeleteAsync(ManagerAccess access, string repository, string reference, HttpContext context)
    {
        if (!await new RegistryRemoval(access.Store).RemoveAsync(repository, reference, context.RequestAborted))
        {
            throw EngineException.NotFound($"no {reference} in repository {repository}");
        }
    }

    private static Model.ClusterRegistry Read(RegistrySpec spec) =>
        new()
        {
            Port = spec.Port,
            Replicas = spec.Replicas,
            Names = [.. spec.Names],
            Mirrors = [.. spec.Mirrors.Select(MirrorOf)],
            KeptTags = spec.KeptTags,
            Quota = spec.Quota,
            MirrorSize = spec.MirrorSize,
        };

    private static RegistryMirror MirrorOf(string text) =>
        text.Split('=', 2) is [var name, var host]
            ? new RegistryMirror { Name = name, Host = host }
            : new RegistryMirror { Name = text, Host = text };

    private static RegistryAccess AccessOf(string text) =>
        text switch
        {
            "pull" => RegistryAccess.Pull,
            "push" => RegistryAccess.Push,
            "delete" => RegistryAccess.Delete,
            _ => throw EngineException.BadRequest($"invalid access \"{text}\": use pull, push or delete"),
        };

    private static RegistryInfo Describe(StoreView view)
    {
        var registry = view.Cluster?.Registry ?? new Model.ClusterRegistry();

        // A mirror knows the blobs of all platforms of an image, but stores only those that were pulled.
        var stored = view.RegistryBlobs.Where(blob => !blob.Holders.IsEmpty).ToList();
        var sizes = stored
            .SelectMany(blob => blob.Repositories.Select(link => (link.Repository, blob.Size)))
            .ToLookup(one => one.Repository, one => one.Size, StringComparer.Ordinal);
        var tags = view.RegistryTags.ToLookup(tag => tag.Repository, StringComparer.Ordinal);
        return new RegistryInfo
        {
            Enabled = registry.IsEnabled,
            Spec = new RegistrySpec
            {
                Port = registry.Port,
                Replicas = registry.Replicas,
                Names = registry.Names,
                KeptTags = registry.KeptTags,
                Quota = registry.Quota,
                MirrorSize = registry.MirrorSize,
                Mirrors = [.. registry.Mirrors.Select(mirror => mirror.Name == mirror.Host ? mirror.Name : $"{mirror.Name}={mirror.Host}")],
            },
            Users =
            [
                .. registry.Users.Select(user => new Wire.RegistryUser
                {
                    Name = user.Name,
                    Expires = user.Expires,
                    Grants =
                    [
                        .. user.Grants.Select(grant => new Wire.RegistryGrant
                        {
                            Repositories = grant.Repositories,
                            Access = grant.Access.ToString().ToLowerInvariant(),
                        }),
                    ],
                }),
            ],
            Repositories =
            [
                .. view
                    .RegistryManifests.Select(manifest => manifest.Repository)
                    .Except([Model.OwnRepositories.Images])
                    .Order(StringComparer.Ordinal)
                    .Select(name => new RegistryRepository
                    {
                        Name = name,
                        Size = sizes[name].Sum(),
                        Tags =
                        [
                            .. tags[name]
                                .Select(tag => new Wire.RegistryTag
                                {
                                    Name = tag.Name,
                                    Digest = tag.Digest,
                                    Updated = view.TimeOfDay(tag.Meta.UpdatedAt),
                                }),
                        ],
                    }),
            ],
            Size = stored.Sum(blob => blob.Size),
            Nodes = [.. NodesOf(view, stored).OrderBy(node => node.Hostname, StringComparer.Ordinal)],
            UnderreplicatedSize = stored.Where(blob => ReadyCopies(view, blob) < registry.Replicas).Sum(blob => blob.Size),
        };
    }

    private static IEnumerable<RegistryNode> NodesOf(StoreView view, List<RegistryBlob> blobs) =>
        blobs
            .SelectMany(blob => blob.Holders.Select(id => (Id: id, blob.Size)))
            .GroupBy(copy => copy.Id, StringComparer.Ordinal)
            .Select(copies => new RegistryNode
            {
                Id = copies.Key,
                Hostname = view.Nodes.Find(copies.Key)?.Description.Hostname ?? "",
                Size = copies.Sum(copy => copy.Size),
            });

    private static int ReadyCopies(StoreView view, RegistryBlob blob) =>
        blob.Holders.Count(id => view.Nodes.Find(id) is { Role: NodeRole.Manager, Status.State: NodeState.Ready });
}
