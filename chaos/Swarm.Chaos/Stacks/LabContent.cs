using Swarm.Compose.Tree;

namespace Swarm.Chaos.Stacks;

/// <summary>
/// Adapts a compose file that was written for a single machine. Settings that a cluster refuses, but that do not matter in a
/// lab, are replaced or left out, with one warning for each kind.
/// </summary>
internal sealed class LabContent
{
    private static readonly string[] PredefinedNetworks = ["host", "none", "bridge"];

    /// <summary>Where each kind of change was necessary.</summary>
    private readonly OrderedDictionary<string, List<string>> _changes = new(StringComparer.Ordinal);

    public static ComposeProject Adapt(ComposeProject project)
    {
        var content = new LabContent();
        var root = Each(project.Root, "networks", content.Network);
        root = Each(root, "services", content.Service);
        var warnings = content._changes.Select(change => $"{string.Join(", ", change.Value.Distinct())}: {change.Key}");
        return project with { Root = root, Warnings = [.. project.Warnings, .. warnings] };
    }

    private ComposeMap Network(string name, ComposeMap network)
    {
        if (Text(network, "driver") == "bridge")
        {
            Note($"networks.{name}", "the lab uses an overlay network instead of a bridge, which connects containers of one node only");
            network = network.With("driver", null).With("driver_opts", null);
        }

        var isExternal = network["external"] is not (null or ComposeScalar { IsNull: true } or ComposeScalar { Text: "false" });
        if (isExternal && !PredefinedNetworks.Contains(NameOf(name, network)))
        {
            Note($"networks.{name}", "the lab creates this external network");
            network = network.With("name", new ComposeScalar(NameOf(name, network), IsQuoted: true, network.At)).With("external", null);
        }

        return network;
    }

    private ComposeMap Service(string name, ComposeMap service)
    {
        if (service["ports"] is ComposeList ports && ports.Items.OfType<ComposeMap>().Any(port => port["host_ip"] is not null))
        {
            Note($"services.{name}.ports", "the lab publishes them on all addresses of its nodes");

            // The same port may be published on several addresses.
            var all = ports.Items.Select(port => port is ComposeMap map ? map.With("host_ip", null) : port);
            service = service.With("ports", ports with { Items = [.. all.DistinctBy(KeyOf)] });
        }

        return service["tmpfs"] is ComposeList tmpfs
            ? service.With("tmpfs", tmpfs with { Items = [.. tmpfs.Items.Select(item => Tmpfs(name, item))] })
            : service;
    }

    /// <summary>Keeps the options of a tmpfs mount that a service can have.</summary>
    private ComposeValue Tmpfs(string service, ComposeValue item)
    {
        if (item is not ComposeScalar { Text: var text } scalar || text.Split(':', 2) is not [var target, var options])
        {
            return item;
        }

        var all = options.Split(',', StringSplitOptions.RemoveEmptyEntries);
        var kept = all.Where(o => o.StartsWith("size=", StringComparison.Ordinal) || o.StartsWith("mode=", StringComparison.Ordinal))
            .ToList();
        if (kept.Count == all.Length)
        {
            return item;
        }

        Note($"services.{service}.tmpfs", "the lab ignores all options but size and mode");
        return scalar with { Text = kept.Count == 0 ? target : $"{target}:{string.Join(',', kept)}" };
    }

    private void Note(string place, string change)
    {
        if (!_changes.TryGetValue(change, out var places))
        {
            _changes.Add(change, places = []);
        }

        places.Add(place);
    }

    private static ComposeMap Each(ComposeMap root, string kind, Func<string, ComposeMap, ComposeMap> change)
    {
        if (root[kind] is not ComposeMap all)
        {
            return root;
        }

        foreach (var (name, value) in all.Entries)
        {
            all = value is ComposeMap one ? all.With(name, change(name, one)) : all;
        }

        return root.With(kind, all);
    }

    private static string NameOf(string key, ComposeMap network) =>
        Text(network, "name") ?? (network["external"] is ComposeMap external ? Text(external, "name") : null) ?? key;

    private static object KeyOf(ComposeValue port) =>
        port is ComposeMap map && Text(map, "published") is { } published
            ? (published, Text(map, "target"), Text(map, "protocol") ?? "tcp")
            : port;

    private static string? Text(ComposeMap map, string key) => map[key] is ComposeScalar { IsNull: false } scalar ? scalar.Text : null;
}
