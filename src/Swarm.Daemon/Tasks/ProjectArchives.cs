using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Engine;
using Swarm.Engine.Images;
using Swarm.Model;
using Swarm.Registry;
using Swarm.RegistryServer.Content;
using Swarm.RegistryServer.Http;
using Swarm.Security;

namespace Swarm.Daemon;

/// <summary>
/// Keeps large archives of compose projects out of the Raft log. The managers store them encrypted, with the content of the registry.
/// The key is a secret, so only nodes with such a task can read them.
/// </summary>
internal static class ProjectArchives
{
    private const string Purpose = "project files";

    private const int KeyBytes = 32;

    /// <summary>Compression enlarges random bytes a little.</summary>
    private const int MaxBytes = ProjectLabels.MaxArchiveBytes / 100 * 110;

    private static readonly TimeSpan LoadLimit = TimeSpan.FromMinutes(5);

    /// <summary>Maps the upload of an archive. The answer has the data and the labels for its secret.</summary>
    internal static void Map(IEndpointRouteBuilder routes, ManagerAccess access, RegistryStorage storage, TimeProvider time) =>
        routes.MapPost("/swarm/stack/files", async context =>
        {
            var writer = new BlobWriter(access.Store, access.NodeId, access.RegistryCatalog, storage, time);
            if (context.Request.ContentLength is not (> 0 and <= MaxBytes and var length))
            {
                throw EngineException.BadRequest($"an archive needs a Content-Length of at most {MaxBytes} bytes");
            }

            var (archive, key) = (new byte[length], RandomNumberGenerator.GetBytes(KeyBytes));
            await context.Request.Body.ReadExactlyAsync(archive, context.RequestAborted);
            var box = SealedBytes.Seal(key, Purpose, archive);
            try
            {
                await writer.WriteAsync(OwnRepositories.Files, box, context.RequestAborted);
            }
            catch (RegistryError e)
            {
                throw new EngineException(503, e.Message, e);
            }

            var labels = new Dictionary<string, string?> { [ProjectLabels.Blob] = $"{Digest.Of(box)}" };
            await context.WriteJsonAsync(new Api.Wire.SecretSpec { Data = key, Labels = labels }, Api.Wire.SwarmJson.Default.SecretSpec);
        });

    /// <summary>Returns the compressed archive that a secret has, or unlocks.</summary>
    /// <exception cref="IOException">No manager provides it.</exception>
    internal static async Task<byte[]> LoadAsync(Secret secret, IImagePeers peers, CancellationToken cancellation)
    {
        if (!Digest.TryParse(secret.Annotations.Labels.GetValueOrDefault(ProjectLabels.Blob, ""), out var digest))
        {
            return secret.Data;
        }

        var failure = "none has them";
        await foreach (var peer in peers.ConnectAsync(digest, cancellation))
        {
            using var manager = peer;
            (manager.Timeout, manager.MaxResponseContentBufferSize) = (LoadLimit, 2 * MaxBytes);
            try
            {
                var box = await manager.GetByteArrayAsync(new Uri($"/v2/stacks/blobs/{digest}", UriKind.Relative), cancellation);
                return SealedBytes.Open(secret.Data, Purpose, box) ?? throw new IOException("they are damaged");
            }
            catch (Exception e)
                when (e is HttpRequestException or IOException or TaskCanceledException { InnerException: TimeoutException })
            {
                failure = e.Message;
            }
        }

        throw new IOException($"no manager provides the files ({failure}): deploy the stack again");
    }
}
