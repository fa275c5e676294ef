using System.Globalization;
using Swarm.Api.Daemon;
using Swarm.Engine.Runtime;
using Swarm.Linux;

namespace Swarm.Daemon.Options;

/// <summary>Active configuration: the options at startup, updated by reloads. Replaced atomically.</summary>
internal sealed class RunningConfiguration(DaemonOptions started)
{
    private volatile DaemonOptions _now = started;

    internal DaemonOptions Now => _now;

    /// <summary>
    /// Applies the reloadable settings of <paramref name="next"/>. Proxies and certificates of registries change only at a restart.
    /// </summary>
    internal DaemonOptions Apply(DaemonOptions next) =>
        _now = _now with
        {
            Debug = next.Debug,
            Labels = next.Labels,
            Registry = next.Registry with { Proxies = _now.Registry.Proxies },
            Runtimes = next.Runtimes,
            DefaultRuntime = next.DefaultRuntime,
            ShutdownTimeout = next.ShutdownTimeout,
            Features = next.Features,
            Containers = _now.Containers with
            {
                ShmSize = next.Containers.ShmSize,
                IpcMode = next.Containers.IpcMode,
                CgroupnsMode = next.Containers.CgroupnsMode,
            },
            Reload = next.Reload,
        };

    /// <summary>Returns the settings that `docker info` shows.</summary>
    internal ConfiguredFacts Facts(CgroupLayout cgroups)
    {
        var (now, registry) = (_now, _now.Registry);
        return new ConfiguredFacts
        {
            Labels = now.Labels,
            Debug = now.Debug,
            Experimental = now.Experimental,
            LogDriver = now.Containers.LogDriver,
            CgroupDriver = cgroups.IsReadOnly ? "none" : "cgroupfs",
            LimitsMemory = cgroups.LimitsMemory,
            CgroupVersion = cgroups.Mode == CgroupMode.V2 ? "2" : "1",
            Runtimes = now.Runtimes.ToDictionary(pair => pair.Key, pair => (pair.Value.Path, pair.Value.Arguments)),
            DefaultRuntime = now.DefaultRuntime,
            Mirrors = Mirrors(now),
            InsecureRegistries = [.. registry.InsecureRegistries.Order(StringComparer.Ordinal)],
            InsecureNetworks = [.. registry.InsecureNetworks.Select(network => network.ToString())],
            HttpProxy = UrlPasswords.MaskProxy(registry.Proxies.Http),
            HttpsProxy = UrlPasswords.MaskProxy(registry.Proxies.Https),
            NoProxy = registry.Proxies.Except,
            SecurityOptions = SecurityOptions(now, cgroups),
            AddressPools = [.. now.Network.AddressPools.Select(pool => (pool.Base.ToString(), pool.Size))],
            AuthorizationPlugins = now.AuthorizationPlugins,
            InitBinary = now.Containers.InitPath.Length > 0 ? now.Containers.InitPath : "docker-init",
            CdiFolders = now.CdiFolders,
            Forwards = now.Network.IpForwarding,
        };
    }

    /// <summary>Returns the attributes of the reload event, with Docker's names.</summary>
    internal Dictionary<string, string> Attributes(string hostname)
    {
        var now = _now;
        var features = now.Features.OrderBy(pair => pair.Key, StringComparer.Ordinal).Select(pair => $"{pair.Key}:{Bool(pair.Value)}");
        return new Dictionary<string, string>
        {
            ["name"] = hostname,
            ["debug"] = Bool(now.Debug),
            ["labels"] = List(now.Labels),
            ["allow-nondistributable-artifacts"] = "[]",
            ["insecure-registries"] = List([
                .. now.Registry.InsecureRegistries.Order(StringComparer.Ordinal),
                .. now.Registry.InsecureNetworks.Select(network => network.ToString()),
            ]),
            ["registry-mirrors"] = List(Mirrors(now)),
            ["max-concurrent-downloads"] = Number(now.Registry.ConcurrentDownloads),
            ["max-concurrent-uploads"] = Number(now.Registry.ConcurrentUploads),
            ["max-download-attempts"] = Number(now.Registry.Attempts),
            ["shutdown-timeout"] = Number(now.ShutdownTimeout == Timeout.InfiniteTimeSpan ? -1 : (int)now.ShutdownTimeout.TotalSeconds),
            ["live-restore"] = "true",
            ["default-runtime"] = now.DefaultRuntime,
            ["runtimes"] = string.Join(' ', now.Runtimes.Select(pair => $"{pair.Key}:{pair.Value.Path}")),
            ["default-ipc-mode"] = now.Containers.IpcMode,
            ["default-cgroupns-mode"] = now.Containers.CgroupnsMode,
            ["default-shm-size"] = (now.Containers.ShmSize > 0 ? now.Containers.ShmSize : 64 << 20).ToString(CultureInfo.InvariantCulture),
            ["features"] = $"map[{string.Join(' ', features)}]",
        };
    }

    private static IReadOnlyList<string> Mirrors(DaemonOptions options) =>
        [.. options.Registry.Mirrors.Select(mirror => mirror.AbsoluteUri)];

    private static List<string> SecurityOptions(DaemonOptions options, CgroupLayout cgroups)
    {
        var profile = options.Containers.SeccompProfile switch
        {
            "" => "builtin",
            "unconfined" => "unconfined",
            _ => "custom",
        };
        List<string> all = [$"name=seccomp,profile={profile}"];
        if (AppArmorHost.Detect().HasDefaultProfile)
        {
            all.Insert(0, "name=apparmor");
        }

        if (cgroups.Mode == CgroupMode.V2)
        {
            all.Add("name=cgroupns");
        }

        if (!options.Ids.IsNone)
        {
            all.Add("name=userns");
        }

        if (options.Containers.NoNewPrivileges)
        {
            all.Add("name=no-new-privileges");
        }

        return all;
    }

    private static string Bool(bool value) => value ? "true" : "false";

    private static string Number(int value) => value.ToString(CultureInfo.InvariantCulture);

    /// <summary>Formats a JSON array of strings.</summary>
    private static string List(IReadOnlyList<string> texts) =>
        $"[{string.Join(',', texts.Select(text => $"\"{System.Text.Json.JsonEncodedText.Encode(text)}\""))}]";
}
