using Microsoft.Extensions.Logging;

namespace Swarm.Images.Images;

public sealed partial class ImageStore
{
    [LoggerMessage(1, LogLevel.Warning, "Ignoring unreadable image {Id}; pull or load it again")]
    private partial void Unreadable(Exception e, string id);

    [LoggerMessage(2, LogLevel.Warning, "Extracting missing layers of image {Id}")]
    private partial void Repairing(string id);

    [LoggerMessage(3, LogLevel.Warning, "Mirror failed to provide {Reference}; trying the next source")]
    internal partial void MirrorFailed(Exception e, string reference);

    [LoggerMessage(7, LogLevel.Warning, "Node at {Address} failed to provide {Reference}; trying the next source: {Reason}")]
    internal partial void NodeFailed(Uri? address, string reference, string reason);

    [LoggerMessage(
        4,
        LogLevel.Warning,
        "Low disk space: {Free} MiB left in {Folder}. Pulls and builds are rejected until space is freed, for example with "
            + "docker system prune"
    )]
    private partial void LowDiskSpace(string folder, long free);

    [LoggerMessage(5, LogLevel.Warning, "Failed to delete leftovers of interrupted pulls and loads")]
    private partial void LeftoversNotDeleted(Exception e);

    [LoggerMessage(6, LogLevel.Warning, "Layer is unreadable; it will be extracted again for its images")]
    private partial void LayerUnreadable(Exception e);

    [LoggerMessage(8, LogLevel.Warning, "The prune left the additional tags of images in use, because the disk is full")]
    private partial void TagsKept();
}
