using Swarm.Images;
using Swarm.Model;
using static Swarm.Api.Wire.WireValues;

namespace Swarm.Api.Services;

/// <summary>Converts the settings of a service's containers between the API and the store.</summary>
internal static class ContainerSpecMapping
{
    /// <summary>Default mode of the files of secrets and configs: r--r--r--.</summary>
    private const uint DefaultFileMode = 0b100_100_100;

    internal static ContainerSpec Read(Wire.ContainerSpec spec) =>
        new()
        {
            Image = spec.Image ?? "",
            Labels = Map(spec.Labels),
            Command = List(spec.Command),
            Args = List(spec.Args),
            Hostname = spec.Hostname ?? "",
            Env = List(spec.Env),
            Dir = spec.Dir ?? "",
            User = spec.User ?? "",
            Groups = List(spec.Groups),
            Tty = spec.TTY ?? false,
            OpenStdin = spec.OpenStdin ?? false,
            ReadOnly = spec.ReadOnly ?? false,
            Mounts = List(spec.Mounts, MountMapping.Read),
            StopSignal = spec.StopSignal ?? "",
            StopGracePeriod = Duration(spec.StopGracePeriod),
            Healthcheck = Health(spec.Healthcheck),
            Hosts = List(spec.Hosts),
            Dns = Dns(spec.DNSConfig),
            Secrets = List(spec.Secrets, secret => File(secret.SecretID, secret.SecretName, secret.File)),
            Configs = List(spec.Configs, Config),
            Init = spec.Init,
            Sysctls = Map(spec.Sysctls),
            CapabilityAdd = List(spec.CapabilityAdd),
            CapabilityDrop = List(spec.CapabilityDrop),
            Ulimits = List(spec.Ulimits, one => new Ulimit
            {
                Name = one.Name ?? "",
                Soft = one.Soft ?? 0,
                Hard = one.Hard ?? 0,
            }),
            Isolation = spec.Isolation is null or "default" ? "" : spec.Isolation,
            OomScoreAdj = spec.OomScoreAdj ?? 0,
            Privileges = PrivilegesMapping.Read(spec.Privileges),
        };

    internal static Wire.ContainerSpec Write(ContainerSpec spec, bool defaults) =>
        new()
        {
            Image = spec.Image,
            Labels = NullIfEmpty(spec.Labels),
            Command = NullIfEmpty(spec.Command),
            Args = NullIfEmpty(spec.Args),
            Hostname = NullIfEmpty(spec.Hostname),
            Env = NullIfEmpty(spec.Env),
            Dir = NullIfEmpty(spec.Dir),
            User = NullIfEmpty(spec.User),
            Groups = NullIfEmpty(spec.Groups),
            Init = spec.Init,
            StopSignal = NullIfEmpty(spec.StopSignal),
            TTY = NullIfDefault(spec.Tty),
            OpenStdin = NullIfDefault(spec.OpenStdin),
            ReadOnly = NullIfDefault(spec.ReadOnly),
            Mounts = NullIfEmpty(spec.Mounts, MountMapping.Write),
            StopGracePeriod = (spec.StopGracePeriod ?? (defaults ? TaskDefaults.StopGracePeriod : null)) is { } grace
                ? Nanoseconds(grace)
                : null,
            Healthcheck = Health(spec.Healthcheck),
            Hosts = NullIfEmpty(spec.Hosts),
            DNSConfig = Dns(spec.Dns ?? (defaults ? new DnsConfig() : null)),
            Secrets = NullIfEmpty(spec.Secrets, one => new Wire.SecretReference
            {
                File = File(one),
                SecretID = one.Id,
                SecretName = one.Name,
            }),
            Configs = NullIfEmpty(spec.Configs, one => new Wire.ConfigReference
            {
                File = File(one),
                ConfigID = one.Id,
                ConfigName = one.Name,
            }),
            Isolation = spec.Isolation.Length == 0 ? "default" : spec.Isolation,
            Sysctls = NullIfEmpty(spec.Sysctls),
            CapabilityAdd = NullIfEmpty(spec.CapabilityAdd),
            CapabilityDrop = NullIfEmpty(spec.CapabilityDrop),
            Ulimits = NullIfEmpty(spec.Ulimits, one => new Wire.Ulimit
            {
                Name = one.Name,
                Soft = one.Soft,
                Hard = one.Hard,
            }),
            OomScoreAdj = NullIfDefault(spec.OomScoreAdj),
            Privileges = PrivilegesMapping.Write(spec.Privileges),
        };

    private static Healthcheck? Health(Wire.HealthConfig? health) =>
        health is null
            ? null
            : new Healthcheck
            {
                Test = List(health.Test),
                Interval = Duration(health.Interval ?? 0),
                Timeout = Duration(health.Timeout ?? 0),
                StartPeriod = Duration(health.StartPeriod ?? 0),
                StartInterval = Duration(health.StartInterval ?? 0),
                Retries = health.Retries ?? 0,
            };

    private static Wire.HealthConfig? Health(Healthcheck? health) =>
        health is null
            ? null
            : new Wire.HealthConfig
            {
                Test = NullIfEmpty(health.Test),
                Interval = NullIfDefault(Nanoseconds(health.Interval)),
                Timeout = NullIfDefault(Nanoseconds(health.Timeout)),
                StartPeriod = NullIfDefault(Nanoseconds(health.StartPeriod)),
                StartInterval = NullIfDefault(Nanoseconds(health.StartInterval)),
                Retries = NullIfDefault(health.Retries),
            };

    private static DnsConfig? Dns(Wire.DNSConfig? dns) =>
        dns is null or { Nameservers: null or { Count: 0 }, Search: null or { Count: 0 }, Options: null or { Count: 0 } }
            ? null
            : new DnsConfig
            {
                Nameservers = List(dns.Nameservers),
                Search = List(dns.Search),
                Options = List(dns.Options),
            };

    private static Wire.DNSConfig? Dns(DnsConfig? dns) =>
        dns is null
            ? null
            : new Wire.DNSConfig
            {
                Nameservers = NullIfEmpty(dns.Nameservers),
                Search = NullIfEmpty(dns.Search),
                Options = NullIfEmpty(dns.Options),
            };

    private static FileReference Config(Wire.ConfigReference config)
    {
        if (TaskSpecReader.IsSet(config.Runtime))
        {
            throw EngineException.NotImplemented("a config with a runtime target (credential spec) is not supported: use a File target");
        }

        return File(config.ConfigID, config.ConfigName, config.File);
    }

    private static FileReference File(string? id, string? name, Wire.FileTarget? file) =>
        new()
        {
            Id = id ?? "",
            Name = name ?? "",
            TargetPath = file?.Name ?? "",
            Uid = file?.UID is null or "" ? "0" : file.UID,
            Gid = file?.GID is null or "" ? "0" : file.GID,
            Mode = file?.Mode ?? DefaultFileMode,
        };

    private static Wire.FileTarget File(FileReference file) =>
        new()
        {
            Name = file.TargetPath,
            UID = file.Uid,
            GID = file.Gid,
            Mode = file.Mode,
        };
}
