using System.Security.Cryptography;
using Swarm.Images.Images;
using Swarm.Registry;

namespace Swarm.Cli.Backups;

/// <summary>A repository of a registry. A backup is a tagged manifest with one layer.</summary>
/// <param name="auth">Credentials in the format of X-Registry-Auth.</param>
internal sealed class RegistryLocation(ImageReference repository, string? auth, TimeProvider time) : BackupLocation
{
    private const string ConfigType = Model.RegistryManifest.BackupType;
    private const string LayerType = "application/vnd.swarm.backup.v1";

    /// <summary>Limit of the OCI distribution specification.</summary>
    private const int MaxTagLength = 128;

    private readonly RegistryCredentials? _credentials = RegistryAuth.Parse(auth);
    private readonly RegistryClient _client = new(new RegistryOptions { Proxies = GlobalOptions.Proxies }, time);

    public override Task CheckAsync(CancellationToken cancellation) =>
        UseAsync(_client.Writable(repository.Host, repository.Path, _credentials, []), cancellation, Task.FromResult);

    public override async Task<long> StoreAsync(string name, Func<Stream, Task> write, CancellationToken cancellation)
    {
        if (name.Length > MaxTagLength)
        {
            throw new IOException($"{name} is too long for a tag of a registry");
        }

        await using var file = CreateTemporary();
        await write(file);
        file.Position = 0;
        var digest = Digest.FromHash(await SHA256.HashDataAsync(file, cancellation));
        var config = "{}"u8.ToArray();
        var manifest = new Manifest
        {
            SchemaVersion = 2,
            MediaType = MediaTypes.OciManifest,
            Config = new Descriptor
            {
                MediaType = ConfigType,
                Digest = Digest.Of(config).ToString(),
                Size = config.Length,
            },
            Layers =
            [
                new Descriptor
                {
                    MediaType = LayerType,
                    Digest = digest.ToString(),
                    Size = file.Length,
                },
            ],
        };
        return await UseAsync(_client.Writable(repository.Host, repository.Path, _credentials, []), cancellation, async target =>
        {
            await target.UploadBlobAsync(Digest.Of(config), [], () => new MemoryStream(config), null, cancellation);
            await target.UploadBlobAsync(digest, [], () => Borrow(file), null, cancellation);
            await target.PutManifestAsync(name, manifest.ToJson(), MediaTypes.OciManifest, cancellation);
            return file.Length;
        });
    }

    public override Task<Stream> OpenAsync(string name, CancellationToken cancellation) =>
        UseAsync<Stream>(_client.Repository(repository.Host, repository.Path, _credentials), cancellation, async source =>
        {
            if ((await source.GetManifestAsync(name, cancellation)).Manifest.Layers is not [{ MediaType: LayerType } layer])
            {
                throw new IOException($"{repository.Familiar}:{name} is not a backup");
            }

            var path = TemporaryPath();
            try
            {
                await source.DownloadBlobAsync(layer, path, null, cancellation);
                return File.OpenRead(path);
            }
            finally
            {
                File.Delete(path);
            }
        });

    public override Task DeleteAsync(string name, CancellationToken cancellation) =>
        UseAsync(_client.Deletable(repository.Host, repository.Path, _credentials), cancellation, async target =>
        {
            await target.DeleteManifestAsync(await target.ResolveAsync(name, cancellation), cancellation);
            return true;
        });

    public override void Dispose()
    {
        _client.Dispose();
        base.Dispose();
    }

    protected override Task<IEnumerable<string>> NamesAsync(CancellationToken cancellation) =>
        UseAsync<IEnumerable<string>>(_client.Repository(repository.Host, repository.Path, _credentials), cancellation, async source =>
        {
            try
            {
                return await source.ListTagsAsync(cancellation);
            }
            catch (RegistryException e) when (e.Fault == RegistryFault.NameUnknown)
            {
                return [];
            }
        });

    /// <summary>Returns a stream at the start of the file, whose disposal leaves the file open.</summary>
    private static FileStream Borrow(FileStream file) =>
        new(new Microsoft.Win32.SafeHandles.SafeFileHandle(file.SafeFileHandle.DangerousGetHandle(), ownsHandle: false), FileAccess.Read)
        {
            Position = 0,
        };

    private async Task<T> UseAsync<T>(RegistryRepository remote, CancellationToken cancellation, Func<RegistryRepository, Task<T>> use)
    {
        try
        {
            await remote.PingAsync(cancellation);
            return await use(remote);
        }
        catch (RegistryException e)
        {
            throw new IOException($"{repository.Familiar}: {e.Message}", e);
        }
    }
}
