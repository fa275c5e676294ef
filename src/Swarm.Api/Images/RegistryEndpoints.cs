using Microsoft.AspNetCore.Http;
using Swarm.Api.Http;
using Swarm.Images.Images;

namespace Swarm.Api.Images;

/// <summary>The /auth and /distribution endpoints, which query a registry.</summary>
internal static class RegistryEndpoints
{
    public static async Task LogInAsync(HttpContext context, ImageStore images)
    {
        var request = await context.ReadJsonAsync(ImageWireJson.Default.AuthRequest) ?? new AuthRequest();
        var token = await images.Registries.LogInAsync(
            request.ServerAddress ?? "",
            request.Username ?? "",
            request.Password ?? "",
            request.IdentityToken ?? "",
            context.RequestAborted
        );
        await context.WriteJsonAsync(new AuthResponse("Login Succeeded", token), ImageWireJson.Default.AuthResponse);
    }

    public static async Task InspectAsync(HttpContext context, ImageStore images, string name)
    {
        var reference = ImageReference.Parse(name);
        var auth = context.Request.Headers["X-Registry-Auth"].ToString();
        var found = await images.Registries.InspectAsync(reference, auth.Length > 0 ? auth : null, context.RequestAborted);
        await context.WriteJsonAsync(
            new DistributionResponse
            {
                Descriptor = new DistributionDescriptor
                {
                    MediaType = found.MediaType,
                    Digest = found.Digest,
                    Size = found.Size,
                },
                Platforms =
                [
                    .. found.Platforms.Select(platform => new DistributionPlatform
                    {
                        Architecture = platform.Architecture,
                        Os = platform.Os,
                        Variant = platform.Variant.Length > 0 ? platform.Variant : null,
                    }),
                ],
            },
            ImageWireJson.Default.DistributionResponse
        );
    }
}
