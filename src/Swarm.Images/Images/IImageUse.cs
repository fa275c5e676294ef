namespace Swarm.Images.Images;

/// <summary>Tells which containers use an image and keep it from being deleted. Implemented by the container engine.</summary>
public interface IImageUse
{
    /// <param name="imageId">sha256:HEX of the image.</param>
    IReadOnlyList<ImageUser> UsersOf(string imageId);

    /// <summary>Returns the ids of the images that no prune may delete, although they may have no container.</summary>
    IEnumerable<string> Reserved();
}

/// <param name="Reference">The image reference from the container's creation: busybox:latest, or an id.</param>
public sealed record ImageUser(string ContainerId, bool Running, string Reference);
