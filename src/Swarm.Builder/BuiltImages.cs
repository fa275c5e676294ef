using System.Collections.Concurrent;
using Swarm.Images.Images;
using Swarm.Registry;

namespace Swarm.Builder;

/// <summary>The result of a build. Its images cannot be pruned until disposal.</summary>
public sealed class BuiltImages(IReadOnlyList<BuiltImage> images, string dockerfile, IReadOnlyList<IDisposable> pins) : IDisposable
{
    /// <summary>One image for each requested platform, in their order.</summary>
    public IReadOnlyList<BuiltImage> Images { get; } = images;

    /// <summary>Text of the Dockerfile.</summary>
    public string Dockerfile { get; } = dockerfile;

    public void Dispose()
    {
        foreach (var pin in pins)
        {
            pin.Dispose();
        }
    }
}

/// <param name="Stages">Ids of the last images of all stages that were built.</param>
/// <param name="Materials">The images, repositories and downloads that the build used.</param>
public sealed record BuiltImage(string Id, ImagePlatform Platform, IReadOnlyList<string> Stages, IReadOnlyList<BuildMaterial> Materials)
{
    /// <summary>Id of the image that the built steps follow; <c>null</c> for scratch.</summary>
    public string? Base { get; init; }
}

/// <summary>An input of a build, for its provenance.</summary>
/// <param name="Uri">A package URL for an image, or else the address. An address may contain credentials.</param>
/// <param name="Algorithm">sha256 or sha1.</param>
/// <param name="Hash">In hexadecimal digits.</param>
public sealed record BuildMaterial(string Uri, string Algorithm, string Hash);

/// <summary>Collects the inputs of a build. Thread-safe.</summary>
internal sealed class BuildMaterials
{
    private const int Sha1Length = 40;

    private readonly ConcurrentDictionary<BuildMaterial, bool> _all = new();

    public IEnumerable<BuildMaterial> All => _all.Keys;

    /// <summary>Adds an image with the digest that its repository has for it, or else with that of its local manifest.</summary>
    public Image AddImage(ImageStore store, string name, Image image)
    {
        var state = store.State;
        if (state.Find(image.Id) is { } stored)
        {
            var reference = Digest.TryParse(name, out _) ? null : ImageReference.TryParse(name, out _)?.WithDefaultTag();
            var digest = reference?.Digest
                ?? state.NamesOf(stored.Id).FirstOrDefault(other => other.HasDigest && other.Name == reference?.Name)?.Digest
                ?? stored.ManifestDigest;
            var uri = reference is null
                ? "docker-image://" + image.Id
                : Attestation.PackageUrl(reference, ImagePlatform.Of(stored.Document));
            _all[new BuildMaterial(uri, "sha256", digest.Hex)] = true;
        }

        return image;
    }

    public void AddCommit(string address, string commit) =>
        _all[new BuildMaterial(address, commit.Length == Sha1Length ? "sha1" : "sha256", commit)] = true;

    /// <summary>Adds a file when its download is complete. Returns its name in the folder.</summary>
    public async Task<string> AddDownloadAsync(string url, string folder, Task<string> download, CancellationToken cancellation)
    {
        var name = await download;
        await using var file = File.OpenRead(Path.Combine(folder, name));
        var hash = await System.Security.Cryptography.SHA256.HashDataAsync(file, cancellation);
        _all[new BuildMaterial(url, "sha256", Convert.ToHexStringLower(hash))] = true;
        return name;
    }
}
