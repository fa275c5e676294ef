using System.Collections.Immutable;
using Swarm.Model;

namespace Swarm.Networking.Overlay;

/// <summary>Compares two versions of a table. An entry that has not changed keeps its instance.</summary>
internal static class TableDifference
{
    /// <summary>Returns the ids of the services that differ, or whose endpoints do.</summary>
    public static HashSet<string> ServicesOf(NetworkTable before, NetworkTable now) =>
        [
            .. Between(before.Services, now.Services).Select(entry => entry.Key),
            .. Between(before.Endpoints, now.Endpoints).Select(entry => entry.Value.ServiceId),
        ];

    /// <summary>Returns the entries that only one of the two has, in a single walk over both.</summary>
    private static IEnumerable<KeyValuePair<string, T>> Between<T>(
        ImmutableSortedDictionary<string, T> before,
        ImmutableSortedDictionary<string, T> now
    )
        where T : class
    {
        if (before == now)
        {
            yield break;
        }

        using var old = before.GetEnumerator();
        var hasOld = old.MoveNext();
        foreach (var entry in now)
        {
            var isKept = false;
            for (; hasOld && now.KeyComparer.Compare(old.Current.Key, entry.Key) <= 0; hasOld = old.MoveNext())
            {
                isKept = old.Current.Key == entry.Key && ReferenceEquals(old.Current.Value, entry.Value);
                if (!isKept)
                {
                    yield return old.Current;
                }
            }

            if (!isKept)
            {
                yield return entry;
            }
        }

        for (; hasOld; hasOld = old.MoveNext())
        {
            yield return old.Current;
        }
    }
}
