namespace Swarm.Daemon.Options;

/// <summary>All flags of dockerd 28 on Linux, and a few of Swarm's own.</summary>
public static class DaemonFlags
{
    private const string NoContainerd = "has no effect: this daemon does not use containerd";
    private const string NoRealtime = "has no effect: real-time limits are not supported";

    /// <summary>Keys of the configuration file that have no corresponding flag and no effect, with the reason.</summary>
    public static IReadOnlyDictionary<string, string> FileOnly { get; } =
        new Dictionary<string, string>
        {
            ["deprecated-key-path"] = "has no effect",
            ["default-init"] = "has no effect: use init-path",
            ["resolv-conf"] = "has no effect: the daemon reads /etc/resolv.conf",
        };

    public static IReadOnlyList<DaemonFlag> All { get; } =
    [
        new("add-runtime", FlagKind.Map, "runtime", "Register an OCI runtime: name=path") { FileKey = "runtimes", Merges = true },
        new(
            "advertise-addr",
            FlagKind.Text,
            "host:port",
            "New address advertised to the swarm that this node is in: address[:port] or interface"
        ),
        new("allow-direct-routing", FlagKind.Bool, "", "Let other hosts reach published ports at container addresses"),
        new("allow-nondistributable-artifacts", FlagKind.List, "list", "Registries that accept nondistributable artifacts")
        {
            Remark = "has no effect",
            Hidden = true,
        },
        new("api-cors-header", FlagKind.Text, "string", "CORS headers of the Engine API")
        {
            Hidden = true,
            Check = text =>
                text.Length == 0
                    ? null
                    : "the \"api-cors-header\" config parameter and the dockerd \"--api-cors-header\" option have been "
                        + "removed; use a reverse proxy if you need CORS headers",
        },
        new("authorization-plugin", FlagKind.List, "list", "Authorization plugins that check each request")
        {
            FileKey = "authorization-plugins",
        },
        new("bind-folder", FlagKind.List, "folder:path[:ro]", "Folders that bind mounts find at another path")
        {
            FileKey = "bind-folders",
            Check = FlagChecks.BindFolder,
        },
        new("bip", FlagKind.Text, "string", "IPv4 address and prefix of the default bridge"),
        new("bip6", FlagKind.Text, "string", "IPv6 address and prefix of the default bridge"),
        new("bridge", FlagKind.Text, "string", "Bridge of the default network; \"none\" disables the network") { Short = 'b' },
        new("bridge-accept-fwmark", FlagKind.Text, "string", "Accept packets with this firewall mark in bridge networks")
        {
            Remark = "is not supported",
        },
        new("cdi-spec-dir", FlagKind.List, "list", "Directories with CDI specifications") { FileKey = "cdi-spec-dirs" },
        new("cgroup-parent", FlagKind.Text, "string", "Parent cgroup of all containers"),
        new("config-file", FlagKind.Text, "string", "Configuration file of the daemon") { FileKey = "" },
        new("containerd", FlagKind.Text, "string", "Address of containerd") { Remark = NoContainerd },
        new("containerd-namespace", FlagKind.Text, "string", "Namespace in containerd") { Remark = NoContainerd },
        new("containerd-plugins-namespace", FlagKind.Text, "string", "Namespace of plugins in containerd")
        {
            FileKey = "containerd-plugin-namespace",
            Remark = NoContainerd,
        },
        new("cpu-rt-period", FlagKind.Number, "int", "CPU real-time period of the parent cgroup, in microseconds") { Remark = NoRealtime },
        new("cpu-rt-runtime", FlagKind.Number, "int", "CPU real-time runtime of the parent cgroup, in microseconds")
        {
            Remark = NoRealtime,
        },
        new("cri-containerd", FlagKind.Bool, "", "Start containerd with CRI") { Remark = NoContainerd },
        new("data-root", FlagKind.Text, "string", "Directory for persistent state"),
        new("debug", FlagKind.Bool, "", "Enable debug mode") { Short = 'D' },
        new("default-address-pool", FlagKind.List, "pool-options", "Address pools for new local networks: base=CIDR,size=PREFIX")
        {
            FileKey = "default-address-pools",
        },
        new("default-cgroupns-mode", FlagKind.Text, "string", "Cgroup namespace mode of new containers: host or private")
        {
            Check = FlagChecks.CgroupNamespaceMode,
        },
        new("default-gateway", FlagKind.Address, "ip", "IPv4 gateway of the default bridge network"),
        new("default-gateway-v6", FlagKind.Address, "ip", "IPv6 gateway of the default bridge network"),
        new("default-ipc-mode", FlagKind.Text, "string", "IPC mode of new containers: shareable or private") { Check = FlagChecks.IpcMode },
        new("default-network-opt", FlagKind.Map, "mapmap", "Options of new networks: driver=option=value")
        {
            FileKey = "default-network-opts",
        },
        new("default-runtime", FlagKind.Text, "string", "OCI runtime of containers that do not select one"),
        new("default-shm-size", FlagKind.Text, "bytes", "Size of /dev/shm in new containers"),
        new("default-ulimit", FlagKind.Map, "ulimit", "Ulimits of new containers") { FileKey = "default-ulimits" },
        new("dns", FlagKind.List, "list", "DNS servers of containers") { Check = FlagChecks.Ip },
        new("dns-opt", FlagKind.List, "list", "DNS options of containers") { FileKey = "dns-opts" },
        new("dns-search", FlagKind.List, "list", "DNS search domains of containers") { Check = FlagChecks.DnsSearch },
        new("exec-opt", FlagKind.List, "list", "Options of the runtime") { FileKey = "exec-opts", Check = FlagChecks.ExecOption },
        new("exec-root", FlagKind.Text, "string", "Directory for runtime state"),
        new("experimental", FlagKind.Bool, "", "Enable experimental features")
        {
            Remark = "has no effect: there are no experimental features",
        },
        new("feature", FlagKind.Map, "map", "Enable or disable a feature: name=true|false") { FileKey = "features" },
        new("firewall-backend", FlagKind.Text, "string", "Firewall backend: nftables") { Check = FlagChecks.FirewallBackend },
        new("fixed-cidr", FlagKind.Text, "string", "IPv4 range for containers on the default bridge network"),
        new("fixed-cidr-v6", FlagKind.Text, "string", "IPv6 range for containers on the default bridge network"),
        new("graph", FlagKind.Text, "string", "Deprecated name of --data-root")
        {
            Short = 'g',
            Hidden = true,
            Remark = "is deprecated: use --data-root",
        },
        new("group", FlagKind.Text, "string", "Group that owns the Unix socket") { Short = 'G' },
        new("help", FlagKind.Bool, "", "Print usage") { Short = 'h', FileKey = "" },
        new("host", FlagKind.List, "list", "Addresses to listen on: unix://, tcp:// or fd://")
        {
            Short = 'H',
            FileKey = "hosts",
            Check = DaemonHosts.FindError,
        },
        new("host-gateway-ip", FlagKind.List, "list", "Addresses that 'host-gateway' in --add-host resolves to")
        {
            FileKey = "host-gateway-ips",
            Check = FlagChecks.Ip,
        },
        new("http-proxy", FlagKind.Text, "string", "Proxy for outgoing HTTP requests"),
        new("https-proxy", FlagKind.Text, "string", "Proxy for outgoing HTTPS requests"),
        new("icc", FlagKind.Bool, "", "Allow containers on the default bridge network to reach each other"),
        new("image-upload-rate", FlagKind.Text, "bytes", "Maximum number of bytes per second that this node sends to others for images"),
        new("init", FlagKind.Bool, "", "Run an init process in containers that forwards signals and reaps processes"),
        new("init-path", FlagKind.Text, "string", "Path of the init binary"),
        new("insecure-registry", FlagKind.List, "list", "Registries that may use HTTP or unverified certificates")
        {
            FileKey = "insecure-registries",
            Check = FlagChecks.InsecureRegistry,
        },
        new("ip", FlagKind.Address, "ip", "Default host address of published ports"),
        new("ip-forward", FlagKind.Bool, "", "Enable IP forwarding on the host"),
        new("ip-forward-no-drop", FlagKind.Bool, "", "Route for other machines too when enabling IP forwarding"),
        new("ip-masq", FlagKind.Bool, "", "Masquerade outgoing traffic of the default bridge network"),
        new("ip6tables", FlagKind.Bool, "", "Create firewall rules for IPv6")
        {
            Remark = "has no effect: --iptables controls all firewall rules",
        },
        new("iptables", FlagKind.Bool, "", "Create firewall rules"),
        new("ipv6", FlagKind.Bool, "", "Enable IPv6 on the default bridge network"),
        new("label", FlagKind.List, "list", "Labels of the daemon: key=value") { FileKey = "labels", Check = FlagChecks.Label },
        new("live-restore", FlagKind.Bool, "", "Keep containers running while the daemon is down")
        {
            Remark = "is always on, also in a swarm",
        },
        new("log-driver", FlagKind.Text, "string", "Default logging driver of containers"),
        new("log-format", FlagKind.Text, "string", "Format of the daemon's log: text or json") { Check = FlagChecks.Format },
        new("log-level", FlagKind.Text, "string", "Log level of the daemon: debug, info, warn, error or fatal")
        {
            Short = 'l',
            Check = FlagChecks.Level,
        },
        new("log-opt", FlagKind.Map, "map", "Default logging options of containers") { FileKey = "log-opts" },
        new("max-concurrent-downloads", FlagKind.Number, "int", "Maximum number of concurrent downloads")
        {
            Check = FlagChecks.NotNegative,
        },
        new("max-concurrent-uploads", FlagKind.Number, "int", "Maximum number of concurrent uploads") { Check = FlagChecks.NotNegative },
        new("max-download-attempts", FlagKind.Number, "int", "Maximum number of download attempts per pull")
        {
            Check = FlagChecks.NotNegative,
        },
        new("metrics-addr", FlagKind.Text, "string", "Address to serve metrics on: address:port"),
        new("mtu", FlagKind.Number, "int", "MTU of the default bridge network") { Check = FlagChecks.NotNegative },
        new("network-control-plane-mtu", FlagKind.Number, "int", "MTU of the network control plane")
        {
            Remark = "has no effect: nodes communicate over TCP",
        },
        new("network-diagnostic-port", FlagKind.Number, "int", "Port of the network diagnostic server")
        {
            Hidden = true,
            Remark = "is not supported",
        },
        new("no-new-privileges", FlagKind.Bool, "", "Set no-new-privileges on new containers by default"),
        new("no-proxy", FlagKind.Text, "string", "Hosts to connect to without the proxy, separated by commas"),
        new("node-generic-resource", FlagKind.List, "list", "Generic resources that this node advertises")
        {
            FileKey = "node-generic-resources",
            Check = FlagChecks.GenericResource,
        },
        new("oom-score-adjust", FlagKind.Number, "int", "OOM score adjustment of the daemon"),
        new("peer", FlagKind.List, "host:port", "Current address of a manager, if all managers have moved"),
        new("pidfile", FlagKind.Text, "string", "PID file of the daemon") { Short = 'p' },
        new("raw-logs", FlagKind.Bool, "", "Log full timestamps without colors") { Remark = "is always on" },
        new("registry-mirror", FlagKind.List, "list", "Mirrors of Docker Hub") { FileKey = "registry-mirrors", Check = FlagChecks.Mirror },
        new("rootless", FlagKind.Bool, "", "Run without root privileges"),
        new("runtime", FlagKind.Text, "string", "Deprecated name of --default-runtime") { Hidden = true, FileKey = "" },
        new("seccomp-profile", FlagKind.Text, "string", "Seccomp profile of containers: a file, or \"unconfined\" for none"),
        new("selinux-enabled", FlagKind.Bool, "", "Enable SELinux support")
        {
            Remark = "has no effect: SELinux labels are accepted and ignored",
        },
        new("shutdown-timeout", FlagKind.Number, "int", "Seconds to wait for open requests when the daemon stops"),
        new("storage-driver", FlagKind.Text, "string", "Storage driver: overlay2") { Short = 's', Check = FlagChecks.StorageDriver },
        new("storage-opt", FlagKind.List, "list", "Options of the storage driver")
        {
            FileKey = "storage-opts",
            Check = FlagChecks.StorageOption,
        },
        new("swarm-default-advertise-addr", FlagKind.Text, "string", "Default address or interface advertised to a swarm"),
        new("swarm-raft-heartbeat-tick", FlagKind.Number, "int", "Ticks between Raft heartbeats")
        {
            Hidden = true,
            Check = FlagChecks.NotNegative,
        },
        new("swarm-raft-election-tick", FlagKind.Number, "int", "Ticks without a heartbeat before a Raft election")
        {
            Hidden = true,
            Check = FlagChecks.NotNegative,
        },
        new("tls", FlagKind.Bool, "", "Enable TLS (implied by --tlsverify)"),
        new("tlscacert", FlagKind.Text, "string", "Trust only certificates signed by this CA"),
        new("tlscert", FlagKind.Text, "string", "TLS certificate file"),
        new("tlskey", FlagKind.Text, "string", "TLS key file"),
        new("tlsverify", FlagKind.Bool, "", "Use TLS and verify client certificates"),
        new("userland-proxy", FlagKind.Bool, "", "Use a proxy for loopback traffic to published ports"),
        new("userland-proxy-path", FlagKind.Text, "string", "Path of the proxy binary")
        {
            Remark = "has no effect: the proxy is part of the daemon",
        },
        new("userns-remap", FlagKind.Text, "string", "User and group whose subordinate IDs containers use"),
        new("validate", FlagKind.Bool, "", "Check the configuration and exit") { FileKey = "" },
        new("version", FlagKind.Bool, "", "Print the version and exit") { Short = 'v', FileKey = "" },
    ];
}
