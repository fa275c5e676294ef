using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Api.Services;
using Swarm.Api.Wire;
using Swarm.Images;
using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Store;
using static Swarm.Api.Wire.WireValues;

namespace Swarm.Api.Secrets;

/// <summary>The /secrets and /configs endpoints. They never return the value of a secret.</summary>
internal static class SecretEndpoints
{
    public static void Map(IEndpointRouteBuilder routes, ManagerAccess access)
    {
        Map(
            routes,
            access,
            "/secrets",
            PayloadKind.Secret,
            SwarmJson.Default.SecretSpec,
            ReadSecret,
            WriteSecret,
            SwarmJson.Default.SecretInspect,
            SwarmJson.Default.IReadOnlyListSecretInspect
        );
        Map(
            routes,
            access,
            "/configs",
            PayloadKind.Config,
            SwarmJson.Default.ConfigSpec,
            ReadConfig,
            WriteConfig,
            SwarmJson.Default.ConfigInspect,
            SwarmJson.Default.IReadOnlyListConfigInspect
        );
    }

    private static void Map<TSpec, TInspect>(
        IEndpointRouteBuilder routes,
        ManagerAccess access,
        string path,
        PayloadKind kind,
        JsonTypeInfo<TSpec> specType,
        Func<TSpec, PayloadRequest> read,
        Func<StoreView, IPayload, TInspect> write,
        JsonTypeInfo<TInspect> inspectType,
        JsonTypeInfo<IReadOnlyList<TInspect>> listType
    )
        where TSpec : class, new()
    {
        routes.MapGet(path, async context =>
        {
            var filters = Filters.Read(context, "id", "label", "name", "names");
            var view = await access.ReadAsync(context.RequestAborted);
            var found = kind.All(view).Where(one => Matches(one, filters)).Select(payload => write(view, payload));
            await context.WriteJsonAsync<IReadOnlyList<TInspect>>([.. found], listType);
        });
        routes.MapPost(path + "/create", async context =>
        {
            var request = read(await context.ReadJsonAsync(specType) ?? new TSpec());
            var id = await access.Payloads(kind).CreateAsync(request.Spec, context.RequestAborted);
            await context.WriteJsonAsync(new IDResponse { ID = id }, SwarmJson.Default.IDResponse, StatusCodes.Status201Created);
        });
        routes.MapGet(path + "/{id}", async context =>
        {
            var view = await access.ReadAsync(context.RequestAborted);
            await context.WriteJsonAsync(write(view, view.Payload(kind, context.RouteString("id"))), inspectType);
        });
        routes.MapDelete(path + "/{id}", async context =>
        {
            await access.Payloads(kind).RemoveAsync(context.RouteString("id"), context.QueryBool("force"), context.RequestAborted);
            await context.SendEmptyAsync(StatusCodes.Status204NoContent);
        });
        routes.MapPost(path + "/{id}/update", async context =>
        {
            var request = read(await context.ReadJsonAsync(specType) ?? new TSpec());
            if (!long.TryParse(context.QueryString("version"), out var version))
            {
                throw EngineException.BadRequest($"invalid {kind.Name} version");
            }

            await access
                .Payloads(kind)
                .UpdateAsync(context.RouteString("id"), version, request.Annotations, request.Data, context.RequestAborted);
            await context.SendEmptyAsync(StatusCodes.Status200OK);
        });
    }

    /// <summary>Matches like Docker: any of the ids or names, and all labels.</summary>
    private static bool Matches(IPayload payload, Filters filters)
    {
        var (id, name) = (payload.Id, payload.Annotations.Name);
        var matchesName =
            (!filters.Has("id") && !filters.Has("name") && !filters.Has("names"))
            || (filters.Has("id") && filters.Prefix("id", id))
            || (filters.Has("name") && filters.Prefix("name", name))
            || (filters.Has("names") && filters.Exact("names", name));
        return matchesName && filters.Labels("label", payload.Annotations.Labels);
    }

    internal static PayloadRequest ReadSecret(SecretSpec spec) =>
        new(
            new Annotations { Name = spec.Name ?? "", Labels = WireValues.Map(spec.Labels) },
            spec.Data,
            spec.Driver is null ? null : spec.Driver.Name ?? "",
            TaskSpecReader.Driver(spec.Templating)
        );

    internal static PayloadRequest ReadConfig(ConfigSpec spec) =>
        new(
            new Annotations { Name = spec.Name ?? "", Labels = WireValues.Map(spec.Labels) },
            spec.Data,
            null,
            TaskSpecReader.Driver(spec.Templating)
        );

    private static SecretInspect WriteSecret(StoreView view, IPayload secret) =>
        new()
        {
            ID = secret.Id,
            Version = Version(secret.Meta.Version),
            CreatedAt = view.TimeOfDay(secret.Meta.CreatedAt).UtcDateTime,
            UpdatedAt = view.TimeOfDay(secret.Meta.UpdatedAt).UtcDateTime,
            Spec = new SecretSpec
            {
                Name = secret.Annotations.Name,
                Labels = Nullable(secret.Annotations.Labels),
                Templating = TaskSpecWriter.Driver(secret.Templating),
            },
        };

    private static ConfigInspect WriteConfig(StoreView view, IPayload config) =>
        new()
        {
            ID = config.Id,
            Version = Version(config.Meta.Version),
            CreatedAt = view.TimeOfDay(config.Meta.CreatedAt).UtcDateTime,
            UpdatedAt = view.TimeOfDay(config.Meta.UpdatedAt).UtcDateTime,
            Spec = new ConfigSpec
            {
                Name = config.Annotations.Name,
                Labels = Nullable(config.Annotations.Labels),
                Data = config.Data,
                Templating = TaskSpecWriter.Driver(config.Templating),
            },
        };

    internal sealed record PayloadRequest(Annotations Annotations, byte[]? Data, string? Driver, DriverConfig? Templating)
    {
        public PayloadSpec Spec => new(Annotations, Data ?? [], Driver, Templating);

        public override string ToString() => Annotations.Name;
    }
}
