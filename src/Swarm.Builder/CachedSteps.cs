using Swarm.Images.Images;
using Swarm.Registry;

namespace Swarm.Builder;

/// <summary>Lists the images without a tag that builds have left, with the room that each frees when they go in that order.</summary>
/// <param name="isStep">Chooses among the images without a tag. The others stay, and so do the steps below them.</param>
internal sealed class CachedSteps(ImageStore images, IImageUse use, Func<StoredImage, bool> isStep)
{
    private readonly ImageSpace _space = images.Space;
    private readonly Dictionary<Digest, Rank> _ranks = [];

    /// <summary>Returns the least recently used first. A step counts as used with those that follow it, and comes after them.</summary>
    internal List<BuildCacheRecord> List()
    {
        var all = _space.State.Images;
        var steps = all.Values.Where(image => isStep(image) && _space.State.NamesOf(image.Id).All(name => name.HasDigest)).ToList();
        var (ids, reserved) = (steps.Select(step => step.Id).ToHashSet(), use.Reserved().ToHashSet());
        var members = _space.State.NamedIndexes.SelectMany(index => index.Members.Values, (index, member) => (index.Primary, member));
        var otherPlatforms = members.Where(pair => pair.Primary != pair.member).ToLookup(pair => pair.Primary, pair => pair.member);
        foreach (var image in all.Values)
        {
            var id = $"{image.Id}";
            var stays = !ids.Contains(image.Id) || reserved.Contains(id) || images.IsPinned(image.Id) || use.UsersOf(id).Count > 0;
            var rank = new Rank(stays, image.UsedByBuild ?? image.Document.Created ?? DateTimeOffset.UnixEpoch, Height: 0);
            Raise(image.Id, rank);
            foreach (var member in otherPlatforms[image.Id])
            {
                Raise(member, rank with { Height = 1 });
            }
        }

        var counted = all.Values.Where(image => _ranks[image.Id].Stays).SelectMany(_space.PartsOf).ToHashSet();
        var records = steps.OrderByDescending(step => (_ranks[step.Id].Used, _ranks[step.Id].Height)).Select(RecordOf).ToList();
        records.Reverse();
        return records;

        BuildCacheRecord RecordOf(StoredImage step)
        {
            var rank = _ranks[step.Id];
            var size = rank.Stays ? AddedSizeOf(step) : _space.PartsOf(step).Where(counted.Add).Sum(part => part.Size);
            var created = step.Document.Created ?? DateTimeOffset.UnixEpoch;
            return new($"{step.Id}", $"{step.Parent}", BuildCacheKind.Step, "build step", size, created, rank.Used, rank.Stays);
        }
    }

    private StoredImage? Find(Digest? id) => id is { } known ? _space.State.Images.GetValueOrDefault(known) : null;

    private long AddedSizeOf(StoredImage step) =>
        Find(step.Parent) is { } parent ? _space.SizeOf(step, parent) - _space.SizeOf(parent) : _space.SizeOf(step);

    /// <summary>Gives an image and its ancestors at least this rank. The walk is bounded, because parents may form a circle.</summary>
    private void Raise(Digest id, Rank rank)
    {
        for (var image = Find(id); image is not null && rank.Height <= _space.State.Images.Count; image = Find(image.Parent))
        {
            var known = _ranks.GetValueOrDefault(image.Id, rank);
            var used = known.Used > rank.Used ? known.Used : rank.Used;
            _ranks[image.Id] = new Rank(known.Stays || rank.Stays, used, Math.Max(known.Height, rank.Height));
            rank = rank with { Height = rank.Height + 1 };
        }
    }

    /// <param name="Height">The longest distance to an image that needs this one.</param>
    private readonly record struct Rank(bool Stays, DateTimeOffset Used, int Height);
}
