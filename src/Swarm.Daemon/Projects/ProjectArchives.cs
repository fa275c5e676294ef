using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Images;
using Swarm.Images.Images;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Registry;
using Swarm.RegistryServer.Content;
using Swarm.RegistryServer.Http;

namespace Swarm.Daemon.Projects;

/// <summary>
/// Keeps large archives of compose projects out of the Raft log. The managers store them encrypted, with the content of the registry.
/// The key is a secret, so only nodes with such a task can read them.
/// </summary>
internal static class ProjectArchives
{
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

            var key = RandomNumberGenerator.GetBytes(KeyBytes);
            using var blob = storage.Blobs.Begin(2 * MaxBytes);
            storage.Reserve().Take((int)length);
            await SealedArchive.SealAsync(key, context.Request.Body, box => blob.Append(box), context.RequestAborted);
            var digest = blob.Commit(before: _ => { });
            try
            {
                await writer.AddAsync(OwnRepositories.Files, digest, blob.Count, () => Task.CompletedTask, context.RequestAborted);
            }
            catch (RegistryError e)
            {
                throw new EngineException(503, e.Message, e);
            }

            var labels = new Dictionary<string, string?> { [ProjectLabels.Blob] = $"{digest}" };
            await context.WriteJsonAsync(new Api.Wire.SecretSpec { Data = key, Labels = labels }, Api.Wire.SwarmJson.Default.SecretSpec);
        });

    /// <summary>Writes the compressed archive that a secret unlocks to a file.</summary>
    /// <exception cref="IOException">No manager provides it, or the disk is full.</exception>
    internal static async Task LoadAsync(Secret secret, string path, IImagePeers peers, TimeProvider time, CancellationToken cancellation)
    {
        if (!Digest.TryParse(secret.Annotations.Labels[ProjectLabels.Blob], out var digest))
        {
            throw new IOException($"the label {ProjectLabels.Blob} of its secret is not a digest");
        }

        var failure = "none has them";
        await foreach (var peer in peers.ConnectAsync(digest, cancellation))
        {
            using var manager = peer;
            using var limit = new CancellationTokenSource(LoadLimit, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
            try
            {
                await using var archive = await manager.GetStreamAsync(
                    new Uri($"/v2/stacks/blobs/{digest}", UriKind.Relative),
                    either.Token
                );
                await using var file = File.Create(path);
                File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
                await SealedArchive.OpenAsync(secret.Data, archive, file, either.Token);
                return;
            }
            catch (Exception e)
                when (e is HttpRequestException or IOException or OperationCanceledException
                    && !cancellation.IsCancellationRequested
                    && !(e is IOException error && LinuxError.IsNoSpace(error))
                )
            {
                failure = e.Message;
            }
        }

        throw new IOException($"no manager provides the files ({failure}): deploy the stack again");
    }
}
