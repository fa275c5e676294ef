using System.Collections.Immutable;
using System.Globalization;
using Swarm.Api.Daemon;
using Swarm.Daemon.Options;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Networking.Sandboxes;

namespace Swarm.Daemon.Host;

/// <summary>Describes this node's machine and engine to its managers.</summary>
internal static class EngineDescription
{
    /// <summary>Returns the facts of the machine, with the size that a lab has given this node.</summary>
    internal static HostFacts ReadHost()
    {
        var (host, node) = (HostFacts.Read(), NodeEnvironment.Current);
        return host with { Cpus = node?.Cpus ?? host.Cpus, MemoryBytes = node?.MemoryBytes ?? host.MemoryBytes };
    }

    internal static NodeDescription Of(HostFacts host, DaemonOptions options) =>
        new()
        {
            Hostname = host.Hostname,
            Platform = new Platform { Architecture = host.Machine, Os = "linux" },
            Resources = new Resources
            {
                NanoCpus = (long)Math.Round(host.Cpus * 1e9),
                MemoryBytes = host.MemoryBytes,
                Generic = GenericResources(options.GenericResources),
            },
            EngineVersion = ProgramVersion.Current.Text,
            Release = ClusterLevel.Current,

            // Managers of 1.4 read these flags. Release 1.6 sends only those that the readers of stored data need.
            SharesImages = true,
            RunsCommands = true,
            RunsProjects = true,
            ReportsVolumes = true,
            KnowsKinds = true,
            SendsAlerts = true,
            HasStoreTime = true,
            ReportsWrites = true,
            LeavesFront = true,
            RunsDeployments = true,
            GuardsBlobs = true,
            LimitsAccess = true,

            MetricsAddress = options.Metrics?.ToString() ?? "",
            EngineLabels = ImmutableSortedDictionary.CreateRange(
                StringComparer.Ordinal,
                options
                    .Labels.Select(label => label.Split('=', 2))
                    .Select(pair => KeyValuePair.Create(pair[0], pair.ElementAtOrDefault(1) ?? ""))
                    .DistinctBy(pair => pair.Key)
            ),
            Plugins =
            [
                .. Plugins("Authorization", options.AuthorizationPlugins),
                .. Plugins("Log", BuiltInDrivers.Log),
                .. Plugins("Network", BuiltInDrivers.Network),
                .. Plugins("Volume", BuiltInDrivers.Volume),
            ],
        };

    private static IEnumerable<EnginePlugin> Plugins(string type, IEnumerable<string> names) =>
        names.Select(name => new EnginePlugin { Type = type, Name = name });

    /// <summary>Converts generic resources. A kind with only integer values is counted; any other is a set of names.</summary>
    private static ImmutableArray<GenericResource> GenericResources(IReadOnlyList<string> given) =>
        [
            .. given
                .Select(text => text.Split('=', 2))
                .GroupBy(pair => pair[0], pair => pair[1])
                .SelectMany(kind =>
                    kind.All(value => long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out _))
                        ?
                        [
                            new GenericResource
                            {
                                Kind = kind.Key,
                                Value = kind.Sum(value => long.Parse(value, CultureInfo.InvariantCulture)),
                            },
                        ]
                        : kind.Select(value => new GenericResource { Kind = kind.Key, NamedValue = value })
                ),
        ];
}
