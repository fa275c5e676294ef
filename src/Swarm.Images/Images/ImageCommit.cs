using Swarm.Engine.Containers.Wire;

namespace Swarm.Images.Images;

/// <summary>Describes a new image: a parent, a layer with changes, and a configuration.</summary>
public sealed record ImageCommit
{
    /// <summary>Id of the parent image; <c>null</c> or empty if there is none.</summary>
    public string? ParentId { get; init; }

    /// <summary>
    /// Writes the changes as the tar archive of a layer (whiteouts as `.wh.` names); <c>null</c> to change only the
    /// configuration. An empty archive does not create a layer. See <see cref="ImageStore.UpperArchive"/>.
    /// </summary>
    public Action<Stream>? Layer { get; init; }

    /// <summary>A directory that has the layer's files once it is written, and that the store may move; <c>null</c> for none.</summary>
    public string? LayerFolder { get; init; }

    /// <summary>The configuration that containers inherit. Host names, attach flags and the image name are removed.</summary>
    public required ContainerConfig Config { get; init; }

    /// <summary>Command for the image history.</summary>
    public string CreatedBy { get; init; } = "";
    public string Author { get; init; } = "";
    public string Comment { get; init; } = "";

    /// <summary><c>null</c> for an unnamed image.</summary>
    public ImageReference? Name { get; init; }

    /// <summary><c>null</c> for the platform of the parent image, or else of this host.</summary>
    public ImagePlatform? Platform { get; init; }

    /// <summary>Whether the image is a step of a build, which can be made again.</summary>
    public bool IsStep { get; init; }
}
