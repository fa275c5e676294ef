using System.Globalization;
using System.Net;
using Microsoft.Extensions.Logging;
using Swarm.Api.Http;
using Swarm.Engine.Configuration;
using Swarm.Store.Consensus.Raft;

namespace Swarm.Daemon.Options;

/// <summary>
/// Combines the command line and the configuration file into options. Reports every error before the daemon changes
/// anything.
/// </summary>
public sealed class DaemonOptionsReader(DaemonDefaults defaults, FlagValues commandLine)
{
    /// <exception cref="FlagException">The command line, the file or their combination is invalid.</exception>
    /// <exception cref="IOException">The specified configuration file cannot be read.</exception>
    public DaemonOptions Read()
    {
        var file = ReadFile();
        return Read(commandLine.Over(file.Values), file) with { Reload = Read };
    }

    private ConfigurationFile ReadFile() =>
        commandLine.Given("config-file") is { } path ? ConfigurationFile.Read(path, commandLine)
        : defaults.ConfigFile is { } defaultPath && File.Exists(defaultPath) ? ConfigurationFile.Read(defaultPath, commandLine)
        : new ConfigurationFile();

    private DaemonOptions Read(FlagValues values, ConfigurationFile file)
    {
        RefuseUnsafe(values);
        var tls = Tls(values);
        var (defaultRuntime, runtimes) = RuntimeSettings.Read(values, file.Runtimes);
        return new DaemonOptions
        {
            Hosts = Hosts(values, tls is not null),
            Tls = tls,
            PlainTcp = values.Has("tls") && !values.Bool("tls") && tls is null,
            SocketGroup = values.Last("group") is { } group ? (group.Length > 0 ? group : null) : defaults.SocketGroup,
            RequiresSocketGroup = values.Given("group") is not null,
            DataRoot = Path.GetFullPath(values.Given("data-root") ?? values.Given("graph") ?? defaults.DataRoot),
            ExecRoot = Path.GetFullPath(values.Given("exec-root") ?? defaults.ExecRoot),
            PidFile = values.Given("pidfile") is { } pidFile ? Path.GetFullPath(pidFile) : defaults.PidFile,
            CgroupParent = Parent(values.Given("cgroup-parent") ?? defaults.CgroupParent),
            Network = NetworkSettingsReader.Read(values, defaults),
            Runtimes = runtimes,
            DefaultRuntime = defaultRuntime,
            UserNamespaceRemap = values.Text("userns-remap"),
            Containers = ContainerDefaultsReader.Read(values),
            Registry = RegistrySettings.Read(values),
            CacheLimits = file.CacheLimits,
            ImageUploadRate = values.Given("image-upload-rate") is { } rate ? FlagValueExtensions.Bytes(rate) : 0,
            PreferOfflineImages = Environment.GetEnvironmentVariable("DOCKER_SERVICE_PREFER_OFFLINE_IMAGE") == "1",
            Labels = Labels(values),
            GenericResources = values.All("node-generic-resource"),
            AdvertiseAddress = values.Given("advertise-addr"),
            DefaultAdvertiseAddress = values.Text("swarm-default-advertise-addr"),
            Peers = values.All("peer"),
            RaftTicks = Ticks(values),
            ShutdownTimeout = Timeout(values),
            AuthorizationPlugins = [.. values.All("authorization-plugin").Distinct()],
            Metrics = values.Given("metrics-addr") is { } metrics ? Endpoint(metrics) : null,
            OomScoreAdjust = values.Last("oom-score-adjust") is { } score ? Score(score) : null,
            CdiFolders = CdiFolders(values),
            BindFolders = [.. values.All("bind-folder").Select(BindFolder.Parse)],
            Features = values.Map("feature").ToDictionary(pair => pair.Key, pair => Feature(pair.Key, pair.Value)),
            Debug = values.Bool("debug"),
            LogLevel = Level(values.Text("log-level", "info")),
            JsonLogs = values.Text("log-format") == "json",
            Experimental = values.Bool("experimental"),
            Limitations = Remarks(values, file),
            IgnoredInFile = [.. file.Remarks, .. IgnoredSettings.InValues(file.Values, values, tls)],
        };
    }

    /// <summary>
    /// Returns the directories of CDI specifications. As in dockerd, CDI is off if the feature is disabled, the list is
    /// empty, or its only entry is empty.
    /// </summary>
    private static IReadOnlyList<string> CdiFolders(FlagValues values)
    {
        var isOff = values.Map("feature").TryGetValue("cdi", out var feature) && !Feature("cdi", feature);
        IReadOnlyList<string> folders = values.All("cdi-spec-dir");
        return isOff || folders is [""] ? []
            : values.Has("cdi-spec-dir") ? folders
            : EngineOptions.DefaultCdiFolders;
    }

    /// <summary>Refuses settings that would be dangerous to ignore.</summary>
    private static void RefuseUnsafe(FlagValues values)
    {
        if (values.Bool("rootless"))
        {
            throw new FlagException("rootless mode is not supported: the daemon needs root");
        }

        if (
            Environment.GetEnvironmentVariable("DOCKER_MIN_API_VERSION") is { Length: > 0 } minimum
            && ApiVersion.ValidateMinimum(minimum) is { } error
        )
        {
            throw new FlagException($"invalid DOCKER_MIN_API_VERSION: {error}");
        }
    }

