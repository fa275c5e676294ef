using System.Globalization;
using Swarm.Engine.Containers.Wire;

namespace Swarm.Cli.Containers;

/// <summary>Reads --publish and --expose: [address:][host ports:]container ports[/protocol], or target=80,published=8080.</summary>
internal static class PortFlags
{
    /// <summary>Returns the exposed ports and where they are published.</summary>
    /// <exception cref="CommandException">A text is not a port.</exception>
    public static (Dictionary<string, EmptyObject> Exposed, Dictionary<string, IReadOnlyList<PortBinding>?> Bindings) Parse(
        IEnumerable<string> published,
        IEnumerable<string> exposed
    )
    {
        var bindings = new Dictionary<string, IReadOnlyList<PortBinding>?>();
        foreach (var (port, binding) in published.Select(Short).SelectMany(Publish))
        {
            bindings[port] = [.. bindings.GetValueOrDefault(port) ?? [], binding];
        }

        var names = bindings.Keys.Concat(exposed.SelectMany(Expose)).Distinct();
        return (names.ToDictionary(name => name, _ => new EmptyObject()), bindings);
    }

    /// <summary>Turns target=80,published=8080,protocol=udp into 8080:80/udp.</summary>
    private static string Short(string text)
    {
        if (!text.Contains('=', StringComparison.Ordinal))
        {
            return text;
        }

        var fields = Values.Map(text.Split(','));
        if (fields.Keys.FirstOrDefault(key => key is not ("target" or "published" or "protocol" or "mode")) is { } unknown)
        {
            throw new CommandException($"invalid publish opts format (should be name=value but got '{unknown}')");
        }

        var protocol = fields.GetValueOrDefault("protocol", "tcp");
        return $"{fields.GetValueOrDefault("published")}:{fields.GetValueOrDefault("target")}/{protocol}";
    }

    private static IEnumerable<(string Port, PortBinding Binding)> Publish(string text)
    {
        var (ports, protocol) = SplitProtocol(text);
        var containerAt = ports.LastIndexOf(':');
        var hostAt = containerAt <= 0 ? -1 : ports.LastIndexOf(':', containerAt - 1);
        var container = Range(ports[(containerAt + 1)..], text);
        var host = containerAt <= 0 ? "" : ports[(hostAt + 1)..containerAt];
        var address = hostAt < 0 ? "" : ports[..hostAt].Trim('[', ']');
        if (address.Length > 0 && !Checks.IsAddress(address))
        {
            throw new CommandException($"invalid IP address: {address}");
        }

        var hostPorts = host.Length == 0 ? default((int First, int Last)?) : Range(host, text, "hostPort");
        var count = container.Last - container.First;
        if (hostPorts is { } range && count > 0 && range.Last - range.First != count)
        {
            throw new CommandException($"invalid ranges specified for container and host Ports: {ports[(containerAt + 1)..]} and {host}");
        }

        for (var i = 0; i <= count; i++)
        {
            // A single container port may be bound to any free port of a host range.
            var hostPort =
                hostPorts is not { } known ? ""
                : count == 0 ? host
                : Text(known.First + i);
            yield return ($"{container.First + i}/{protocol}", new PortBinding { HostIp = address, HostPort = hostPort });
        }
    }

    private static IEnumerable<string> Expose(string text)
    {
        if (text.Contains(':', StringComparison.Ordinal))
        {
            throw new CommandException($"invalid port format for --expose: {text}");
        }

        var (ports, protocol) = SplitProtocol(text);
        var (first, last) = Range(ports, text);
        return Enumerable.Range(first, last - first + 1).Select(port => $"{port}/{protocol}");
    }

    private static (string Ports, string Protocol) SplitProtocol(string text)
    {
        var slash = text.LastIndexOf('/');
        var protocol = slash < 0 || slash == text.Length - 1 ? "tcp" : text[(slash + 1)..].ToLowerInvariant();
        return protocol is "tcp" or "udp" or "sctp"
            ? (slash < 0 ? text : text[..slash], protocol)
            : throw new CommandException($"invalid proto: {protocol}");
    }

    /// <param name="side">containerPort or hostPort.</param>
    private static (int First, int Last) Range(string text, string all, string side = "containerPort")
    {
        var ends = text.Split('-', 2);
        if (Number(ends[0]) is not { } first || Number(ends[^1]) is not { } last || first > last)
        {
            throw new CommandException(text.Length == 0 ? $"no port specified: {all}<empty>" : $"invalid {side}: {text}");
        }

        return (first, last);
    }

    private static int? Number(string text) =>
        ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) ? port : null;

    private static string Text(int port) => port.ToString(CultureInfo.InvariantCulture);
}
