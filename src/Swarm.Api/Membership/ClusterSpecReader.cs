using Swarm.Engine.Containers;
using Swarm.Images;
using Swarm.Manager.Membership.Certificates;
using Swarm.Model;
using static Swarm.Api.Wire.WireValues;

namespace Swarm.Api.Membership;

/// <summary>Converts the cluster's spec from Docker's JSON to the model.</summary>
internal static class ClusterSpecReader
{
    internal const string Cfssl = "cfssl";

    /// <param name="basis">Has the values for fields that are missing. Go's clients send those as 0, false or empty.</param>
    /// <param name="stored">The cluster's present spec, whose values are accepted even if they predate a check.</param>
    /// <exception cref="EngineException">400: a value is invalid.</exception>
    internal static ClusterSpec Read(Wire.Spec? spec, ClusterSpec basis, ClusterSpec stored)
    {
        var (raft, authority) = (spec?.Raft, spec?.CAConfig);
        var read = basis with
        {
            Annotations = new Annotations
            {
                Name = spec?.Name is [_, ..] name ? name : basis.Annotations.Name,
                Labels = spec?.Labels is { Count: > 0 } labels ? Map(labels) : basis.Annotations.Labels,
            },
            TaskHistoryRetentionLimit = spec?.Orchestration?.TaskHistoryRetentionLimit ?? basis.TaskHistoryRetentionLimit,
            AutoLockManagers = spec?.EncryptionConfig?.AutoLockManagers == true || basis.AutoLockManagers,
            SnapshotInterval = Given(raft?.SnapshotInterval) ?? basis.SnapshotInterval,
            KeepOldSnapshots = raft?.KeepOldSnapshots ?? basis.KeepOldSnapshots,
            LogEntriesForSlowFollowers = Given(raft?.LogEntriesForSlowFollowers) ?? basis.LogEntriesForSlowFollowers,
            ElectionTick = Ticks(nameof(raft.ElectionTick), raft?.ElectionTick) ?? basis.ElectionTick,
            HeartbeatTick = Ticks(nameof(raft.HeartbeatTick), raft?.HeartbeatTick) ?? basis.HeartbeatTick,
            ForceRotate = Given(authority?.ForceRotate) ?? basis.ForceRotate,
            ExternalCas = authority?.ExternalCAs is { Count: > 0 } external ? List(external, External) : basis.ExternalCas,
        };
        if (Given(spec?.Dispatcher?.HeartbeatPeriod) is { } period)
        {
            read = read with { HeartbeatPeriod = Duration(period), HeartbeatRemainder = Remainder(period) };
        }

        if (Given(authority?.NodeCertExpiry) is { } expiry)
        {
            read = read with { NodeCertExpiry = Duration(expiry), NodeCertExpiryRemainder = Remainder(expiry) };
        }

        if (spec?.TaskDefaults?.LogDriver is { } log)
        {
            var driver = new DriverConfig { Name = log.Name ?? "", Options = Map(log.Options) };
            read = read with { LogDriver = driver, IsLogDriverValid = IsValid(driver, stored.LogDriver) };
        }

        return read;
    }

    /// <summary>Returns the root CA that a request provides. As in Docker, it is neither stored in the spec nor returned.</summary>
    internal static ProvidedRoot ReadRoot(Wire.Spec? spec) => new(spec?.CAConfig?.SigningCACert ?? "", spec?.CAConfig?.SigningCAKey ?? "");

    private static T? Given<T>(T? value)
        where T : struct => NullIfDefault(value ?? default);

    private static int Remainder(long nanoseconds) => (int)(nanoseconds - Nanoseconds(Duration(nanoseconds)));

    private static uint? Ticks(string field, int? value)
    {
        if (value < 0)
        {
            throw EngineException.BadRequest($"Raft.{field} ({value}) cannot be negative");
        }

        return (uint?)Given(value);
    }

    private static bool IsValid(DriverConfig driver, DriverConfig? stored)
    {
        if (driver is { Name: "", Options.IsEmpty: true })
        {
            return false;
        }

        try
        {
            LogOptions.Check(driver.Name, driver.Options);
            return true;
        }
        catch (EngineException) when (stored is not null && Codec.AreEqual(driver, stored))
        {
            // Clients send it back with every update, and none has a flag to remove it.
            return false;
        }
    }

    private static ExternalCa External(Wire.ExternalCA authority)
    {
        if (authority.Protocol?.ToLowerInvariant() is not (null or "" or Cfssl))
        {
            throw EngineException.BadRequest($"invalid protocol: \"{authority.Protocol}\"");
        }

        return new ExternalCa
        {
            Url = authority.URL ?? "",
            Options = Map(authority.Options),
            Certificate = authority.CACert ?? "",
        };
    }
}
