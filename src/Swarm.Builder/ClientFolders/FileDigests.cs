using Swarm.Images.Archives;

namespace Swarm.Builder.ClientFolders;

/// <summary>The digests of the regular files in a copy of a client's folder, so that builds need not read them again.</summary>
internal sealed class FileDigests
{
    private readonly Dictionary<ulong, IndexedFile> _files;

    public FileDigests(IReadOnlyList<IndexedFile> files)
    {
        _files = new(files.Count);
        foreach (var file in files.Where(static file => file.File.Type == TarEntryType.File))
        {
            _files[file.Inode] = file;
        }
    }

    /// <summary>Returns a regular file of the copy; <c>null</c> if it is not known.</summary>
    public IndexedFile? Find(ulong inode) => _files.GetValueOrDefault(inode);
}
