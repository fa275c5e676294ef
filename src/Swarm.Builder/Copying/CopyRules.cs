using Swarm.Builder.ClientFolders;
using Swarm.Images.Dockerfiles;

namespace Swarm.Builder.Copying;

/// <summary>Rules for the sources of one ADD or COPY.</summary>
/// <param name="OtherImage">The sources are in another image or stage.</param>
/// <param name="KeepsOwner">See <see cref="CopySource.KeepsOwner"/>.</param>
internal sealed record CopyRules(string Instruction, bool OtherImage, bool KeepsOwner)
{
    /// <summary>Keeps the parent directories of a source, starting after the last `/./` in its path.</summary>
    public bool Parents { get; init; }

    /// <summary>
    /// BuildKit behavior: a pattern may match nothing, ".." ends at the top of the context, and several sources may be copied to
    /// a destination without a trailing slash.
    /// </summary>
    public bool IsLenient { get; init; }

    public IgnoreList Excluded { get; init; } = IgnoreList.Empty;

    /// <inheritdoc cref="CopySource.Digests"/>
    public FileDigests? Digests { get; init; }

    /// <summary>Expected sha256:HEX digest of a download, or commit of a repository; empty to skip the check.</summary>
    public string Checksum { get; init; } = "";

    /// <summary>Keeps the .git directory of a repository.</summary>
    public bool WithHistory { get; init; }
}
