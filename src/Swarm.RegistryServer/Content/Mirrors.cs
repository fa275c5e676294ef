using System.Net;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Swarm.Manager.Registry;
using Swarm.Model;
using Swarm.Registry;
using Swarm.RegistryServer.Http;
using Swarm.Security.Strangers;
using Swarm.Store;

namespace Swarm.RegistryServer.Content;

/// <summary>
/// A pull-through cache: fetches images of other (upstream) registries on demand into the repositories mirror/NAME/*.
/// Tags are looked up again after some time. If the upstream registry does not respond, the cached copy is served.
/// </summary>
/// <param name="nodeId">This manager's node ID.</param>
internal sealed partial class Mirrors(
    IObjectStore store,
    string nodeId,
    RegistryCatalog catalog,
    RegistryStorage storage,
    BlobWriter writer,
    ILogger<Mirrors> logger
) : IDisposable
{
    /// <summary>How long a cached tag is served before it is looked up in the upstream registry again.</summary>
    private static readonly TimeSpan TagLifetime = TimeSpan.FromMinutes(10);

    /// <summary>Anonymous clients may ask for manifests, and each is held in memory while it arrives.</summary>
    private readonly Turns _lookups = new(perClient: 4, total: 8);

    private readonly SharedDownloads _downloads = new(concurrent: 32);

    /// <summary>Fetches a manifest if it is not cached, or if its tag may have moved.</summary>
    /// <exception cref="RegistryError">
    /// There is no cached copy, and the upstream registry returned an error or did not respond.
    /// </exception>
    internal async Task RefreshAsync(string repository, string reference, IPAddress? client, CancellationToken cancellation)
    {
        if (!RegistryMirror.Contains(repository) || IsCurrent(repository, reference))
        {
            return;
        }

        // Renewing the manifest records the pull, which delays its eviction. The content of a digest never changes.
        var cached = RegistryCatalog.FindManifest(store.View, repository, reference);
        if (cached is not null && RegistryCatalog.IsDigest(reference) && await catalog.TryRenewAsync(cached, cancellation))
        {
            return;
        }

        try
        {
            if (await _lookups.RunAsync(client, LookUpAsync, cancellation) is { } fetched)
            {
                await AddAsync(repository, reference, fetched, cancellation);
            }
        }
        catch (RegistryException e)
        {
            LogNotRefreshed(repository, reference, e.Message);
            if (cached is null || !await catalog.TryRenewAsync(cached, cancellation))
            {
                throw Translate(e);
            }
        }

        // Docker Hub counts a GET as a pull, and a HEAD not.
        async Task<FetchedManifest?> LookUpAsync()
        {
            var upstream = await ConnectAsync(repository, cancellation);
            if (
                cached is not null
                && !RegistryCatalog.IsDigest(reference)
                && $"{await upstream.ResolveAsync(reference, cancellation)}" == cached.Digest
                && await catalog.PutManifestAsync(cached, reference, cancellation, refreshesTag: true) is null
            )
            {
                return null;
            }

            return await upstream.GetManifestAsync(reference, cancellation);
        }
    }

    public void Dispose() => _lookups.Dispose();

    /// <summary>Fetches a blob that a cached manifest refers to, if it has not been fetched for this repository yet.</summary>
    /// <returns>Whether the client has got the blob meanwhile. Otherwise it is stored now.</returns>
    /// <inheritdoc cref="RefreshAsync"/>
    internal async Task<bool> TryRelayAsync(HttpContext context, string repository, RegistryBlob blob)
    {
        if (!RegistryMirror.Contains(repository) || IsFetched())
        {
            return false;
        }

        // Each repository has its own download and file. Bytes that are here already may belong to a private one.
        var (digest, key) = (Digest.Parse(blob.Id), Digest.Of(Encoding.UTF8.GetBytes($"{repository}@{blob.Id}")));
        var (path, size) = (storage.Blobs.PartialPath(key), blob.SizeIn(repository));
        storage.Blobs.Lease([digest, key]);
        try
        {
            var arriving = new ArrivingBlob(path, size);
            return await arriving.TrySendAsync(context, _downloads.RunAsync(key, DownloadAsync, arriving.Report, context.RequestAborted));
        }
        catch (RegistryException e)
        {
            LogNotFetched(repository, blob.Id, e.Message);
            throw Translate(e);
        }
        finally
        {
            storage.Blobs.Release([digest, key]);
        }

        async Task DownloadAsync(Action<long> progress, CancellationToken stop)
        {
            if (!IsFetched())
            {
                var arrived = storage.Reserve().ForDownload(size, progress);
                var upstream = await ConnectAsync(repository, stop);
                await upstream.DownloadBlobAsync(new Descriptor { Digest = blob.Id, Size = size }, path, arrived, stop);
                storage.Blobs.CommitPartial(digest, path);
                await catalog.AddBlobAsync(repository, blob.Id, size, [nodeId], stop);
            }
        }

        bool IsFetched() => RegistryCatalog.IsReadable(store.View, repository, blob.Id);
    }

    private bool IsCurrent(string repository, string reference)
    {
        var view = store.View;
        var checkedAt = RegistryCatalog.IsDigest(reference)
            ? RegistryCatalog.FindManifest(view, repository, reference)?.Meta.UpdatedAt
            : view.RegistryTags.Find(RegistryTag.IdOf(repository, reference))?.Meta.UpdatedAt;
        return view.Now - checkedAt < TagLifetime;
    }

    private async Task<RegistryRepository> ConnectAsync(string repository, CancellationToken cancellation)
    {
        var name = repository[RegistryMirror.Prefix.Length..];
        var mirror = store.View.Cluster?.Registry?.Mirrors.FirstOrDefault(one => name.StartsWith(one.Name + "/", StringComparison.Ordinal))
            ?? throw RegistryError.NameUnknown(repository);
        var upstream = storage.Upstream(mirror.Host, name[(mirror.Name.Length + 1)..]);
        await upstream.PingAsync(cancellation);
        return upstream;
    }

    private async Task AddAsync(string repository, string reference, FetchedManifest fetched, CancellationToken cancellation)
    {
        var manifest = ManifestReader.Read(repository, fetched.Content, fetched.MediaType).Record;
        await writer.WriteAsync(repository, fetched.Content, cancellation);
        var descriptors = fetched.Manifest.Manifests ?? [fetched.Manifest.Config!, .. fetched.Manifest.Layers ?? []];
        foreach (var one in descriptors.Where(one => !RegistryCatalog.Contains(store.View, repository, one.Digest)))
        {
            await catalog.AddBlobAsync(repository, one.Digest, one.Size, holders: [], cancellation);
        }

        var tag = RegistryCatalog.IsDigest(reference) ? null : reference;
        await catalog.PutManifestAsync(manifest, tag, cancellation, refreshesTag: true);
    }

    private static RegistryError Translate(RegistryException failure) =>
        failure.Fault is RegistryFault.Unreachable or RegistryFault.Server
            ? new RegistryError(502, "UNAVAILABLE", failure.Message)
            : new RegistryError(404, "MANIFEST_UNKNOWN", failure.Message);

    [LoggerMessage(3373, LogLevel.Warning, "Could not look up {Repository}:{Reference} in the registry that it mirrors: {Reason}")]
    private partial void LogNotRefreshed(string repository, string reference, string reason);

    [LoggerMessage(3379, LogLevel.Warning, "Could not fetch {Repository}@{Digest} from the registry that it mirrors: {Reason}")]
    private partial void LogNotFetched(string repository, string digest, string reason);
}
