using Swarm.Images;
using Swarm.Images.Archives;

namespace Swarm.Builder.ClientFolders;

/// <summary>Receives a folder of a client: first the list of all files, then the contents that it asks for.</summary>
public interface IFolderReceiver
{
    /// <summary>Returns the positions of the regular files whose content is needed.</summary>
    /// <param name="files">Each folder comes before its content.</param>
    /// <exception cref="EngineException">400: the list is invalid.</exception>
    Task<IReadOnlyList<int>> SelectAsync(IReadOnlyList<ListedFile> files, CancellationToken cancellation);

    /// <summary>Takes the next part of a selected file. Parts of different files may alternate. Blocking.</summary>
    /// <param name="file">Position in the list.</param>
    /// <param name="content">Empty at the end of the file.</param>
    void Write(int file, ReadOnlySpan<byte> content);
}

/// <summary>A file as its client lists it.</summary>
/// <param name="Path">Path without a leading slash.</param>
/// <param name="Mode">Permission bits including set-uid, set-gid and sticky.</param>
/// <param name="Size">Size in bytes; 0 for everything except regular files.</param>
/// <param name="Link">Target of a symbolic link; empty for other files.</param>
public sealed record ListedFile(
    string Path,
    TarEntryType Type,
    int Mode,
    long Size,
    TarTime Modified,
    string Link = "",
    uint DeviceMajor = 0,
    uint DeviceMinor = 0
)
{
    /// <summary>Changes with the content of a file whose time is in whole seconds. Docker's clients send none.</summary>
    public string Version { get; init; } = "";
}
