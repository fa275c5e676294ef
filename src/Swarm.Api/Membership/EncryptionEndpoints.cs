using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Wire;
using Swarm.Images;
using Swarm.Manager.Allocation.Networks;
using Swarm.Model;

namespace Swarm.Api.Membership;

/// <summary>An extension of Docker's API that reads and sets the cluster's <see cref="EncryptionSetting"/>.</summary>
internal static class EncryptionEndpoints
{
    internal static void Map(IEndpointRouteBuilder routes, ManagerAccess access)
    {
        routes.MapGet("/swarm/encryption", context => ShowAsync(context, access));
        routes.MapPost("/swarm/encryption", context => SetAsync(context, access));
    }

    private static async Task ShowAsync(HttpContext context, ManagerAccess access)
    {
        var view = await access.ReadAsync(context.RequestAborted);
        var cluster = view.Cluster ?? new Cluster();
        var setting = new EncryptionSetting(cluster.Encryption.ToString().ToLowerInvariant())
        {
            IsEncrypted = cluster.EncryptsAll,
            State = Encryption.Describe(cluster, view),
        };
        await context.WriteJsonAsync(setting, SwarmJson.Default.EncryptionSetting);
    }

    private static async Task SetAsync(HttpContext context, ManagerAccess access)
    {
        var policy = (await context.ReadJsonAsync(SwarmJson.Default.EncryptionSetting))?.Policy switch
        {
            "auto" => EncryptionPolicy.Auto,
            "on" => EncryptionPolicy.On,
            "off" => EncryptionPolicy.Off,
            var other => throw EngineException.BadRequest($"invalid policy \"{other}\": expected auto, on or off"),
        };
        await access.Cluster.SetEncryptionAsync(policy, context.RequestAborted);
        await context.SendEmptyAsync();
    }
}
