using Swarm.Api.Wire;
using Swarm.Compose.Tree;

namespace Swarm.Compose.Conversion;

/// <summary>Finds what Compose does for a service without being told in its own keys. Invalid values are left to their readers.</summary>
internal sealed class ComposeMeaning
{
    /// <summary>The names under which other services link to each service.</summary>
    private readonly ILookup<string, string> _links;

    /// <summary>The services that have or want each name.</summary>
    private readonly ILookup<string, string> _owners;

    private readonly HashSet<string> _awaited;

    internal ComposeMeaning(ComposeMap root)
    {
        var services = EntriesOf(root["services"]).Select(entry => entry.Value).OfType<ComposeMap>().ToList();
        var links = services.SelectMany(service => (service["links"] as ComposeList)?.Items ?? []).OfType<ComposeScalar>();
        _links = links.Select(link => link.Text.Split(':', 2)).ToLookup(parts => parts[0], parts => parts[^1]);
        _owners = (
            from entry in EntriesOf(root["services"])
            let own = EntriesOf(entry.Value).Where(key => key.Key is "container_name" or "hostname").Select(key => key.Value)
            from name in own.OfType<ComposeScalar>().Select(scalar => scalar.Text).Append(entry.Key).Union(_links[entry.Key])
            select (Name: name, Service: entry.Key)
        ).ToLookup(pair => pair.Name, pair => pair.Service);
        _awaited =
        [
            .. from service in services
            from dependency in EntriesOf(service["depends_on"])
            where (dependency.Value as ComposeMap)?["condition"] is ComposeScalar { Text: "service_completed_successfully" }
            select dependency.Key,
        ];
    }

    /// <summary>Returns whether a health check connects to one of these names, which lead to a task only once it is healthy.</summary>
    internal static bool ConnectsTo(ContainerSpec container, IReadOnlyList<string> names)
    {
        var words = string.Join(' ', container.Healthcheck?.Test ?? []).Split([' ', '"', '\'', '='], StringSplitOptions.RemoveEmptyEntries);
        return words.Prepend("").Zip(words, HostIn).Intersect(names).Any();

        static string HostIn(string before, string word) =>
            word.Split("://", 2) switch
            {
                [_, var rest] => rest.Split('/')[0].Split('@')[^1].Split(':')[0],
                _ when before is "-h" or "--host" || word.Split(':') is [_, [>= '0' and <= '9', ..]] => word.Split(':')[0],
                _ => "",
            };
    }

    /// <summary>Returns the names beside its key under which a service is found.</summary>
    internal IEnumerable<string> NamesOf(string key, Section service)
    {
        // An alias belongs to the network, so it could not lead to different services for different clients.
        foreach (var alias in (service.Texts("links") ?? []).SelectMany(link => link.Split(':', 2).Skip(1)).Where(IsContested))
        {
            service.Warn($"ignoring the link {alias}, because that name stands for several services: use their own names");
        }

        string?[] own = [service.Text("container_name"), service.Text("hostname")];
        return own.OfType<string>()
            .Where(name => name.Length > 0 && !name.Contains("{{", StringComparison.Ordinal))
            .Concat(_links[key])
            .Where(name => !IsContested(name));
    }

    /// <summary>Returns whether others wait for the end of a service, and nothing asks to keep it running.</summary>
    internal bool RunsOnce(string key, Section service, Section deploy) =>
        _awaited.Contains(key)
        && service.Text("restart") is not ("always" or "unless-stopped")
        && !deploy.Keys.Intersect(["mode", "restart_policy", "update_config", "rollback_config"]).Any();

    private static OrderedDictionary<string, ComposeValue> EntriesOf(ComposeValue? map) => (map as ComposeMap)?.Entries ?? [];

    private bool IsContested(string name) => _owners[name].Skip(1).Any();
}