    private List<string> Hosts(FlagValues values, bool tls)
    {
        try
        {
            var hosts = values.All("host").Select(text => DaemonHosts.Normalize(text, tls, defaults.Socket)).Distinct().ToList();
            return hosts.Count > 0 ? hosts : [DaemonHosts.Normalize("", tls, defaults.Socket)];
        }
        catch (FormatException e)
        {
            throw new FlagException(e.Message);
        }
    }

    /// <summary>
    /// Follows dockerd's rules: --tlsverify enables TLS even if it is false, and TLS verifies clients unless --tlsverify=false.
    /// </summary>
    private static DaemonTls? Tls(FlagValues values)
    {
        var isSetInEnvironment = Environment.GetEnvironmentVariable("DOCKER_TLS_VERIFY") is { Length: > 0 };
        if (!values.Bool("tls") && !values.Has("tlsverify") && !isSetInEnvironment)
        {
            return null;
        }

        var folder = Environment.GetEnvironmentVariable("DOCKER_CERT_PATH") is { Length: > 0 } certificates
            ? certificates
            : Path.Combine(
                Environment.GetEnvironmentVariable("DOCKER_CONFIG") is { Length: > 0 } configuration
                    ? configuration
                    : Path.Combine(Environment.GetEnvironmentVariable("HOME") ?? "/root", ".docker")
            );
        var verifies = values.Has("tlsverify") ? values.Bool("tlsverify") : true;
        return new DaemonTls(
            !verifies ? null : values.Given("tlscacert") ?? Path.Combine(folder, "ca.pem"),
            values.Given("tlscert") ?? Path.Combine(folder, "cert.pem"),
            values.Given("tlskey") ?? Path.Combine(folder, "key.pem"),
            verifies
        );
    }

    private static string Parent(string text) =>
        text.Contains("..", StringComparison.Ordinal) ? throw new FlagException($"invalid cgroup-parent \"{text}\"") : text.Trim('/');

    /// <summary>Refuses a key with two different values. Repeating the same label is allowed.</summary>
    private static List<string> Labels(FlagValues values)
    {
        var labels = values.All("label").Distinct().ToList();
        foreach (var conflict in labels.GroupBy(label => label.Split('=', 2)[0]).Where(group => group.Count() > 1))
        {
            throw new FlagException($"conflict labels for {string.Join(" and ", conflict)}");
        }

        return labels;
    }

    private static RaftTicks Ticks(FlagValues values)
    {
        var ticks = new RaftTicks(Number("swarm-raft-election-tick"), Number("swarm-raft-heartbeat-tick"));
        return ticks.IsValid
            ? ticks
            : throw new FlagException(
                $"swarm-raft-election-tick ({ticks.Election}) must be greater than swarm-raft-heartbeat-tick ({ticks.Heartbeat})"
            );

        uint Number(string flag) => uint.Parse(values.Last(flag) ?? "0", CultureInfo.InvariantCulture);
    }

    private static TimeSpan Timeout(FlagValues values) =>
        values.Last("shutdown-timeout") is { } text && int.Parse(text, CultureInfo.InvariantCulture) is var seconds
            ? seconds < 0
                ? System.Threading.Timeout.InfiniteTimeSpan
                : TimeSpan.FromSeconds(seconds)
            : new DaemonOptions
            {
                Hosts = [],
                DataRoot = "",
                ExecRoot = "",
                CgroupParent = "",
                Network = new NetworkSettings { Bridge = "" },
            }.ShutdownTimeout;

    /// <summary>Parses address:port, or :port for all addresses.</summary>
    private static IPEndPoint Endpoint(string text)
    {
        var colon = text.LastIndexOf(':');
        var host = colon < 0 ? text : text[..colon].Trim('[', ']');
        var address = host switch
        {
            "" => IPAddress.Any,
            "localhost" => IPAddress.Loopback,
            _ => IPAddress.TryParse(host, out var parsed) ? parsed : null,
        };
        return
            address is not null
            && colon >= 0
            && ushort.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            ? new IPEndPoint(address, port)
            : throw new FlagException($"invalid metrics-addr \"{text}\": must be ADDRESS:PORT");
    }

    private static int Score(string text) =>
        int.Parse(text, CultureInfo.InvariantCulture) is >= -1000 and <= 1000 and var score
            ? score
            : throw new FlagException($"invalid oom-score-adjust {text}: must be between -1000 and 1000");

    private static bool Feature(string name, string text) =>
        text.Length == 0 || (GoBool.Parse(text) ?? throw new FlagException($"invalid value for feature {name}: \"{text}\" is not a bool"));

    private static LogLevel Level(string text) =>
        text.ToLowerInvariant() switch
        {
            "trace" => LogLevel.Trace,
            "debug" => LogLevel.Debug,
            "warn" => LogLevel.Warning,
            "error" => LogLevel.Error,
            "fatal" or "panic" => LogLevel.Critical,
            _ => LogLevel.Information,
        };

    private static List<string> Remarks(FlagValues values, ConfigurationFile file) =>
        [
            .. DaemonFlags
                .All.Where(flag => flag.Remark is not null && values.Has(flag.Name))
                .Select(flag => $"--{flag.Name} {flag.Remark}"),
            .. file.Remarks,
        ];
}
