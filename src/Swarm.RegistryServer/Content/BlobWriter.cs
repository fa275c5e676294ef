using Swarm.Manager.Registry;
using Swarm.Model;
using Swarm.Registry;
using Swarm.RegistryServer.Http;
using Swarm.Rpc;
using Swarm.Store;

namespace Swarm.RegistryServer.Content;

/// <summary>
/// Adds received content to a repository. When a call returns, as many managers as configured have stored it durably.
/// </summary>
/// <param name="nodeId">This manager's node ID.</param>
public sealed class BlobWriter(IObjectStore store, string nodeId, RegistryCatalog catalog, RegistryStorage storage, TimeProvider time)
{
    /// <summary>Replaces the configured number of managers.</summary>
    internal int? Replicas { get; init; }

    /// <summary>Adds a manifest.</summary>
    internal Task WriteAsync(string repository, byte[] content, CancellationToken cancellation) =>
        AddAsync(
            repository,
            Digest.Of(content),
            content.Length,
            () =>
            {
                storage.Reserve().Take(content.Length);
                storage.Blobs.Write(content);
                return Task.CompletedTask;
            },
            cancellation
        );

    /// <summary>Completes an upload.</summary>
    /// <exception cref="RegistryError">400: the content has another digest.</exception>
    public Task CommitAsync(Upload upload, Digest digest, CancellationToken cancellation) =>
        AddAsync(upload.Repository, digest, upload.Count, () => upload.CommitAsync(digest, cancellation), cancellation);

    /// <summary>Frees some of a repository's quota. Returns false if nothing can go.</summary>
    internal Task<bool> TryEvictAsync(string repository, CancellationToken cancellation) =>
        new RegistryRemoval(store).TryEvictAsync(image => image.Repository == repository, cancellation);

    /// <param name="write">Writes the content to this manager's disk.</param>
    public async Task AddAsync(string repository, Digest digest, long size, Func<Task> write, CancellationToken cancellation)
    {
        while (
            repository != OwnRepositories.Images
            && !RegistryCatalog.HasRoom(store.View, repository, size)
            && !RegistryCatalog.Contains(store.View, repository, digest.ToString())
        )
        {
            if (!await TryEvictAsync(repository, cancellation))
            {
                throw RegistryError.QuotaExceeded(repository);
            }
        }

        storage.Blobs.Lease([digest]);
        try
        {
            await write();
            storage.Blobs.TryTouch(digest, time.GetUtcNow());
            var holders = await RegistryReplication.CopyAsync(
                store.View,
                storage.Peers,
                nodeId,
                digest.ToString(),
                size,
                Replicas ?? RegistryReplication.ReplicasOf(store.View, repository),
                cancellation
            );
            await catalog.AddBlobAsync(repository, digest.ToString(), size, holders, cancellation);
        }
        catch (RpcFault fault)
        {
            throw RegistryError.Unavailable(fault.Message);
        }
        finally
        {
            storage.Blobs.Release([digest]);
        }
    }
}
