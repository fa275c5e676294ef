using Swarm.Registry;

namespace Swarm.Images.Layers;

/// <summary>
/// Reference counts of content that must not be deleted: layers used by containers, blobs and layers of pulls and loads
/// in progress. Not thread-safe: guarded by the lock of its store.
/// </summary>
internal sealed class ContentLeases
{
    private readonly Dictionary<Digest, int> _counts = [];

    public void Add(IEnumerable<Digest> digests)
    {
        foreach (var digest in digests)
        {
            _counts[digest] = _counts.GetValueOrDefault(digest) + 1;
        }
    }

    public void Remove(IEnumerable<Digest> digests)
    {
        foreach (var digest in digests)
        {
            if (--_counts[digest] == 0)
            {
                _counts.Remove(digest);
            }
        }
    }

    public bool Contains(Digest digest) => _counts.ContainsKey(digest);
}
