using Swarm.Api.Wire;
using Swarm.Cli.Containers;
using Swarm.Engine.Containers.Wire;

namespace Swarm.Cli.Services;

/// <summary>Reads --publish for services: 8080:80/udp, or published=8080,target=80,protocol=udp,mode=host.</summary>
internal static class ServicePorts
{
    private const string Ingress = "ingress";

    /// <exception cref="FormatException">The text is not a port.</exception>
    public static IReadOnlyList<PortConfig> Parse(string text)
    {
        var mode = Ingress;
        if (text.Contains('='))
        {
            var fields = Values.Map(Csv.Fields(text.ToLowerInvariant()));
            var unknown = fields.Keys.FirstOrDefault(key => key is not ("target" or "published" or "protocol" or "mode"));
            mode = fields.GetValueOrDefault("mode", Ingress);
            Checks.Require(unknown is null, $"invalid field key: {unknown}");
            Checks.Require(mode is Ingress or "host", $"invalid publish mode value ({mode}): must be either 'ingress' or 'host'");
            Checks.Require(fields.ContainsKey("target"), "missing mandatory field \"target\"");
            text = $"{fields.GetValueOrDefault("published")}:{fields["target"]}/{fields.GetValueOrDefault("protocol", "tcp")}";
        }

        try
        {
            var (_, bindings) = PortFlags.Parse([text], []);
            return
            [
                .. from port in bindings
                from binding in port.Value!
                from published in PublishedPorts(binding)
                select new PortConfig
                {
                    Protocol = port.Key.Split('/')[1],
                    TargetPort = uint.Parse(port.Key.Split('/')[0]),
                    PublishedPort = published,
                    PublishMode = mode,
                },
            ];
        }
        catch (CommandException e)
        {
            throw new FormatException(e.Message, e);
        }
    }

    public static string KeyOf(PortConfig port) =>
        $"{port.TargetPort}/{port.Protocol ?? "tcp"}/{(port.PublishedPort > 0 ? port.PublishedPort : null)}";

    /// <summary>
    /// Removes ports by target port, protocol and mode. A value without a mode means the routing mesh, or, if that has no such port,
    /// the ports of the nodes.
    /// </summary>
    public static IReadOnlyList<PortConfig> Without(IReadOnlyList<PortConfig> ports, string text)
    {
        var rest = ports.ToList();
        foreach (var removed in Parse(text))
        {
            bool IsTarget(PortConfig port) => (port.TargetPort, port.Protocol ?? "tcp") == (removed.TargetPort, removed.Protocol);
            bool HasMode(PortConfig port) => (port.PublishMode ?? Ingress) == removed.PublishMode;
            var needsMode =
                text.Contains("mode=", StringComparison.OrdinalIgnoreCase) || ports.Any(port => IsTarget(port) && HasMode(port));
            rest.RemoveAll(port => IsTarget(port) && (!needsMode || HasMode(port)));
        }

        return rest;
    }

    /// <summary>Returns every port of a range: 8080-8090:80 publishes port 80 eleven times. <c>null</c> is a free port.</summary>
    private static IEnumerable<uint?> PublishedPorts(PortBinding binding)
    {
        Checks.Require(
            binding.HostIp is null or "" or "0.0.0.0",
            "hostip is not supported: a service is published on all addresses of a node, so restrict access with a firewall"
        );
        if (binding.HostPort is not { Length: > 0 } range)
        {
            return [null];
        }

        var ends = Array.ConvertAll(range.Split('-'), int.Parse);
        return Enumerable.Range(ends[0], ends[^1] - ends[0] + 1).Select(port => (uint?)port);
    }
}
