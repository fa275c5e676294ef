using System.Text;
using Swarm.Api.Wire;
using Swarm.Cli.Output;
using Swarm.Contracts.Values;

namespace Swarm.Cli.Host;

/// <summary>The engine's part of `docker info`.</summary>
internal static class InfoText
{
    public static string Describe(SystemInfo info)
    {
        var text = new StringBuilder();
        text.AppendLine(
            $"""
             Containers: {info.Containers}
              Running: {info.ContainersRunning}
              Paused: {info.ContainersPaused}
              Stopped: {info.ContainersStopped}
             Images: {info.Images}
             Server Version: {info.ServerVersion}
             Storage Driver: {info.Driver}
            """
        );
        foreach (var pair in info.DriverStatus ?? [])
        {
            text.AppendLine($"  {string.Join(": ", pair)}");
        }

        var plugins = info.Plugins;
        text.AppendLine(
            $"""
             Logging Driver: {info.LoggingDriver}
             Cgroup Driver: {info.CgroupDriver}
             Cgroup Version: {info.CgroupVersion}
             Plugins:
              Volume: {string.Join(' ', plugins?.Volume ?? [])}
              Network: {string.Join(' ', plugins?.Network ?? [])}
              Log: {string.Join(' ', plugins?.Log ?? [])}
            """
        );
        AppendList(text, "CDI spec directories", info.CDISpecDirs);
        AppendSwarm(text, info.Swarm ?? new SwarmInfo());
        text.AppendLine(
            $"""
             Runtimes: {string.Join(' ', info.Runtimes?.Keys.Order(StringComparer.Ordinal).ToList() ?? [])}
             Default Runtime: {info.DefaultRuntime}
             Init Binary: {info.InitBinary}
             containerd version: {info.ContainerdCommit?.ID}
             runc version: {info.RuncCommit?.ID}
             init version: {info.InitCommit?.ID}
             Security Options:
            {string.Join('\n', (info.SecurityOptions ?? []).Select(SecurityOption))}
             Kernel Version: {info.KernelVersion}
             Operating System: {info.OperatingSystem}
             OSType: {info.OSType}
             Architecture: {info.Architecture}
             CPUs: {info.NCPU}
             Total Memory: {HumanUnits.BinarySize(info.MemTotal)}
             Name: {info.Name}
             ID: {info.ID}
             Docker Root Dir: {info.DockerRootDir}
             Debug Mode: {Word(info.Debug)}
            """
        );
        AppendOptional(text, "HTTP Proxy", info.HttpProxy);
        AppendOptional(text, "HTTPS Proxy", info.HttpsProxy);
        AppendOptional(text, "No Proxy", info.NoProxy);
        AppendList(text, "Labels", info.Labels);
        text.AppendLine($" Experimental: {Word(info.ExperimentalBuild)}");
        AppendList(text, "Insecure Registries", InsecureRegistries(info.RegistryConfig));
        AppendList(text, "Registry Mirrors", info.RegistryConfig?.Mirrors);
        text.AppendLine($" Live Restore Enabled: {Word(info.LiveRestoreEnabled)}");
        return text.ToString();
    }

    private static void AppendSwarm(StringBuilder text, SwarmInfo swarm)
    {
        text.AppendLine($" Swarm: {(swarm.LocalNodeState is { Length: > 0 } state ? state : "inactive")}");
        AppendOptional(text, " Error", swarm.Error);
        if (string.IsNullOrEmpty(swarm.NodeID))
        {
            return;
        }

        text.AppendLine($"  NodeID: {swarm.NodeID}\n  Is Manager: {Word(swarm.ControlAvailable)}");
        if (swarm.ControlAvailable)
        {
            text.AppendLine($"  ClusterID: {swarm.Cluster?.ID}\n  Managers: {swarm.Managers}\n" + $"  Nodes: {swarm.Nodes}");
            AppendCluster(text, swarm.Cluster ?? new ClusterInfo());
        }

        text.AppendLine($"  Node Address: {swarm.NodeAddr}");
        AppendList(text, " Manager Addresses", swarm.RemoteManagers?.Select(manager => " " + manager.Addr).Order(StringComparer.Ordinal));
    }

    private static void AppendCluster(StringBuilder text, ClusterInfo cluster)
    {
        var spec = cluster.Spec;
        var (raft, authority) = (spec?.Raft, spec?.CAConfig);
        text.AppendLine(
            $"""
              Default Address Pool: {string.Concat((cluster.DefaultAddrPool ?? []).Select(pool => pool + "  "))}
              SubnetSize: {cluster.SubnetSize}
              Data Path Port: {cluster.DataPathPort}
              Orchestration:
               Task History Retention Limit: {spec?.Orchestration?.TaskHistoryRetentionLimit ?? 0}
              Raft:
               Snapshot Interval: {raft?.SnapshotInterval ?? 0}
               Number of Old Snapshots to Retain: {raft?.KeepOldSnapshots ?? 0}
               Heartbeat Tick: {raft?.HeartbeatTick ?? 0}
               Election Tick: {raft?.ElectionTick ?? 0}
              Dispatcher:
               Heartbeat Period: {Period(spec?.Dispatcher?.HeartbeatPeriod ?? 0)}
              CA Configuration:
               Expiry Duration: {Period(authority?.NodeCertExpiry ?? 0)}
               Force Rotate: {authority?.ForceRotate ?? 0}
              Autolock Managers: {Word(spec?.EncryptionConfig?.AutoLockManagers == true)}
              Root Rotation In Progress: {Word(cluster.RootRotationInProgress)}
            """
        );

        static string Period(long nanoseconds) => HumanUnits.Duration(TimeSpan.FromTicks(nanoseconds / TimeSpan.NanosecondsPerTick));
    }

    private static IEnumerable<string> InsecureRegistries(RegistryConfigInfo? registries)
    {
        var names = registries
            ?.IndexConfigs?.Values.Where(index => !index.Secure)
            .Select(index => index.Name)
            .Order(StringComparer.Ordinal);
        return [.. names?.ToList() ?? [], .. registries?.InsecureRegistryCIDRs ?? []];
    }

    private static string Word(bool value) => value ? "true" : "false";

    private static void AppendOptional(StringBuilder text, string name, string? value)
    {
        if (value is { Length: > 0 })
        {
            text.AppendLine($" {name}: {value}");
        }
    }

    private static void AppendList(StringBuilder text, string name, IEnumerable<string>? values)
    {
        var lines = values?.ToList() ?? [];
        if (lines.Count > 0)
        {
            text.AppendLine($" {name}:\n  {string.Join("\n  ", lines)}");
        }
    }

    /// <summary>Prints name=seccomp,profile=builtin as "seccomp" followed by its profile.</summary>
    private static string SecurityOption(string option)
    {
        var fields = Values.Map(option.Split(','));
        var rest = fields
            .Where(field => field.Key != "name")
            .Select(field => $"\n   {char.ToUpperInvariant(field.Key[0])}{field.Key[1..]}: {field.Value}");
        return $"  {fields.GetValueOrDefault("name", option)}{string.Concat(rest)}";
    }
}
