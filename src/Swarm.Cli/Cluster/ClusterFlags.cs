using Swarm.Api.Wire;

namespace Swarm.Cli.Cluster;

/// <summary>Flags of `swarm init` and `swarm update` for the cluster's settings.</summary>
internal sealed class ClusterFlags(FlagSet flags)
{
    private readonly Flag<TimeSpan?> _certificateExpiry = flags.Duration(
        "cert-expiry",
        null,
        "Lifetime of the nodes' certificates",
        "2160h0m0s"
    );
    private readonly Flag<TimeSpan?> _heartbeat = flags.Duration(
        "dispatcher-heartbeat",
        null,
        "Time between two heartbeats of a node",
        "1s"
    );
    private readonly Flag<IReadOnlyList<string>> _externalAuthorities = flags.List(
        "external-ca",
        null,
        "Signing endpoints, as protocol=cfssl,url=URL",
        "external-ca",
        text => Authority(text)
    );
    private readonly Flag<long?> _maxSnapshots = flags.Number("max-snapshots", null, "Raft snapshots to keep besides the newest", "uint");
    private readonly Flag<long?> _snapshotInterval = flags.Number(
        "snapshot-interval",
        null,
        "Log entries between two Raft snapshots",
        "uint",
        10000
    );
    private readonly Flag<long?> _taskHistory = flags.Number(
        "task-history-limit",
        null,
        "Ended tasks to keep for each slot",
        shownDefault: 5
    );

    public Spec Apply(Spec spec) =>
        spec with
        {
            CAConfig = ApplyTo(spec.CAConfig, _certificateExpiry, _externalAuthorities),
            Dispatcher = _heartbeat.Value is { } heartbeat
                ? new DispatcherConfig { HeartbeatPeriod = heartbeat.Ticks * 100 }
                : spec.Dispatcher,
            Orchestration = _taskHistory.Value is { } limit
                ? new OrchestrationConfig { TaskHistoryRetentionLimit = limit }
                : spec.Orchestration,
            Raft =
                _maxSnapshots.IsSet || _snapshotInterval.IsSet
                    ? (spec.Raft ?? new RaftConfig()) with
                    {
                        KeepOldSnapshots = (ulong?)_maxSnapshots.Value ?? spec.Raft?.KeepOldSnapshots,
                        SnapshotInterval = (ulong?)_snapshotInterval.Value ?? spec.Raft?.SnapshotInterval,
                    }
                    : spec.Raft,
        };

    /// <summary>Applies the flags to the configuration. Returns `null` if there is nothing to set.</summary>
    public static CAConfig? ApplyTo(CAConfig? config, Flag<TimeSpan?> expiry, Flag<IReadOnlyList<string>> authorities) =>
        !expiry.IsSet && !authorities.IsSet
            ? config
            : (config ?? new CAConfig()) with
            {
                NodeCertExpiry = expiry.Value is { } time ? time.Ticks * 100 : config?.NodeCertExpiry,
                ExternalCAs = authorities.IsSet ? [.. authorities.Value.Select(Authority)] : config?.ExternalCAs,
            };

    /// <summary>Reads protocol=cfssl,url=https://ca.example.com,cacert=FILE and further options.</summary>
    /// <exception cref="FormatException">The text names no URL, or its certificate cannot be read.</exception>
    public static ExternalCA Authority(string text)
    {
        var fields = Values.Map(Csv.Fields(text));
        var file = fields.GetValueOrDefault("cacert");
        if (!fields.TryGetValue("url", out var url))
        {
            throw new FormatException("the external-ca option needs a url= parameter");
        }

        if (!fields.ContainsKey("protocol"))
        {
            throw new FormatException("the external-ca option needs a protocol= parameter");
        }

        if (file is not null && !File.Exists(file))
        {
            throw new FormatException($"unable to read CA cert for external CA: {file} does not exist");
        }

        var options = fields
            .Where(field => field.Key is not ("url" or "protocol" or "cacert"))
            .ToDictionary(field => field.Key, field => (string?)field.Value);
        return new ExternalCA
        {
            Protocol = fields["protocol"].ToLowerInvariant(),
            URL = url,
            CACert = file is null ? null : File.ReadAllText(file),
            Options = options.Count > 0 ? options : null,
        };
    }
}
