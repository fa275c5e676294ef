using System.Security.Cryptography;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Cli.Backups;
using Swarm.Contracts.Values;

namespace Swarm.Cli.OwnCommands.Backups;

/// <summary>Saves, verifies and restores the sent files and images of a set, as one file for each blob.</summary>
internal sealed class ContentBackup(CliContext cli, BackupLocation location, string passphrase, string cluster)
{
    private readonly BlobKey _key = new(passphrase, cluster);

    /// <summary>A blob that the cluster has lost stays in the set if the location has it, since that is its last copy.</summary>
    /// <param name="mayGiveUp">Whether the caller can begin again if the registry has deleted a blob of the list.</param>
    /// <returns>See <see cref="BackupInfo.Blobs"/>. It is <c>null</c> if the list is out of date.</returns>
    public async Task<Dictionary<string, string>?> SaveAsync(
        EngineClient client,
        ContentList content,
        bool mayGiveUp,
        CancellationToken cancellation
    )
    {
        Dictionary<string, string> files = [];
        if (content.Blobs.Length == 0)
        {
            return files;
        }

        var stored = (await StoredAsync(cancellation)).ToLookup(name => name.Blob);
        List<long> sizes = [];
        foreach (var blob in content.Blobs)
        {
            var (digest, found) = (blob.Digest, _key.Find(stored, blob.Digest));
            if (blob.IsLost && found is null)
            {
                continue;
            }

            var name = found ?? new BackupName(null, cli.Time.GetUtcNow(), cluster) { Blob = _key.MarkOf(digest) };
            try
            {
                if (found is null)
                {
                    sizes.Add(await location.StoreAsync($"{name}", file => WriteAsync(client, digest, file, cancellation), cancellation));
                }

                files[digest] = $"{name}";
            }
            catch (Exception e) when (e is IOException or EngineClientException)
            {
                if (mayGiveUp && await IsDeletedAsync(client, digest, e, cancellation))
                {
                    return null;
                }

                files[digest] = "";
                await cli.Error.WriteLineAsync($"ERROR: {e.Message}");
            }
        }

        await cli.Out.WriteLineAsync(
            $"Images and sent files: {Plural.Of(files.Count, "blob")}, {sizes.Count} new ({HumanUnits.Size(sizes.Sum())})"
        );
        return files;
    }

    /// <summary>
    /// Reads all blobs of a set, and returns how many are missing or damaged. One such blob does not hold up the others.
    /// </summary>
    /// <param name="client">The engine that gets them, or <c>null</c> to only verify them.</param>
    public async Task<int> RestoreAsync(EngineClient? client, BackupInfo set, CancellationToken cancellation)
    {
        if (set is not { Content: { } listed, Blobs: { Count: > 0 } files })
        {
            return 0;
        }

        // A blob that was stored again also mends the earlier sets.
        var stored = (await location.ListAsync(cancellation)).ToLookup(name => name.Blob);
        HashSet<string> whole = [];
        foreach (var blob in listed.Blobs.Where(blob => files.ContainsKey(blob.Digest)))
        {
            using var backups = new OpenBackups(location, new(() => Task.FromResult(_key.Passphrase)));
            var file = _key.Find(stored, blob.Digest)?.ToString() ?? files[blob.Digest];
            if (await TryOpenAsync(backups, blob.Digest, file, cancellation) is not { } content)
            {
                continue;
            }

            // The manager checks the digest of what it gets.
            if (client is not null)
            {
                await client.ImportContentAsync(blob, content, cancellation);
            }
            else if ($"sha256:{Convert.ToHexStringLower(await SHA256.HashDataAsync(content, cancellation))}" != blob.Digest)
            {
                await cli.Error.WriteLineAsync($"ERROR: {file} is not the backup of blob {blob.Digest}");
                continue;
            }

            whole.Add(blob.Digest);
        }

        if (client is not null)
        {
            await AddManifestsAsync(client, listed.Manifests.Where(manifest => whole.IsSupersetOf(manifest.Blobs)), cancellation);
        }

        await cli.Out.WriteLineAsync(
            $"{(client is null ? "Verified" : "Restored")} {Plural.Of(whole.Count, "blob")} of images and sent files"
        );
        return files.Count - whole.Count;
    }

    private static async Task<bool> IsDeletedAsync(EngineClient client, string digest, Exception failure, CancellationToken cancellation) =>
        failure is EngineClientException { Status: System.Net.HttpStatusCode.NotFound }
        && (await client.ContentAsync(cancellation)).Blobs.All(blob => blob.Digest != digest);

    private static async Task AddManifestsAsync(EngineClient client, IEnumerable<ContentManifest> manifests, CancellationToken cancellation)
    {
        foreach (var manifest in manifests)
        {
            foreach (var tag in manifest.Tags.DefaultIfEmpty())
            {
                await client.ImportManifestAsync(manifest, tag, cancellation);
            }
        }
    }

    private async Task<Stream?> TryOpenAsync(OpenBackups backups, string digest, string file, CancellationToken cancellation)
    {
        try
        {
            if (file.Length > 0)
            {
                return (await backups.OpenAsync(file, cancellation)).Content;
            }

            await cli.Error.WriteLineAsync($"ERROR: the backup of blob {digest} had failed");
        }
        catch (IOException e)
        {
            await cli.Error.WriteLineAsync(
                $"ERROR: {file}: {e.Message}. If it is damaged, delete it, so that the next backup stores it again"
            );
        }

        return null;
    }

    private async Task<IReadOnlyList<BackupName>> StoredAsync(CancellationToken cancellation)
    {
        try
        {
            return await location.ListAsync(cancellation);
        }
        catch (IOException e)
        {
            await cli.Error.WriteLineAsync(
                $"WARNING: all images and sent files are stored again, because the location cannot be listed: {e.Message}"
            );
            return [];
        }
    }

    /// <summary>Later sets rely on this file, so it is completed only if the content has its digest.</summary>
    private Task WriteAsync(EngineClient client, string digest, Stream file, CancellationToken cancellation) =>
        BackupFile.WriteAsync(
            file,
            _key.Passphrase,
            new BackupInfo(cli.Time.GetUtcNow(), Origin: cluster),
            async plain =>
            {
                using var response = await client.ExportContentAsync(digest, cancellation);
                using var hash = SHA256.Create();
                await using var content = new CryptoStream(
                    await response.Content.ReadAsStreamAsync(cancellation),
                    hash,
                    CryptoStreamMode.Read
                );
                await content.CopyToAsync(plain, cancellation);
                if ($"sha256:{Convert.ToHexStringLower(hash.Hash!)}" != digest)
                {
                    throw new IOException($"blob {digest} is damaged on the manager");
                }
            },
            iterations: 1
        );
}
