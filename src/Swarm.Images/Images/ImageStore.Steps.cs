using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>What the build cache needs to know and to do with the images of steps.</summary>
public sealed partial class ImageStore
{
    public ImageSpace Space => new(State, Layers);

    /// <summary>The bytes that <see cref="PruneLeftovers"/> would free.</summary>
    public long LeftoversSize => Leftovers(State, DateTimeOffset.MaxValue).Sum(file => file.Size);

    /// <summary>
    /// Notes that a build takes an image from its cache, and returns false if that has just been removed. The next change of the index
    /// stores the time, so that a cached step writes nothing.
    /// </summary>
    public bool TryUse(string id)
    {
        lock (_gate)
        {
            if (_state.Images.GetValueOrDefault(Digest.Parse(id)) is not { } image)
            {
                return false;
            }

            // The user has pulled or loaded any other image, for --cache-from.
            if (image.MadeHere)
            {
                _state = _state with { Images = _state.Images.SetItem(image.Id, image with { UsedByBuild = TimeOfUse() }) };
            }

            return true;
        }
    }

    /// <summary>Returns the time of day, but later than each earlier use, so that a clock which was set back keeps their order.</summary>
    internal DateTimeOffset TimeOfUse()
    {
        var (now, last) = (_time.GetUtcNow(), State.Images.Values.Max(image => image.UsedByBuild));
        return last >= now ? last.Value.AddTicks(1) : now;
    }

    public bool IsPinned(Digest id)
    {
        lock (_gate)
        {
            return _pins.Contains(id);
        }
    }

    /// <summary>Deletes these images, unless they have a tag, a user or other children. Unlike a prune, it keeps their parents.</summary>
    public IEnumerable<string> DeleteSteps(IReadOnlySet<string> ids, IImageUse use)
    {
        var inUse = new UsersAndPins(this, use) { ReservedIds = [.. use.Reserved()] };
        lock (_gate)
        {
            inUse.ReservedIds.UnionWith(_state.Images.Keys.Select(id => $"{id}").Except(ids));
            var plan = PlanPrune(all: false, _ => true, inUse);
            DeleteAll(plan);
            return plan.Deleted.Select(image => $"{image.Id}");
        }
    }
}
