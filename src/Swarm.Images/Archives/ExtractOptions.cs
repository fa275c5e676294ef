using Swarm.Images.UserNamespaces;

namespace Swarm.Images.Archives;

/// <summary>Interpretation of `.wh.` names (OCI image-spec, layer.md, "Whiteouts").</summary>
public enum WhiteoutForm
{
    /// <summary>Ordinary files, for `docker cp` and `docker export`.</summary>
    Literal,

    /// <summary>Converted to overlayfs whiteouts (device 0,0) and opaque directories, for layers.</summary>
    Overlay,
}

/// <summary>Options for extracting an archive.</summary>
public sealed record ExtractOptions
{
    public static ExtractOptions Default { get; } = new();

    public WhiteoutForm Whiteouts { get; init; } = WhiteoutForm.Literal;

    /// <summary>Owner of all extracted files, overriding the archive's (`docker cp` without -a).</summary>
    public (uint Uid, uint Gid)? Owner { get; init; }

    /// <summary>
    /// Maps the archive's permission bits to those on disk; the second argument is true for directories (`COPY
    /// --chmod`). <c>null</c> keeps the archive's.
    /// </summary>
    public Func<int, bool, int>? Mode { get; init; }

    /// <summary>Rejects replacing a directory with a file, or a file with a directory (`noOverwriteDirNonDir`).</summary>
    public bool RejectTypeChange { get; init; }

    /// <summary>
    /// Extracts a directory through an existing link to a directory. If false, the directory replaces the link, as
    /// layers require.
    /// </summary>
    public bool FollowDirectoryLinks { get; init; }

    /// <summary>
    /// Called before a directory replaces a non-directory or vice versa, with the path and whether the new entry is a
    /// directory. An exception thrown here aborts the extraction.
    /// </summary>
    public Action<string, bool>? Replacing { get; init; }

    /// <summary>Ignores the archive's entry for the root itself (`docker cp`).</summary>
    public bool KeepRoot { get; init; }

    /// <summary>
    /// Lower trees, topmost first. Directories that the archive only implies inherit owner and mode from there, so that
    /// the merged view keeps them.
    /// </summary>
    public IReadOnlyList<string> Lowers { get; init; } = [];

    /// <summary>
    /// Resolves ".." at the root to the root, like the kernel, instead of rejecting the archive (build contexts).
    /// </summary>
    public bool Confine { get; init; }

    /// <summary>Maps the archive's container ids to host ids on disk.</summary>
    public IdMap Ids { get; init; } = IdMap.None;

    /// <summary>Writes runs of zeros as holes to save disk space.</summary>
    public bool Sparse { get; init; }

    /// <summary>
    /// Called with the number of bytes about to be written, which include a block for each member. An exception thrown here aborts
    /// the extraction.
    /// </summary>
    public Action<long>? Writing { get; init; }

    public TarLimits Limits { get; init; } = TarLimits.Default;
}
