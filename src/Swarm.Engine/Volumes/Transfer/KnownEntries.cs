using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Engine.Volumes.Transfer;

/// <summary>Compares the entries of a walk with those of a copy, whose manifest it reads in step.</summary>
/// <param name="manifest">Is <c>null</c> if there is no copy.</param>
internal sealed class KnownEntries(TreeReader? manifest)
{
    private TreeEntry? _known = manifest?.ReadEntry();

    /// <summary>Unless the entry is new, the manifest's next blocks are those of its copy.</summary>
    internal EntryChange ChangeOf(TreeEntry entry)
    {
        while (_known is not null && _known.Path.SequenceCompareTo(entry.Path) < 0)
        {
            _known = manifest!.ReadEntry();
        }

        if (entry.Kind != S_IFREG || _known is not { Kind: S_IFREG } known || !known.Path.SequenceEqual(entry.Path))
        {
            return EntryChange.New;
        }

        return known.Stamp != default && known.Stamp == entry.Stamp && known.IsAlike(entry) ? EntryChange.Same : EntryChange.Patched;
    }
}
