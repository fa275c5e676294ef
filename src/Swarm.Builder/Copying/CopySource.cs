using System.Text;
using Swarm.Builder.ClientFolders;
using Swarm.Images.Dockerfiles;

namespace Swarm.Builder.Copying;

/// <summary>A file or directory to copy.</summary>
/// <param name="Root">The tree that contains it. The path is resolved within the tree.</param>
/// <param name="Path">Path without a leading slash; empty for the whole tree.</param>
/// <param name="Downloaded">Downloaded from a URL, and therefore never extracted.</param>
/// <param name="KeepsOwner">Keeps the owners: the source is another image, where they are meaningful.</param>
/// <param name="Below">Path relative to the destination (`--parents`); <c>null</c> to derive it from the destination.</param>
internal sealed record CopySource(string Root, string Path, bool Downloaded = false, bool KeepsOwner = false, string? Below = null)
{
    /// <summary>The last component of the path.</summary>
    public string Name => Path[(Path.LastIndexOf('/') + 1)..];

    /// <summary>Files to exclude, by path relative to the directory or, with --parents, to the destination.</summary>
    public IgnoreList Excluded { get; init; } = IgnoreList.Empty;

    /// <summary>
    /// Identifies the content without hashing it; <c>null</c> to hash the files. Needed for .git directories, which
    /// contain timestamps.
    /// </summary>
    public string? Identity { get; init; }

    /// <summary>Known digests of files in the tree; <c>null</c> if there are none.</summary>
    public FileDigests? Digests { get; init; }

    /// <param name="path">Path relative to this directory.</param>
    public bool Skips(byte[] path, bool isFolder) =>
        Excluded.Skips(Below is null ? path : [.. Encoding.UTF8.GetBytes(Below + "/"), .. path], isFolder);
}
