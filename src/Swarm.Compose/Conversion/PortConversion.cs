using System.Globalization;
using System.Net;
using Swarm.Api.Wire;
using Swarm.Compose.Tree;

namespace Swarm.Compose.Conversion;

/// <summary>Converts the ports of a service. One at a loopback address is published there, on the node of each task.</summary>
internal sealed class PortConversion
{
    private readonly List<PortConfig> _ports = [];
    private readonly List<string> _addresses = [];
    private readonly bool _dropsIngress;

    internal PortConversion(Section service, ConversionContext context)
    {
        // Ports of the mode host stay, because they keep two tasks from one node.
        _dropsIngress = context.Meaning is not null && service.Text("network_mode") == "host";
        foreach (var port in service.Maps("ports"))
        {
            context.Attempt(() => Add(port, hasComposeMeaning: context.Meaning is not null));
        }
    }

    internal IReadOnlyList<PortConfig>? Ports => _ports.Count == 0 ? null : _ports;

    /// <summary>The value for <see cref="Model.ProjectLabels.Ports"/>.</summary>
    internal string Addresses => string.Join(',', _addresses.Distinct());

    private void Add(Section port, bool hasComposeMeaning)
    {
        var text = port.Text("host_ip");
        var isPrivate = IPAddress.TryParse(text, out var address) && IPAddress.IsLoopback(address) && hasComposeMeaning;
        if (!isPrivate && text is not ("0.0.0.0" or "::"))
        {
            port.Reject(
                "host_ip",
                "services are published on all addresses of a node, whatever its firewall allows: remove the port if it is private, "
                    + "since other services reach it without one, or use 127.0.0.1 with `swarm stack deploy`. Otherwise remove the address"
            );
        }

        port.Ignore(["app_protocol"], "a port forwards whatever the application speaks");
        var mode = port.Word("mode", "host", "ingress") ?? "ingress";
        var config = new PortConfig
        {
            Name = port.Text("name"),
            TargetPort = Number(port, "target") ?? throw port.Error("target is missing"),
            PublishedPort = Number(port, "published"),
            Protocol = port.Word("protocol", "tcp", "udp", "sctp") ?? "tcp",
            PublishMode = isPrivate ? "host" : mode,
        };
        port.End();
        if (_dropsIngress && mode == "ingress")
        {
            port.Warn("ignoring the port: with network_mode: host, the task listens on its node itself");
            return;
        }

        _addresses.AddRange(isPrivate ? [$"{config.TargetPort}/{config.Protocol}={address}"] : []);

        // A file may name a port once for each family of addresses.
        if (text is null || !_ports.Contains(config))
        {
            _ports.Add(config);
        }
    }

    private static uint? Number(Section port, string key) =>
        port.Text(key) switch
        {
            null => null,
            var text when ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) => number,
            _ => throw port.Error(key, "must be a port number"),
        };
}
