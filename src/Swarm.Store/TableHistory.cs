using System.Collections.Concurrent;
using Swarm.Model;

namespace Swarm.Store;

/// <summary>The IDs that were last written to a table, newest first. Versions of a table share the part that they have in common.</summary>
public sealed class TableHistory
{
    /// <summary>The least number of writes that are remembered. At most twice as many are.</summary>
    internal static readonly int Length = Thresholds.Current.TableWrites;

    private readonly string _id;
    private TableHistory? _before;

    /// <param name="before"><c>null</c> for the first write to an empty table.</param>
    internal TableHistory(string id, TableHistory? before)
    {
        (_id, _before) = (id, before);
        Writes = (before?.Writes ?? 0) + 1;
        Family = before?.Family ?? new TableFamily();
        if (Writes % Length == 0)
        {
            ForgetOldest();
        }
    }

    internal long Writes { get; }

    internal TableFamily Family { get; }

    /// <summary>Returns the IDs that either history has written since they parted, or <c>null</c> if that is not known.</summary>
    internal static HashSet<string>? Between(TableHistory? one, TableHistory? other)
    {
        HashSet<string> ids = new(StringComparer.Ordinal);
        while (one is not null && other is not null)
        {
            if (one == other)
            {
                return ids;
            }

            (one, other) = one.Writes < other.Writes ? (other, one) : (one, other);
            ids.Add(one._id);
            one = one._before;
        }

        return null;
    }

    private void ForgetOldest()
    {
        var oldest = this;
        while (oldest?.Writes > Writes - Length)
        {
            oldest = oldest._before;
        }

        oldest?._before = null;
    }
}

/// <summary>What all versions of a table share.</summary>
internal sealed class TableFamily
{
    /// <summary>The newest state of each index that has been read.</summary>
    internal ConcurrentDictionary<object, IndexState> Indexes { get; } = [];

    /// <summary>The number of records that were read, for the tests of growth. Threads that read at once may miss some.</summary>
    internal long Reads { get; set; }
}
