namespace Swarm.Registry;

/// <summary>
/// Reads a repository through a <see cref="BlobCache"/>. The registry is asked for every tag, but for content only if the cache
/// lacks it.
/// </summary>
/// <param name="sources">Returns the mirrors, and the registry last. Called only if one of them is needed.</param>
public sealed class CachedRepository(RegistryClient client, BlobCache cache, Func<IEnumerable<RegistryRepository>> sources)
{
    private const int BufferSize = 128 * 1024;

    /// <summary>Maximum number of downloads for one request. A small cache may delete a blob before it is read.</summary>
    private const int MaxDownloads = 3;

    private readonly Lock _opening = new();

    /// <summary>Each source keeps its token for all requests through this object, until one fails.</summary>
    private List<(RegistryRepository Source, Lazy<Task> Ping)>? _open;

    /// <param name="reference">A tag or a digest.</param>
    /// <exception cref="RegistryException">The registry's error.</exception>
    public async Task<FetchedManifest> GetManifestAsync(string reference, CancellationToken cancellation)
    {
        var isDigest = Digest.TryParse(reference, out var digest);
        return (isDigest ? Stored(digest) : null) ?? await AskAsync(FetchAsync, cancellation);

        async Task<FetchedManifest> FetchAsync(RegistryRepository source)
        {
            var wanted = isDigest ? digest : await source.ResolveAsync(reference, cancellation);
            FetchedManifest? fetched = null;
            await cache.AddAsync(
                wanted,
                async path =>
                {
                    // The tag may have moved meanwhile. Its new manifest is then returned, but not stored under the old digest.
                    fetched = await source.GetManifestAsync(reference, cancellation);
                    if (fetched.Digest == wanted)
                    {
                        await File.WriteAllBytesAsync(path, fetched.Content, cancellation);
                    }

                    return fetched.Digest == wanted;
                },
                cancellation
            );
            return fetched ?? Stored(wanted) ?? await source.GetManifestAsync(reference, cancellation);
        }
    }

    public Task<IReadOnlyList<string>> ListTagsAsync(CancellationToken cancellation) =>
        AskAsync(source => source.ListTagsAsync(cancellation), cancellation);

    /// <summary>
    /// Sends a blob while it arrives, whichever process downloads it. The last byte is sent only after the blob was verified.
    /// </summary>
    /// <param name="from">Offset of the first byte.</param>
    /// <exception cref="RegistryException">The registry's error, or the blob does not match its descriptor.</exception>
    public async Task SendBlobAsync(Descriptor blob, long from, Func<ReadOnlyMemory<byte>, Task> send, CancellationToken cancellation)
    {
        var digest = Digest.Parse(blob.Digest);
        var buffer = new byte[BufferSize];
        for (var downloads = 0; ; downloads++)
        {
            await using (var complete = cache.Open(digest))
            {
                if (complete is not null)
                {
                    if (complete.Length != blob.Size)
                    {
                        throw new RegistryException(RegistryFault.Invalid, $"blob {digest} has {complete.Length} bytes, not {blob.Size}");
                    }

                    await CopyAsync(complete, blob.Size);
                    return;
                }
            }

            if (downloads == MaxDownloads)
            {
                throw new IOException($"blob {digest} was deleted {MaxDownloads} times before it could be read");
            }

            await FollowDownloadAsync();
        }

        async Task FollowDownloadAsync()
        {
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            var download = client.Downloads.RunAsync(digest, (_, token) => DownloadAsync(blob, token), null, stop.Token);
            try
            {
                while (await Task.WhenAny(download, Task.Delay(BlobCache.PollInterval, client.Time, cancellation)) != download)
                {
                    cancellation.ThrowIfCancellationRequested();
                    await using var partial = cache.OpenPartial(digest);
                    if (partial is not null)
                    {
                        await CopyAsync(partial, blob.Size - 1);
                    }
                }

                await download;
            }
            finally
            {
                await stop.CancelAsync();
            }
        }

        async Task CopyAsync(FileStream file, long end)
        {
            file.Position = from;
            while (
                from < end
                && await file.ReadAsync(buffer.AsMemory(0, (int)Math.Min(BufferSize, end - from)), cancellation) is > 0 and var read
            )
            {
                await send(buffer.AsMemory(0, read));
                from += read;
            }
        }
    }

    private Task DownloadAsync(Descriptor blob, CancellationToken cancellation) =>
        cache.AddAsync(
            Digest.Parse(blob.Digest),
            path =>
                AskAsync(
                    async source =>
                    {
                        await source.DownloadBlobAsync(blob, path, null, cancellation);
                        return true;
                    },
                    cancellation
                ),
            cancellation
        );

    /// <summary>Returns the answer of the first source that has one. Only errors of the registry are reported.</summary>
    private async Task<T> AskAsync<T>(Func<RegistryRepository, Task<T>> ask, CancellationToken cancellation)
    {
        var all = Open();
        for (var i = 0; ; i++)
        {
            try
            {
                await all[i].Ping.Value.WaitAsync(cancellation);
                return await ask(all[i].Source);
            }
            catch (RegistryException) when (i < all.Count - 1)
            {
                // A mirror failed, and the next source has the same content.
            }
            catch (RegistryException)
            {
                _open = null;
                throw;
            }
        }
    }

    private List<(RegistryRepository Source, Lazy<Task> Ping)> Open()
    {
        lock (_opening)
        {
            return _open ??= [.. sources().Select(source => (source, new Lazy<Task>(() => source.PingAsync(CancellationToken.None))))];
        }
    }

    /// <summary>Returns <c>null</c> unless the cache has an intact manifest with this digest.</summary>
    private FetchedManifest? Stored(Digest digest)
    {
        using var file = cache.Open(digest);
        if (file is not { Length: <= Manifest.MaxSize })
        {
            return null;
        }

        var content = new byte[file.Length];
        file.ReadExactly(content);
        return Digest.Of(content) == digest ? FetchedManifest.Of(content) : null;
    }
}
