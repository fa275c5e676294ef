using Swarm.Compose.Tree;

namespace Swarm.Compose.Loading;

/// <summary>
/// Merges a compose file into an earlier one (compose specification, 13-merge). Mappings are merged, lists are appended,
/// and other values are replaced. Commands are replaced as a whole. Ports, volumes, secrets and configs of a service are
/// replaced if they have the same key. A key without a value leaves the earlier one.
/// </summary>
internal sealed class Merging(ComposeBudget budget)
{
    /// <param name="path">The keys that lead from the top level to the maps.</param>
    internal ComposeMap Merge(ComposeMap earlier, ComposeMap later, params string[] path)
    {
        budget.Step(earlier.Entries.Count + later.Entries.Count, later.At);
        var entries = new OrderedDictionary<string, ComposeValue>(earlier.Entries.Count, StringComparer.Ordinal);
        foreach (var (key, before) in earlier.Entries)
        {
            budget.Read(key.Length, later.At);
            if (later[key] is not { Tag: MergeTag.Reset })
            {
                entries[key] = later[key] is { } value ? Merge(before, value, [.. path, key]) : before;
            }
        }

        foreach (var (key, value) in later.Entries.Where(entry => entry.Value.Tag != MergeTag.Reset && earlier[entry.Key] is null))
        {
            entries[key] = Clean(value);
        }

        return new ComposeMap(entries, later.At) { KeyAt = later.KeyAt };
    }

    /// <summary>Removes values that are marked with `!reset`.</summary>
    private ComposeValue Clean(ComposeValue value) =>
        value switch
        {
            ComposeMap map when HasReset(map) => Merge(ComposeMap.Empty(map.At), map) with { Tag = map.Tag },
            _ => value,
        };

    private bool HasReset(ComposeMap map)
    {
        budget.Step(map.Entries.Count / 4, map.At);
        return map.Entries.Values.Any(value => value.Tag == MergeTag.Reset || (value is ComposeMap inner && HasReset(inner)));
    }

    private ComposeValue Merge(ComposeValue earlier, ComposeValue later, string[] path)
    {
        if (later.Tag == MergeTag.Override)
        {
            return Clean(later) with { Tag = MergeTag.None };
        }

        return (earlier, later) switch
        {
            (_, ComposeScalar { IsNull: true }) => IsReplaced(path) || IsPair(path) ? later : earlier,
            (ComposeMap before, ComposeMap after) => IsOtherDriver(path, before, after) ? after : Merge(before, after, path),
            (ComposeList before, ComposeList after) when !IsReplaced(path) => Append(before, after, KeyOf(path)),
            _ => Clean(later),
        };
    }

    private ComposeList Append(ComposeList earlier, ComposeList later, Func<ComposeValue, string?> keyOf)
    {
        var items = new List<ComposeValue>();
        var positions = new Dictionary<string, int>(StringComparer.Ordinal);
        foreach (var (index, item) in earlier.Items.Concat(later.Items).Index())
        {
            var key = keyOf(item);
            budget.Step(2, later.At);
            budget.Read(key?.Length ?? 0, later.At);
            if (key is null || positions.TryAdd(key, items.Count) || index < earlier.Items.Count)
            {
                items.Add(item);
                continue;
            }

            var same = positions[key];
            items[same] = items[same] is ComposeMap before && item is ComposeMap after ? Merge(before, after) : item;
        }

        return new ComposeList(items, later.At) { KeyAt = later.KeyAt };
    }

    /// <summary>Returns a function that extracts the key of a list item, or <c>null</c> for items without one.</summary>
    private static Func<ComposeValue, string?> KeyOf(string[] path) =>
        path switch
        {
            ["services", _, "ports"] => item =>
                item is ComposeMap map
                    ? $"{Text(map, "host_ip")}:{Text(map, "published")}:{Text(map, "target")}/{Text(map, "protocol") ?? "tcp"}"
                    : null,
            ["services", _, "volumes"] => item => item is ComposeMap map ? Text(map, "target") : null,
            ["services", _, "secrets" or "configs"] => item => item is ComposeMap map ? Text(map, "target") ?? Text(map, "source") : null,
            _ => item => item is ComposeScalar scalar ? scalar.Text : null,
        };

    private static bool IsReplaced(string[] path) =>
        path is ["services", _, "command" or "entrypoint"] or ["services", _, "healthcheck", "test"];

    /// <summary>
    /// Returns whether the path is that of a variable, which is inherited if it has no value, or of a label, which is then
    /// empty.
    /// </summary>
    private static bool IsPair(string[] path) =>
        path is [_, _, "environment" or "labels" or "annotations" or "sysctls", _, ..] or ["services", _, "deploy", "labels", _, ..];

    /// <summary>
    /// Returns whether the log driver changes. Options of the earlier driver do not apply to the new one.
    /// </summary>
    private static bool IsOtherDriver(string[] path, ComposeMap earlier, ComposeMap later) =>
        path is ["services", _, "logging"]
        && Text(earlier, "driver") is { } before
        && Text(later, "driver") is { } after
        && before != after;

    private static string? Text(ComposeMap map, string key) => map[key] is ComposeScalar { IsNull: false } scalar ? scalar.Text : null;
}
