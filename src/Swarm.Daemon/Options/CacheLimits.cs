using System.Text.Json;
using Swarm.Builder;
using Swarm.Engine;
using Swarm.Images;

namespace Swarm.Daemon.Options;

/// <summary>The key builder.gc of daemon.json. Like dockerd, it ignores the case of names, and those that it does not know.</summary>
/// <param name="IsEnabled">Is <c>null</c> to follow the cluster's automatic cleanup.</param>
/// <param name="Rules">Are <c>null</c> for the default share of the disk.</param>
public sealed record CacheLimits(bool? IsEnabled = null, IReadOnlyList<CacheRule>? Rules = null)
{
    /// <exception cref="FlagException">A value is invalid.</exception>
    internal static CacheLimits Read(JsonElement builder)
    {
        if (builder.ValueKind == JsonValueKind.Null || Find(builder, "gc") is not { } gc)
        {
            return new CacheLimits();
        }

        var isEnabled = Find(gc, "enabled")?.ValueKind switch
        {
            null or JsonValueKind.True => true,
            JsonValueKind.False => false,
            _ => throw new FlagException("enabled must be true or false"),
        };
        if (Find(gc, "policy") is { } policy)
        {
            return new CacheLimits(isEnabled, [.. ItemsOf(policy).Select(ReadRule)]);
        }

        var sizes = ReadSizes(gc, prefix: "default");
        return new CacheLimits(isEnabled, sizes == CachePrune.Everything ? null : [new CacheRule(sizes)]);
    }

    private static JsonElement? Find(JsonElement parent, string name)
    {
        if (parent.ValueKind != JsonValueKind.Object)
        {
            throw new FlagException($"expected an object with the key {name}, not {parent.GetRawText()}");
        }

        var found = parent.EnumerateObject().LastOrDefault(one => one.Name.Equals(name, StringComparison.OrdinalIgnoreCase)).Value;
        return found.ValueKind is JsonValueKind.Undefined or JsonValueKind.Null ? null : found;
    }

    private static IEnumerable<JsonElement> ItemsOf(JsonElement value) =>
        value.ValueKind == JsonValueKind.Array ? value.EnumerateArray() : [value];

    private static IEnumerable<string> TextsOf(JsonElement parent, string name) =>
        Find(parent, name) is { } value ? ItemsOf(value).Select(item => ConfigurationFile.String(name, item)) : [];

    private static CachePrune ReadSizes(JsonElement parent, string prefix)
    {
        return new CachePrune(Size("ReservedSpace") ?? Size("KeepStorage") ?? 0, Size("MaxUsedSpace") ?? 0, Size("MinFreeSpace") ?? 0);

        long? Size(string name) =>
            TextsOf(parent, prefix + name).LastOrDefault() switch
            {
                null or "" => null,
                var text when ByteSize.TryParse(text, out var bytes) => bytes,
                var text => throw new FlagException($"{prefix}{name} must be a size such as 10GB, not \"{text}\""),
            };
    }

    private static CacheRule ReadRule(JsonElement element)
    {
        var rule = new CacheRule(ReadSizes(element, prefix: ""));
        var terms = TextsOf(element, "filter").SelectMany(filter => filter.Split(',', StringSplitOptions.TrimEntries));
        foreach (var term in terms.Concat(TextsOf(element, "keepDuration").Select(text => $"unused-for={text}")))
        {
            rule = term.Split('=', StringSplitOptions.RemoveEmptyEntries) switch
            {
                ["type", var type] => rule with { Types = [.. rule.Types, type] },
                ["unused-for" or "until", var text] when GoDuration.ParseOrNull(text) is { } nanoseconds => rule with
                {
                    UnusedFor = TimeSpan.FromTicks(nanoseconds / TimeSpan.NanosecondsPerTick),
                },
                _ => throw new FlagException($"a filter must be type=TYPE or unused-for=DURATION, not \"{term}\""),
            };
        }

        return rule;
    }
}

/// <summary>A rule of builder.gc.policy.</summary>
public sealed record CacheRule(CachePrune Sizes)
{
    internal TimeSpan UnusedFor { get; init; }

    /// <summary>Is empty for all types.</summary>
    internal IReadOnlyList<string> Types { get; init; } = [];

    internal bool Matches(BuildCacheRecord record, DateTimeOffset now) =>
        (UnusedFor == TimeSpan.Zero || now - record.Used >= UnusedFor) && (Types.Count == 0 || Types.Contains(record.Type));
}
