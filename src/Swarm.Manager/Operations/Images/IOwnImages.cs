using Swarm.Rpc.Work;

namespace Swarm.Manager.Operations.Images;

/// <summary>The images of this manager's engine. Thread-safe.</summary>
public interface IOwnImages
{
    /// <summary>Grows with each change of the images or their names.</summary>
    long Version { get; }

    /// <summary>The tags that were built, loaded or set here and that the store lacks, with the version at which each was set.</summary>
    IReadOnlyDictionary<string, long> UnrecordedTags { get; }

    /// <summary>Finds an image by a name with a tag or a digest. Returns an empty response if there is none.</summary>
    FindImageResponse Find(string reference);

    /// <summary>Returns the digest of a tag that was built, loaded or set here, or <c>null</c>. Reads no file.</summary>
    string? OwnDigestOf(string tag);

    /// <summary>Takes a tag out of <see cref="UnrecordedTags"/>, unless it was set again after this version.</summary>
    void MarkRecorded(string tag, long version);

    /// <summary>Protects the result of a build from removal. Returns <c>null</c> if it is gone.</summary>
    /// <param name="id">What the build has reported: the id of an image, or the digest of an index.</param>
    PinnedImage? TryPin(string id);
}

/// <param name="Digest">The digest of the image's manifest.</param>
/// <param name="Pin">Ends the protection.</param>
public sealed record PinnedImage(string Digest, Model.Platform Platform, IDisposable Pin);
