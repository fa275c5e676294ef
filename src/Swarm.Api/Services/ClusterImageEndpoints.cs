using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Api.Wire;
using Swarm.Images;
using Swarm.Images.Images;

namespace Swarm.Api.Services;

/// <summary>Extensions of Docker's API for the images that services get from the managers.</summary>
internal static class ClusterImageEndpoints
{
    internal static void Map(IEndpointRouteBuilder routes, ManagerAccess access)
    {
        routes.MapGet("/swarm/image", context => FindAsync(context, access));
        routes.MapPost("/swarm/image/hold", context => HoldAsync(context, access));
    }

    /// <summary>Tells clients that the managers add the digest to a tag, so that they need not ask its registry.</summary>
    private static async Task FindAsync(HttpContext context, ManagerAccess access)
    {
        var name = context.QueryString("name");
        if (access.Images is not { } images || !await images.PinsAsync(name, context.RequestAborted))
        {
            throw EngineException.NotFound($"no manager has the image {name}");
        }

        await context.SendEmptyAsync(StatusCodes.Status204NoContent);
    }

    private static async Task HoldAsync(HttpContext context, ManagerAccess access)
    {
        var (name, id) = (ImageReference.Parse(context.QueryString("name")), context.QueryString("id"));
        if (name.HasDigest || id.Split(':') is not ["sha256", { Length: 64 }])
        {
            throw EngineException.BadRequest("a hold needs a tag as its name, and the sha256:HEX that the build has reported as its id");
        }

        var holds = access.Tasks.Holds ?? throw EngineException.NotImplemented("this manager stores no images");
        var (image, warning) = await holds.HoldAsync(name.Familiar, id, context.RequestAborted);
        await context.WriteJsonAsync(new HeldImage(image, warning), HeldImageJson.Default.HeldImage);
    }
}
