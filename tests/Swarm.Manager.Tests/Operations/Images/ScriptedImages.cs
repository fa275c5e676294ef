using Swarm.Manager.Operations.Images;
using Swarm.Model;
using Swarm.Rpc.Work;

namespace Swarm.Manager.Tests.Operations.Images;

/// <summary>The images of a manager's engine. The id of each is its digest.</summary>
internal sealed class ScriptedImages : IOwnImages
{
    private readonly Dictionary<string, (string Digest, bool IsPulled)> _tags = [];
    private readonly Dictionary<string, long> _unrecorded = [];
    private readonly HashSet<string> _digests = [];

    public long Version { get; private set; }

    public IReadOnlyDictionary<string, long> UnrecordedTags => _unrecorded;

    /// <summary>How often <see cref="Find"/> was called, which reads files in a real engine.</summary>
    internal int Searches { get; private set; }

    public FindImageResponse Find(string reference)
    {
        Searches++;
        var name = ImageTags.NameOf(reference);
        var (digest, isPulled) = reference.Split('@') is [_, var named] ? (named, false) : _tags.GetValueOrDefault(name, ("", false));
        var found = new FindImageResponse
        {
            Reference = $"{name.Split('@')[0]}@{digest}",
            IsFromRegistry = isPulled,
            Os = "linux",
            Architecture = "amd64",
        };
        return _digests.Contains(digest) ? found : new();
    }

    public string? OwnDigestOf(string tag) => _tags.TryGetValue(tag, out var image) && !image.IsPulled ? image.Digest : null;

    public void MarkRecorded(string tag, long version) => _unrecorded.Remove(tag);

    public PinnedImage? TryPin(string id) =>
        _digests.Contains(id) ? new(id, new() { Os = "linux", Architecture = "amd64" }, Stream.Null) : null;

    internal void Build(string digest)
    {
        Pull(digest);
        _tags["app:latest"] = (digest, false);
        _unrecorded["app:latest"] = Version;
    }

    internal void Pull(string digest)
    {
        _tags["app:latest"] = (digest, true);
        _digests.Add(digest);
        Version++;
    }

    internal void PruneAll()
    {
        _tags.Clear();
        _digests.Clear();
        Version++;
    }
}
