using Swarm.Commands.Daemon;
using Swarm.Daemon.Options;
using Swarm.Linux;

namespace Swarm.Tests;

/// <summary>Tests dockerd's command line and daemon.json without starting a daemon.</summary>
public sealed class DaemonFlagsTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("swarm-daemon-flags-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>The flags that are documented for dockerd on Linux, each with a valid value.</summary>
    public static TheoryData<string, string> Documented =>
        new()
        {
            { "add-runtime", "other=/bin/sh" },
            { "allow-nondistributable-artifacts", "registry.example" },
            { "bip", "10.9.0.1/24" },
            { "bridge", "br9" },
            { "cdi-spec-dir", "/etc/cdi" },
            { "cgroup-parent", "/x" },
            { "containerd", "/run/c.sock" },
            { "containerd-namespace", "a" },
            { "containerd-plugins-namespace", "b" },
            { "cpu-rt-period", "1000" },
            { "cpu-rt-runtime", "900" },
            { "data-root", "/data" },
            { "default-address-pool", "base=172.30.0.0/16,size=24" },
            { "default-cgroupns-mode", "host" },
            { "default-gateway", "10.9.0.254" },
            { "default-gateway-v6", "fd00::1" },
            { "default-ipc-mode", "shareable" },
            { "default-network-opt", "bridge=com.docker.network.driver.mtu=1400" },
            { "default-runtime", "/bin/sh" },
            { "default-shm-size", "32M" },
            { "default-ulimit", "nofile=10:20" },
            { "dns", "9.9.9.9" },
            { "dns-opt", "ndots:1" },
            { "dns-search", "example.com" },
            { "exec-opt", "native.cgroupdriver=cgroupfs" },
            { "exec-root", "/run/x" },
            { "fixed-cidr", "10.9.0.0/28" },
            { "fixed-cidr-v6", "fd00::/64" },
            { "group", "root" },
            { "host", "tcp://127.0.0.1:2375" },
            { "host-gateway-ip", "10.0.0.1" },
            { "http-proxy", "http://proxy:3128" },
            { "https-proxy", "http://proxy:3128" },
            { "image-upload-rate", "50m" },
            { "init-path", "/bin/sh" },
            { "insecure-registry", "registry.example:5000" },
            { "ip", "127.0.0.1" },
            { "label", "a=b" },
            { "log-driver", "local" },
            { "log-format", "json" },
            { "log-level", "warn" },
            { "log-opt", "max-size=1m" },
            { "max-concurrent-downloads", "4" },
            { "max-concurrent-uploads", "4" },
            { "max-download-attempts", "4" },
            { "mtu", "1400" },
            { "network-control-plane-mtu", "1400" },
            { "no-proxy", "localhost" },
            { "node-generic-resource", "gpu=1" },
            { "oom-score-adjust", "100" },
            { "pidfile", "/run/x.pid" },
            { "registry-mirror", "https://mirror.example" },
            { "seccomp-profile", "unconfined" },
            { "shutdown-timeout", "3" },
            { "storage-driver", "overlay2" },
            { "storage-opt", "overlay2.override_kernel_check=true" },
            { "swarm-default-advertise-addr", "eth0" },
            { "tlscacert", "/ca.pem" },
            { "tlscert", "/cert.pem" },
            { "tlskey", "/key.pem" },
            { "userland-proxy-path", "/x" },
        };

    public static TheoryData<string> DocumentedBools =>
        [
            "cri-containerd",
            "debug",
            "experimental",
            "icc",
            "init",
            "ip-forward",
            "ip-masq",
            "ip6tables",
            "iptables",
            "ipv6",
            "live-restore",
            "no-new-privileges",
            "raw-logs",
            "selinux-enabled",
            "tls",
            "tlsverify",
            "userland-proxy",
        ];

    [Theory]
    [MemberData(nameof(Documented))]
    public void Flag_value_follows_a_space_or_an_equals_sign(string name, string value)
    {
        Assert.Equal([value], new FlagReader(DaemonFlags.All).Read([$"--{name}", value], "dockerd").All(name));
        Assert.Equal([value], new FlagReader(DaemonFlags.All).Read([$"--{name}={value}"], "dockerd").All(name));
        Options($"--{name}", value);
    }

    [Theory]
    [MemberData(nameof(DocumentedBools))]
    public void Boolean_flag_does_not_consume_the_next_argument(string name)
    {
        var values = new FlagReader(DaemonFlags.All).Read([$"--{name}", "--mtu", "1"], "dockerd");
        Assert.True(values.Bool(name));
        Assert.False(new FlagReader(DaemonFlags.All).Read([$"--{name}=false"], "dockerd").Bool(name, defaultValue: true));
        Assert.Equal("\"dockerd\" accepts no arguments.", ErrorMessage($"--{name}", "true"));
    }

    [Theory]
    [InlineData("unknown flag: --nope", "--nope")]
    [InlineData("unknown shorthand flag: 'x' in -Dx", "-Dx")]
    [InlineData("flag needs an argument: --mtu", "--mtu")]
    [InlineData("flag needs an argument: 'H' in -DH", "-DH")]
    [InlineData("bad flag syntax: ---mtu", "---mtu")]
    [InlineData("invalid argument \"x\" for \"--mtu\" flag: strconv.ParseInt: parsing \"x\": invalid syntax", "--mtu=x")]
    [InlineData("invalid argument \"maybe\" for \"-D, --debug\" flag: strconv.ParseBool: parsing \"maybe\": invalid syntax", "-D=maybe")]
    [InlineData("invalid argument \"verbose\" for \"-l, --log-level\" flag: invalid logging level: verbose", "-l", "verbose")]
    [InlineData("invalid argument \"nokey\" for \"--label\" flag: bad attribute format: nokey", "--label", "nokey")]
    [InlineData(
        "invalid argument \"devicemapper\" for \"-s, --storage-driver\" flag: unsupported storage driver devicemapper: use overlay2",
        "-s",
        "devicemapper"
    )]
    [InlineData("\"dockerd\" accepts no arguments.", "daemon")]
    public void Invalid_command_line_is_rejected_with_the_message_of_dockerd(string message, params string[] words) =>
        Assert.Equal(message, ErrorMessage(words));

    [Theory]
    [InlineData("default IPC mode setting (x) is invalid; use \"shareable\" or \"private\"", "--default-ipc-mode=x")]
    [InlineData("specified default runtime 'nope' does not exist", "--default-runtime=nope")]
    [InlineData("runtime name 'runc' is reserved", "--add-runtime=runc=/bin/sh")]
    [InlineData("runtime 'a' was already defined", "--add-runtime=a=/bin/sh", "--add-runtime=a=/bin/true")]
    [InlineData("conflict labels for a=b and a=c", "--label=a=b", "--label=a=c")]
    [InlineData("failed to set log opts: unknown log opt 'nope' for json-file log driver", "--log-opt=nope=1")]
    [InlineData("failed to set log opts: logger: no log driver named 'awslogs' is registered", "--log-driver=awslogs")]
    [InlineData("ulimit soft limit must be less than or equal to hard limit: 20 > 10", "--default-ulimit=nofile=20:10")]
    [InlineData(
        "failed to start daemon: You specified -b & --bip, mutually exclusive options. Please specify only one",
        "-b",
        "br9",
        "--bip=10.0.0.1/24"
    )]
    [InlineData(
        "failed to start daemon: You specified --iptables=false with --icc=false. ICC=false uses iptables to function. "
            + "Please set --icc or --iptables to true",
        "--iptables=false",
        "--icc=false"
    )]
    [InlineData(
        "invalid fixed-cidr: 10.8.0.0/24 is not part of the bridge's network 10.9.0.0/24",
        "--bip=10.9.0.1/24",
        "--fixed-cidr=10.8.0.0/24"
    )]
    [InlineData("invalid bind address (fd://docker.socket): must be a number from 3, or empty for all sockets", "-H", "fd://docker.socket")]
    [InlineData("invalid bind address (fd://2): must be a number from 3, or empty for all sockets", "-H", "fd://2")]
    [InlineData("invalid metrics-addr \"here\": must be ADDRESS:PORT", "--metrics-addr", "here")]
    [InlineData("invalid bind address (http://x): unsupported proto 'http'", "-H", "http://x")]
    [InlineData(
        "username/password not allowed in URI \"https://xxxxx@mirror.example\"",
        "--registry-mirror=https://user:secret@mirror.example"
    )]
    [InlineData("invalid bind address (bob:xxxxx@h): use tcp://host:port", "-H", "bob:secret@h")]
    public void Invalid_value_is_rejected_without_revealing_secrets(string message, params string[] words)
    {
        var error = ErrorMessage(words);
        Assert.EndsWith(message, error, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", error, StringComparison.Ordinal);
    }

    [Fact]
    public void Unsupported_flag_is_rejected_instead_of_ignored() =>
        Assert.Contains("not supported", ErrorMessage("--rootless"), StringComparison.Ordinal);

    [Theory]
    [InlineData("127.0.0.1:9323", "127.0.0.1:9323")]
    [InlineData(":9323", "0.0.0.0:9323")]
    [InlineData("localhost:9323", "127.0.0.1:9323")]
    [InlineData("[::1]:9323", "[::1]:9323")]
    public void Metrics_address_is_resolved_to_an_endpoint(string given, string endpoint) =>
        Assert.Equal(endpoint, Options("--metrics-addr", given).Metrics!.ToString());

    [Fact]
    public void Last_value_of_a_flag_wins_and_list_flags_accumulate()
    {
        var options = Options(
            "--data-root",
            "/a",
            "--data-root=/b",
            "--label",
            "a=b",
            "--label=c=d",
            "-Hunix:///x.sock",
            "-H=tcp://[::1]:99",
            "-Dl",
            "warn",
            "-p",
            "/p"
        );
        Assert.Equal("/b", options.DataRoot);
        Assert.Equal(["a=b", "c=d"], options.Labels);
        Assert.Equal(["unix:///x.sock", "tcp://[::1]:99"], options.Hosts);
        Assert.Equal((true, "/p"), (options.Debug, options.PidFile));
    }

    [Theory]
    [InlineData("", "unix:///var/run/docker.sock")]
    [InlineData("tcp://", "tcp://localhost:2375")]
    [InlineData(":9999", "tcp://localhost:9999")]
    [InlineData("10.0.0.1", "tcp://10.0.0.1:2375")]
    [InlineData("tcp://0.0.0.0:", "tcp://0.0.0.0:2375")]
    [InlineData("/a/b.sock", "unix:///a/b.sock")]
    public void Incomplete_host_gets_the_defaults_of_docker(string given, string host) =>
        Assert.Equal([host], Options("--host", given).Hosts);

    [Fact]
    public void Default_port_with_TLS_is_2376() =>
        Assert.Equal(
            ["tcp://localhost:2376"],
            Options("--tlsverify", "--tlscacert=/ca.pem", "--tlscert=/cert.pem", "--tlskey=/key.pem").Hosts
        );

    [Fact]
    public void Dockerd_uses_the_default_paths_of_docker()
    {
        var options = new DaemonOptionsReader(DaemonDefaults.Dockerd with { ConfigFile = null }, new FlagValues()).Read();
        Assert.Equal(("/var/lib/docker", "/var/run/docker", "/var/run/docker.pid"), (options.DataRoot, options.ExecRoot, options.PidFile));
        Assert.Equal(["unix:///var/run/docker.sock"], options.Hosts);
        Assert.Equal(("docker0", false), (options.Network.Bridge, options.Network.RequiresBridge));
    }

    [Fact]
    public void Settings_in_the_configuration_file_are_equivalent_to_flags()
    {
        var options = Read(
            """
            {
              "data-root": "/d", "debug": true, "labels": ["a=b"], "hosts": ["unix:///h.sock"], "mtu": 1400, "icc": false, "ip-masq": false,
              "default-address-pools": [{"base": "172.30.0.0/16", "size": 24}],
              "default-network-opts": {"bridge": {"com.docker.network.driver.mtu": "1234"}},
              "default-ulimits": {"nofile": {"Hard": 20, "Name": "nofile", "Soft": 10}},
              "log-driver": "json-file", "log-opts": {"max-size": "10m"}, "features": {"x": true}, "builder": {"gc": {"enabled": true}},
              "proxies": {"http-proxy": "http://u:p@proxy:80", "no-proxy": "*.test"},
              "runtimes": {"other": {"path": "/bin/sh", "runtimeArgs": ["--debug"]}}, "insecure-registries": ["10.0.0.0/8", "r.example"], "host-gateway-ip": "10.0.0.9",
              "dns": []
            }
            """
        );
        Assert.Equal(
            ("/d", true, 1400, false, false),
            (options.DataRoot, options.Debug, options.Network.Mtu, options.Network.InterContainerCommunication, options.Network.Masquerade)
        );
        Assert.Equal((10, 20), (options.Containers.Ulimits.Single().Soft, options.Containers.Ulimits.Single().Hard));
        Assert.Equal("10m", options.Containers.LogOptions["max-size"]);
        Assert.Equal("1234", options.Network.DriverOptions["bridge"]["com.docker.network.driver.mtu"]);
        Assert.Equal(24, options.Network.AddressPools.Single().Size);
        Assert.Equal(["--debug"], options.Runtimes["other"].Arguments);
        Assert.Equal("*.test", options.Registry.Proxies.Except);
        Assert.Contains("r.example", options.Registry.InsecureRegistries);
        Assert.Equal("10.0.0.9", options.Containers.HostGateways.Single().ToString());
        Assert.Equal(new CacheLimits(IsEnabled: true), options.CacheLimits);
        Assert.True(options.Features["x"]);
    }

    [Theory]
    [InlineData("""{"defaultKeepStorage": "2KB"}""", "2048 0 0 0 ")]
    [InlineData("""{"DefaultMaxUsedSpace": "1k", "defaultMinFreeSpace": "2", "policy": null}""", "0 1024 2 0 ")]
    [InlineData(
        """{"policy": [{"keepStorage": "9", "filter": ["unused-for=48h", "type==a,type==b"]}, {"all": true}]}""",
        "9 0 0 2 a,b|0 0 0 0 "
    )]
    [InlineData("""{"policy": [{"keepDuration": "24h", "filter": ["type=a"]}]}""", "0 0 0 1 a")]
    public void Limits_of_the_build_cache_are_read_as_Docker_documents_them(string gc, string expected)
    {
        var limits = Read($$$"""{"builder": {"gc": {{{gc}}} }}""").CacheLimits;

        var rules =
            from rule in limits.Rules
            select $"{rule.Sizes.Reserved} {rule.Sizes.MaxUsed} {rule.Sizes.MinFree} {rule.UnusedFor.Days} {string.Join(',', rule.Types)}";
        Assert.Equal((true, expected), (limits.IsEnabled, string.Join('|', rules)));
    }

    [Theory]
    [InlineData("""{"defaultKeepStorage": "much"}""", "must be a size such as 10GB")]
    [InlineData("""{"policy": [{"filter": ["id=1"]}]}""", "not \"id=1\"")]
    [InlineData("""{"enabled": "yes"}""", "true or false")]
    [InlineData("""{"policy": [null]}""", "expected an object")]
    [InlineData("7", "expected an object")]
    public void Invalid_limits_of_the_build_cache_delete_nothing_and_are_reported(string gc, string reason)
    {
        var options = Read($$$"""{"builder": {"gc": {{{gc}}} }}""");

        Assert.False(options.CacheLimits.IsEnabled);
        Assert.Contains(reason, Assert.Single(options.Limitations), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("the following directives don't match any configuration option: nope, log-opt", """{"nope": 1, "log-opt": "x"}""")]
    [InlineData("json: cannot unmarshal string into Go struct field Config.debug of type bool", """{"debug": "yes"}""")]
    [InlineData("json: cannot unmarshal number into Go struct field Config.labels of type []string", """{"labels": 3}""")]
    [InlineData("labels: bad attribute format: x", """{"labels": ["x"]}""")]
    [InlineData("runtime a: either a runtimeType or a path must be configured", """{"runtimes": {"a": {}}}""")]
    public void Invalid_configuration_file_is_rejected(string message, string json) =>
        Assert.Equal(
            $"unable to configure the Docker daemon with file {File()}: {message}",
            Assert.Throws<FlagException>(() => Read(json)).Message
        );

    [Fact]
    public void Conflict_between_flags_and_file_is_rejected_without_revealing_proxy_passwords()
    {
        var error = Assert.Throws<FlagException>(() =>
            Read(
                """{"debug": false, "labels": ["a=b"], "http-proxy": "http://u:secret@p"}""",
                "--debug",
                "--label=x=y",
                "--label=z=0",
                "--http-proxy",
                "http://v:secret@q"
            )
        );
        Assert.EndsWith(
            "the following directives are specified both as a flag and in the configuration file: debug: (from flag: true, "
                + "from file: false), "
                + "labels: (from flag: [x=y z=0], from file: [a=b]), http-proxy: (from flag: http://xxxxx:xxxxx@q, from file: "
                + "http://xxxxx:xxxxx@p)",
            error.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Runtimes_from_flags_and_file_are_merged() =>
        Assert.Equal(
            ["a", "b"],
            Read("""{"runtimes": {"a": {"path": "/bin/sh"}}}""", "--add-runtime", "b=/bin/sh").Runtimes.Keys.Where(name => name.Length == 1)
        );

    [Theory]
    [InlineData("swarm", false, "daemon", "-D")]
    [InlineData("swarm", true, "-H", "unix:///x", "daemon")]
    [InlineData("swarm", false, "node", "ls")]
    public void Daemon_command_is_recognized_after_a_host_flag(string program, bool hasHost, params string[] args)
    {
        Assert.NotEmpty(program);
        var words = DaemonCommand.ArgumentsOf(args);
        Assert.Equal(args.Contains("daemon"), words is not null);
        Assert.Equal(hasHost, words?.Contains("unix:///x") == true);
    }

    [Theory]
    [InlineData("http://u:p@host:1/x", "http://xxxxx:xxxxx@host:1/x")]
    [InlineData("http://host/p@th", "http://host/p@th")]
    [InlineData("u:p@host", "xxxxx:xxxxx@host")]
    [InlineData("", "")]
    public void Proxy_URL_is_shown_without_credentials(string url, string shown) => Assert.Equal(shown, UrlPasswords.MaskProxy(url));

    private static DaemonOptions Options(params string[] words) =>
        new DaemonOptionsReader(
            DaemonDefaults.Dockerd with
            {
                ConfigFile = null,
            },
            new FlagReader(DaemonFlags.All).Read(words, "dockerd")
        ).Read();

    private static string ErrorMessage(params string[] words) => Assert.Throws<FlagException>(() => Options(words)).Message;

    private string File() => Path.Combine(_folder, "daemon.json");

    private DaemonOptions Read(string json, params string[] words)
    {
        System.IO.File.WriteAllText(File(), json);
        return Options(["--config-file", File(), .. words]);
    }
}
