using Swarm.Compose.Tree;

namespace Swarm.Compose.Loading;

/// <summary>
/// Converts a service to its canonical form, so that files can be merged: short syntax becomes long syntax, and paths become absolute.
/// </summary>
/// <param name="folder">Base of relative paths.</param>
/// <param name="path">The service's place in messages.</param>
internal sealed class CanonicalService(string folder, string path, ComposeBudget budget)
{
    private static readonly string[] Mappings = ["environment", "labels", "annotations", "sysctls"];
    private static readonly string[] Lists = ["tmpfs", "dns", "dns_search", "dns_opt", "env_file", "label_file"];

    internal ComposeMap Of(ComposeMap service)
    {
        foreach (var key in Mappings)
        {
            service = Change(service, key, value => Pairs(value, '='));
        }

        foreach (var key in Lists)
        {
            service = Change(service, key, value => value is ComposeScalar { IsNull: false } one ? new ComposeList([one], one.At) : value);
        }

        service = Change(service, "build", Build);
        service = Change(service, "extra_hosts", Hosts);
        service = Each(service, "env_file", item => [EnvironmentFile(item, folder)]);
        service = Each(service, "label_file", item =>
            [item is ComposeScalar file ? file with { Text = ComposePaths.Absolute(folder, file.Text) } : item]
        );
        service = Change(service, "depends_on", value => Names(value, at => Map(at, ("condition", "service_started"))));
        service = Change(service, "networks", value => Names(value, at => new ComposeScalar("", IsQuoted: false, at)));
        service = Each(service, "ports", item => item is ComposeScalar port ? ShortPort.Read(port.Text, port.At) : [item]);
        service = Each(service, "volumes", item => [Volume(item, folder)]);
        service = Change(service, "secrets", value => Items(value, FileReference));
        service = Change(service, "configs", value => Items(value, FileReference));
        service = Change(service, "deploy", value =>
            value is ComposeMap deploy ? Change(deploy, "labels", labels => Pairs(labels, '=')) : value
        );
        return Change(service, "healthcheck", value => value is ComposeMap check ? Change(check, "test", Test) : value);
    }

    private static ComposeMap Change(ComposeMap map, string key, Func<ComposeValue, ComposeValue> change) =>
        map[key] is { Tag: not MergeTag.Reset } value ? map.With(key, change(value) with { Tag = value.Tag }) : map;

    /// <summary>Converts a list of NAME=value to a map. A name without a value gets null.</summary>
    private static ComposeValue Pairs(ComposeValue value, char sign)
    {
        if (value is not ComposeList list)
        {
            return value;
        }

        var pairs = new OrderedDictionary<string, ComposeValue>(StringComparer.Ordinal);
        foreach (var scalar in list.Items.OfType<ComposeScalar>())
        {
            var at = scalar.Text.IndexOf(sign, StringComparison.Ordinal);
            pairs[at < 0 ? scalar.Text : scalar.Text[..at]] =
                at < 0
                    ? new ComposeScalar("", IsQuoted: false, scalar.At)
                    : scalar with
                    {
                        Text = scalar.Text[(at + 1)..],
                        IsQuoted = true,
                    };
        }

        return pairs.Count == 0 && list.Items.Count > 0 ? value : new ComposeMap(pairs, list.At);
    }

    /// <summary>
    /// Converts `host=address` and `host:address` entries to a map of lists. A host may have several addresses.
    /// </summary>
    private static ComposeValue Hosts(ComposeValue value)
    {
        var hosts = new OrderedDictionary<string, ComposeValue>(StringComparer.Ordinal);
        switch (value)
        {
            case ComposeList list:
                foreach (var host in list.Items.OfType<ComposeScalar>().Select(Host).GroupBy(one => one.Name, one => one.Address))
                {
                    hosts[host.Key] = new ComposeList([.. host], host.Last().At);
                }

                return new ComposeMap(hosts, list.At);
            case ComposeMap map:
                foreach (var (host, address) in map.Entries)
                {
                    hosts[host] = address is ComposeScalar ? new ComposeList([address], address.At) : address;
                }

                return new ComposeMap(hosts, map.At);
            default:
                return value;
        }
    }

