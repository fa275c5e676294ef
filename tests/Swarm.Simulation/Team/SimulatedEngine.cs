using Swarm.Manager.Operations.Images;
using Swarm.Model;
using Swarm.Rpc.Work;

namespace Swarm.Simulation.Team;

/// <summary>The images of a manager's engine. The id of each is its digest.</summary>
internal sealed class SimulatedEngine : IOwnImages
{
    private readonly Dictionary<string, string> _tags = [];
    private readonly Dictionary<string, long> _unrecorded = [];
    private readonly HashSet<string> _digests = [];

    public long Version { get; private set; }

    public IReadOnlyDictionary<string, long> UnrecordedTags => _unrecorded;

    public FindImageResponse Find(string reference)
    {
        var name = ImageTags.NameOf(reference.Split('@')[0]);
        var digest = reference.Split('@') is [_, var named] ? named : _tags.GetValueOrDefault(name, "");
        return _digests.Contains(digest) ? new() { Reference = $"{name}@{digest}" } : new();
    }

    public string? OwnDigestOf(string tag) => _tags.GetValueOrDefault(tag);

    public void MarkRecorded(string tag, long version) => _unrecorded.Remove(tag);

    public PinnedImage? TryPin(string id) => _digests.Contains(id) ? new(id, new(), Stream.Null) : null;

    internal void Build(string tag, string digest)
    {
        var name = ImageTags.NameOf(tag);
        (_tags[name], _unrecorded[name]) = (digest, ++Version);
        _digests.Add(digest);
    }

    /// <summary>Removes the images that have lost their tags.</summary>
    internal void Prune()
    {
        _digests.IntersectWith(_tags.Values);
        Version++;
    }
}
