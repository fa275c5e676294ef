using System.Collections.Immutable;
using System.Globalization;

namespace Swarm.Images.UserNamespaces;

/// <summary>Maps the container ids starting at <paramref name="Inside"/> to the host ids starting at <paramref name="Outside"/>.</summary>
/// <param name="Count">Number of ids, at least one.</param>
public readonly record struct IdRange(uint Inside, uint Outside, uint Count);

/// <summary>
/// Maps users and groups of containers to host ids (user_namespaces(7)). Files of images and containers are stored with
/// host ids, so no translation is needed at run time. Archives contain container ids.
/// </summary>
public sealed record IdMap(ImmutableArray<IdRange> Uids, ImmutableArray<IdRange> Gids)
{
    /// <summary>Id that the kernel shows for unmapped ids (/proc/sys/kernel/overflowuid).</summary>
    private const uint Nobody = 65534;

    /// <summary>The identity mapping.</summary>
    public static IdMap None { get; } = new([], []);

    public bool IsNone => Uids.IsEmpty;

    /// <summary>Host ids of root in containers.</summary>
    public (uint Uid, uint Gid) Root => IsNone ? (0, 0) : ToHost(0, 0);

    /// <summary>The user mapping in the format of /proc/PID/uid_map.</summary>
    public string UidText => Text(Uids);

    /// <inheritdoc cref="UidText"/>
    public string GidText => Text(Gids);

    /// <exception cref="InvalidDataException">The id is not mapped.</exception>
    public (uint Uid, uint Gid) ToHost(uint uid, uint gid) =>
        IsNone ? (uid, gid) : (Outside(Uids, uid, "user"), Outside(Gids, gid, "group"));

    /// <summary>Returns the container ids. Unmapped host ids become the overflow id.</summary>
    public (uint Uid, uint Gid) ToContainer(uint uid, uint gid) => IsNone ? (uid, gid) : (Inside(Uids, uid), Inside(Gids, gid));

    private static uint Outside(ImmutableArray<IdRange> ranges, uint id, string kind)
    {
        foreach (var range in ranges)
        {
            if (id >= range.Inside && id - range.Inside < range.Count)
            {
                return range.Outside + (id - range.Inside);
            }
        }

        throw new InvalidDataException(
            $"{kind} {id} cannot be mapped to a host id: it is outside the subordinate id ranges of userns-remap"
        );
    }

    private static uint Inside(ImmutableArray<IdRange> ranges, uint id)
    {
        foreach (var range in ranges)
        {
            if (id >= range.Outside && id - range.Outside < range.Count)
            {
                return range.Inside + (id - range.Outside);
            }
        }

        return Nobody;
    }

    private static string Text(ImmutableArray<IdRange> ranges) =>
        string.Concat(
            ranges.Select(range => string.Create(CultureInfo.InvariantCulture, $"{range.Inside} {range.Outside} {range.Count}\n"))
        );
}