    private static (string Name, ComposeValue Address) Host(ComposeScalar entry)
    {
        var parts = entry.Text.Split(['=', ':'], 2);
        return (parts[0], entry with { Text = parts.ElementAtOrDefault(1) ?? "" });
    }

    private static ComposeValue Names(ComposeValue value, Func<Origin, ComposeValue> entry)
    {
        if (value is not ComposeList list || list.Items.Any(item => item is not ComposeScalar))
        {
            return value;
        }

        var names = new OrderedDictionary<string, ComposeValue>(StringComparer.Ordinal);
        foreach (var scalar in list.Items.Cast<ComposeScalar>())
        {
            names[scalar.Text] = entry(scalar.At);
        }

        return new ComposeMap(names, list.At);
    }

    private static ComposeValue Items(ComposeValue value, Func<ComposeValue, ComposeValue> change) =>
        value is ComposeList list ? list with { Items = [.. list.Items.Select(change)] } : value;

    /// <summary>Replaces each item of a list by the items that it stands for, and pays for them.</summary>
    private ComposeMap Each(ComposeMap service, string key, Func<ComposeValue, IEnumerable<ComposeValue>> change)
    {
        if (service[key] is not ComposeList { Tag: not MergeTag.Reset } list)
        {
            return service;
        }

        var items = new List<ComposeValue>();
        foreach (var item in list.Items)
        {
            try
            {
                foreach (var changed in change(item))
                {
                    budget.Add(changed, item.At);
                    items.Add(changed);
                }
            }
            catch (FormatException e)
            {
                throw new ComposeException($"{item.At}: {path}.{key}: {e.Message}", e);
            }
        }

        return service.With(key, list with { Items = items });
    }

    private ComposeValue Build(ComposeValue value)
    {
        if ((value is ComposeScalar { IsNull: false } text ? Map(text.At, ("context", text.Text)) : value) is not ComposeMap build)
        {
            return value;
        }

        build = Change(build, "context", BuildContext);
        build = Change(build, "args", arguments => Pairs(arguments, '='));
        build = Change(build, "labels", labels => Pairs(labels, '='));
        build = Change(build, "secrets", secrets => Items(secrets, FileReference));
        return Change(build, "additional_contexts", contexts =>
            (Pairs(contexts, '=') as ComposeMap)?.Select((_, context) => BuildContext(context)) ?? contexts
        );
    }

    /// <summary>A context with a colon is a URL, a Git repository, an image or a service.</summary>
    private ComposeValue BuildContext(ComposeValue value)
    {
        if (value is not ComposeScalar { IsNull: false } context || (!ComposePaths.IsPath(context.Text) && context.Text.Contains(':')))
        {
            return value;
        }

        budget.AddText(folder.Length, value.At);
        return context with { Text = ComposePaths.Absolute(folder, context.Text) };
    }

    private static ComposeValue EnvironmentFile(ComposeValue item, string folder) =>
        item switch
        {
            ComposeScalar file => Map(file.At, ("path", ComposePaths.Absolute(folder, file.Text))),
            ComposeMap map when map["path"] is ComposeScalar path => map.With(
                "path",
                path with
                {
                    Text = ComposePaths.Absolute(folder, path.Text),
                }
            ),
            _ => item,
        };

    private static ComposeValue Volume(ComposeValue item, string folder) =>
        item switch
        {
            ComposeScalar scalar => ShortVolume.Read(scalar.Text, folder, scalar.At),
            ComposeMap map when map["type"] is ComposeScalar { Text: "bind" } && map["source"] is ComposeScalar source => map.With(
                "source",
                ComposePaths.BindSource(folder, source)
            ),
            _ => item,
        };

    private static ComposeValue FileReference(ComposeValue item) => item is ComposeScalar name ? Map(name.At, ("source", name.Text)) : item;

    private static ComposeValue Test(ComposeValue value) =>
        value is ComposeScalar { IsNull: false } line
            ? new ComposeList([new ComposeScalar("CMD-SHELL", IsQuoted: false, line.At), line], line.At)
            : value;

    private static ComposeMap Map(Origin at, (string Key, string Value) entry) =>
        new(
            new OrderedDictionary<string, ComposeValue>(StringComparer.Ordinal)
            {
                [entry.Key] = new ComposeScalar(entry.Value, IsQuoted: true, at),
            },
            at
        );
}
