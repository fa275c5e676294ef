using Swarm.Compose.Tree;

namespace Swarm.Compose.Loading;

/// <summary>Converts `[SOURCE:]TARGET[:MODE,...]` to the long syntax.</summary>
internal static class ShortVolume
{
    /// <summary>Declares the kind of a mount. Compose ignores extensions, and unknown modes of the short syntax.</summary>
    internal const string KindKey = "x-swarm";

    /// <exception cref="FormatException">The text does not have this format.</exception>
    internal static ComposeMap Read(string text, string folder, Origin at)
    {
        var parts = text.Split(':');
        if (parts.Length > 3 || parts.Any(part => part.Length == 0))
        {
            throw Invalid(text);
        }

        var source = parts.Length > 1 ? parts[0] : "";
        var isBind = ComposePaths.IsPath(source);
        var target = parts.Length > 1 ? parts[1] : parts[0];
        var entries = new OrderedDictionary<string, ComposeValue>(StringComparer.Ordinal) { ["type"] = Scalar(isBind ? "bind" : "volume") };
        if (source.Length > 0)
        {
            entries["source"] = isBind ? ComposePaths.BindSource(folder, Scalar(source)) : Scalar(source);
        }

        entries["target"] = Scalar(target);
        foreach (var mode in parts.Length == 3 ? parts[2].Split(',') : [])
        {
            switch (mode)
            {
                case "ro":
                    entries["read_only"] = Scalar("true");
                    break;
                case "rw":
                    break;
                case "files" or "data" or "node" when !entries.ContainsKey(KindKey):
                    entries[KindKey] = Scalar(mode);
                    break;
                case "nocopy":
                    Set("volume", "nocopy", "true");
                    break;
                case "cached" or "delegated" or "consistent":
                    entries["consistency"] = Scalar(mode);
                    break;
                case "z" or "Z":
                    Set("bind", "selinux", mode);
                    break;
                case "private" or "rprivate" or "shared" or "rshared" or "slave" or "rslave":
                    Set("bind", "propagation", mode);
                    break;
                default:
                    throw Invalid(text);
            }
        }

        return new ComposeMap(entries, at);

        ComposeScalar Scalar(string value) => new(value, IsQuoted: false, at);
        void Set(string section, string key, string value) =>
            entries[section] = (entries.GetValueOrDefault(section) as ComposeMap ?? ComposeMap.Empty(at)).With(key, Scalar(value));
    }

    private static FormatException Invalid(string text) =>
        new($"invalid volume '{text}': use /target, name:/target or ./source:/target:ro");
}
