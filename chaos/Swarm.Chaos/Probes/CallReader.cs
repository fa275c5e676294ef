using Swarm.Chaos.Yaml;

namespace Swarm.Chaos.Probes;

/// <summary>Reads what probes, workloads and faults have in common: commands, HTTP requests and names of services.</summary>
/// <param name="folder">The folder of the scenario's file, in which commands on this machine run.</param>
internal sealed class CallReader(IReadOnlyList<string> services, string folder)
{
    public IReadOnlyList<string> Names => services;
    public string Folder => folder;

    public static Uri Address(YamlMap map, string text)
    {
        if (!Uri.TryCreate(text, UriKind.Absolute, out var address) || address.Scheme != Uri.UriSchemeHttp)
        {
            throw map.Wrong("http", "'http' must be an address such as http://web/health (https is not supported)");
        }

        return address;
    }

    public static HttpOptions Request(YamlMap map)
    {
        var body = map.TextOrNull("body");
        var method = map.TextOrNull("method") ?? (body is null ? "GET" : "POST");
        if (!method.All(char.IsAsciiLetter))
        {
            throw map.Wrong("method", $"'method' must be a word such as PUT, not '{method}'");
        }

        var headers = map.Pairs("headers");
        if (
            !headers.All(header =>
                header.Key.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_')
                && header.Value.All(letter => letter is >= ' ' and <= '~')
            )
        )
        {
            throw map.Wrong("headers", "the name of a header must be a word, and its value one line of ASCII");
        }

        if (body is not null && !headers.Keys.Contains("Content-Type", StringComparer.OrdinalIgnoreCase))
        {
            headers["Content-Type"] = body.TrimStart() is ['{' or '[', ..] ? "application/json" : "application/x-www-form-urlencoded";
        }

        return new HttpOptions(method.ToUpperInvariant(), body, headers);
    }

    /// <summary>Reads a line for the shell, or a list of arguments.</summary>
    public CommandSpec? Line(YamlMap map, string key)
    {
        var words = map.TextsOrNull(key);
        if (words is ["", ..])
        {
            throw map.Wrong(key, $"'{key}' must begin with a program");
        }

        return words is null ? null : CommandSpec.Parse(words, null, folder);
    }

    /// <summary>Reads the keys <c>command</c> and <c>in</c>.</summary>
    public CommandSpec Command(YamlMap map)
    {
        var command = Line(map, "command") ?? throw map.Missing("command");
        var service = map.TextOrNull("in");
        Require(map, "in", service is null ? [] : [service]);
        return command with { In = service };
    }

    /// <summary>Reads one mapping with a command, or a list of them.</summary>
    public IReadOnlyList<CommandSpec> Commands(YamlMap map, string key) => [.. map.AnyMaps(key).Select(one => one.Ended(Command(one)))];

    /// <summary>Reads the name of a service, or a list of them.</summary>
    public IReadOnlyList<string> Services(YamlMap map, string key)
    {
        List<string> names =
        [
            .. (map.TextsOrNull(key) ?? []).SelectMany(text => text.Split(',', StringSplitOptions.TrimEntries)).Distinct(),
        ];
        Require(map, key, names);
        return names;
    }

    public void Require(YamlMap map, string key, IEnumerable<string> names)
    {
        if (names.Except(services).FirstOrDefault() is { } unknown)
        {
            throw map.Wrong(key, $"the stack has no service '{unknown}': use one of {string.Join(", ", services)}");
        }
    }
}
