using Swarm.Engine.Containers.Wire;
using Swarm.Images.Archives;
using Swarm.Images.Dockerfiles;

namespace Swarm.Images.Images;

/// <summary>Parameters of `docker import`, which creates a single-layer image from a root file system archive.</summary>
public sealed record ImageImport
{
    /// <summary><c>null</c> for an unnamed image.</summary>
    public ImageReference? Name { get; init; }

    /// <summary>Comment of the image.</summary>
    public string Message { get; init; } = "";

    /// <summary>Dockerfile instructions that change only the configuration.</summary>
    public IReadOnlyList<string> Changes { get; init; } = [];

    /// <summary><c>null</c> for the platform of this host.</summary>
    public ImagePlatform? Platform { get; init; }

    /// <param name="archive">The root file system as a tar archive, compressed or not.</param>
    /// <exception cref="EngineException">400: the platform is not supported, or a change is not allowed.</exception>
    internal ImageCommit ToCommit(Stream archive, CancellationToken cancellation) =>
        Platform is { } platform && platform.Os != ImagePull.Os
            ? throw EngineException.BadRequest("operating system is not supported")
            : new ImageCommit
            {
                Config = ConfigEditor.Apply(new ContainerConfig(), Changes),
                Comment = Message,
                Name = Name,
                Platform = Platform,
                Layer = output =>
                {
                    using var plain = new CancellableReads(Decompression.Open(archive), cancellation);
                    plain.CopyTo(output);
                },
            };
}
