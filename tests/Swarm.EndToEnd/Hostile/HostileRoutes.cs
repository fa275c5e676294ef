namespace Swarm.EndToEnd.Hostile;

/// <param name="Path">Path with {id} and {name}, which are mostly replaced by existing objects.</param>
/// <param name="Query">Names of the query parameters.</param>
/// <param name="Body">A valid JSON body to corrupt, <see cref="HostileRoutes.Archive"/>, <see
/// cref="HostileRoutes.Http2"/>, or `null` for none.</param>
/// <param name="MayWait">The request may wait before it responds. It only needs to end when the client disconnects.</param>
internal sealed record HostileRoute(string Method, string Path, string[] Query, string? Body = null, bool MayWait = false);

/// <summary>
/// Operations of the API. Leaving the swarm by force is omitted, because half of the others would then fail. The bodies
/// refer to /dev/null and, read-only, to /usr of the host, because valid requests are carried out.
/// </summary>
internal static class HostileRoutes
{
    public const string Archive = "tar";

    /// <summary>HTTP/2 without TLS, followed by random bytes.</summary>
    public const string Http2 = "h2c";

    private const string Create = """
        {"Image":"busybox","Cmd":["sleep","1"],"Entrypoint":null,"Env":["A=b"],"Labels":{"a":"b"},"Hostname":"h","Domainname":"d","User":"0","WorkingDir":"/","Tty":false,"OpenStdin":true,
        "StdinOnce":false,"AttachStdin":false,"AttachStdout":true,"AttachStderr":true,"ArgsEscaped":false,"NetworkDisabled":false,"OnBuild":[],"Shell":["sh"],
        "ExposedPorts":{"80/tcp":{}},"Volumes":{"/v":{}},"StopSignal":"TERM","StopTimeout":1,
        "Healthcheck":{"Test":["CMD","true"],"Interval":1000000000,"Timeout":1000000000,"StartPeriod":1000000000,"StartInterval":1000000000,"Retries":1},
        "HostConfig":{"NetworkMode":"none","Binds":["vol:/x:ro"],"ContainerIDFile":"","VolumeDriver":"local","VolumesFrom":["hostile-2"],"Tmpfs":{"/t":"size=1m"},
        "Mounts":[{"Type":"volume","Source":"vol2","Target":"/y","Consistency":"default","VolumeOptions":{"Subpath":"a","NoCopy":true,"Labels":{"a":"b"},"DriverConfig":{"Name":"local","Options":{}}}},
        {"Type":"tmpfs","Target":"/z","TmpfsOptions":{"SizeBytes":1000000,"Mode":448,"Options":[["noexec"]]}},{"Type":"image","Source":"busybox","Target":"/i","ImageOptions":{"Subpath":"bin"}},
        {"Type":"bind","Source":"/usr","Target":"/u","ReadOnly":true,"BindOptions":{"Propagation":"rprivate","NonRecursive":false,"CreateMountpoint":false,"ReadOnlyNonRecursive":true,"ReadOnlyForceRecursive":false}}],
        "PortBindings":{"80/tcp":[{"HostIp":"127.0.0.1","HostPort":"8080"}]},"PublishAllPorts":false,"RestartPolicy":{"Name":"no","MaximumRetryCount":0},"LogConfig":{"Type":"json-file","Config":{"max-size":"1m"}},
        "Memory":16777216,"MemorySwap":33554432,"MemoryReservation":8388608,"MemorySwappiness":10,"KernelMemory":0,"OomKillDisable":false,"OomScoreAdj":500,"NanoCpus":100000000,"CpuShares":2,
        "CpuPeriod":0,"CpuQuota":0,"CpuRealtimePeriod":0,"CpuRealtimeRuntime":0,"CpusetCpus":"0","CpusetMems":"0","PidsLimit":10,"Ulimits":[{"Name":"nofile","Soft":10,"Hard":20}],
        "BlkioWeight":10,"BlkioWeightDevice":[{"Path":"/dev/null","Weight":10}],"BlkioDeviceReadBps":[{"Path":"/dev/null","Rate":1}],"BlkioDeviceWriteIOps":[{"Path":"/dev/null","Rate":1}],
        "Devices":[{"PathOnHost":"/dev/null","PathInContainer":"/dev/n","CgroupPermissions":"r"}],"DeviceCgroupRules":["c 1:3 r"],
        "DeviceRequests":[{"Driver":"cdi","DeviceIDs":["a.b/c=d"]}],"CapAdd":["NET_ADMIN"],"CapDrop":["ALL"],"Privileged":false,
        "SecurityOpt":["no-new-privileges"],"ReadonlyRootfs":false,"MaskedPaths":["/a"],"ReadonlyPaths":["/b"],"ExtraHosts":["a:127.0.0.1"],"Dns":["127.0.0.1"],"DnsOptions":["ndots:1"],"DnsSearch":["a"],
        "GroupAdd":["1"],"IpcMode":"private","PidMode":"","UTSMode":"","UsernsMode":"","CgroupnsMode":"private","CgroupParent":"","Cgroup":"","ShmSize":1048576,"Sysctls":{"kernel.msgmax":"8192"},
        "Init":false,"ConsoleSize":[24,80],"AutoRemove":false,"Links":[],"Runtime":"","Isolation":"","Annotations":{"a":"b"},"StorageOpt":{}},
        "NetworkingConfig":{"EndpointsConfig":{"none":{"Aliases":[],"Links":[],"DriverOpts":{"a":"b"},"GwPriority":1,"IPAMConfig":{"IPv4Address":"","IPv6Address":"","LinkLocalIPs":[]},"MacAddress":"02:00:00:00:00:01"}}}}
        """;

    private const string Service = """
        {"Name":"web","Labels":{"a":"b"},"TaskTemplate":{"ContainerSpec":{"Image":"busybox","Labels":{"a":"b"},"Command":["sleep"],"Args":["1"],"Env":["a=b"],"Hostname":"h","Dir":"/","User":"0","Groups":["1"],
        "Mounts":[{"Type":"tmpfs","Target":"/t","TmpfsOptions":{"SizeBytes":1000000,"Mode":448,"Options":[["noexec"]]}},
        {"Type":"volume","Source":"v","Target":"/v","VolumeOptions":{"NoCopy":true,"Labels":{"a":"b"},"Subpath":"a","DriverConfig":{"Name":"local","Options":{"a":"b"}}}},
        {"Type":"bind","Source":"/usr","Target":"/u","ReadOnly":true,"BindOptions":{"Propagation":"rprivate","NonRecursive":true}}],
        "Privileges":{"SELinuxContext":{"Disable":false,"User":"u"},"Seccomp":{"Mode":"default"},"AppArmor":{"Mode":"default"},"NoNewPrivileges":true},
        "Healthcheck":{"Test":["CMD","true"],"Interval":1000000000,"Timeout":1000000000,"StartPeriod":0,"StartInterval":0,"Retries":1},"StopSignal":"TERM","StopGracePeriod":1000000000,"Hosts":["127.0.0.1 a"],
        "DNSConfig":{"Nameservers":["127.0.0.1"],"Search":["a"],"Options":["ndots:1"]},"Secrets":[],"Configs":[],"Init":true,"TTY":false,"OpenStdin":false,"ReadOnly":false,"Sysctls":{"kernel.msgmax":"8192"},
        "CapabilityAdd":["CAP_NET_ADMIN"],"CapabilityDrop":["CAP_CHOWN"],"Ulimits":[{"Name":"nofile","Soft":10,"Hard":20}],"OomScoreAdj":1},
        "Resources":{"Limits":{"NanoCPUs":100000000,"MemoryBytes":16777216,"Pids":10},"Reservations":{"NanoCPUs":1000000,"MemoryBytes":8388608,"GenericResources":[{"DiscreteResourceSpec":{"Kind":"a","Value":1}}]}},
        "RestartPolicy":{"Condition":"none","Delay":1000000000,"MaxAttempts":1,"Window":0},"LogDriver":{"Name":"json-file","Options":{"max-size":"1m"}},"ForceUpdate":0,"Runtime":"container",
        "Placement":{"Constraints":["node.labels.nowhere==1"],"Preferences":[{"Spread":{"SpreadDescriptor":"node.labels.a"}}],"Platforms":[{"Architecture":"amd64","OS":"linux"}],"MaxReplicas":1},
        "Networks":[{"Target":"none","Aliases":["a"],"DriverOpts":{"a":"b"}}]},"Mode":{"Replicated":{"Replicas":1}},
        "UpdateConfig":{"Parallelism":1,"Delay":0,"Monitor":1000000000,"FailureAction":"pause","MaxFailureRatio":0.1,"Order":"stop-first"},"RollbackConfig":{"Parallelism":1,"Order":"stop-first"},
        "EndpointSpec":{"Mode":"dnsrr","Ports":[{"Name":"a","Protocol":"tcp","TargetPort":80,"PublishedPort":8080,"PublishMode":"host"}]}}
        """;

    private const string Cluster = """
        {"Name":"default","Labels":{"a":"b"},"Orchestration":{"TaskHistoryRetentionLimit":5},"Raft":{"SnapshotInterval":10000,"KeepOldSnapshots":0,"LogEntriesForSlowFollowers":500,"ElectionTick":10,"HeartbeatTick":1},
        "Dispatcher":{"HeartbeatPeriod":5000000000},"CAConfig":{"NodeCertExpiry":7776000000000000,"ExternalCAs":[{"Protocol":"cfssl","URL":"https://127.0.0.1:1","Options":{"a":"b"},"CACert":""}],"ForceRotate":0},
        "EncryptionConfig":{"AutoLockManagers":false},"TaskDefaults":{"LogDriver":{"Name":"json-file","Options":{"a":"b"}}}}
        """;

    public static readonly HostileRoute[] All =
    [
        new("GET", "/_ping", []),
        new("GET", "/version", []),
        new("GET", "/info", []),
        new("GET", "/system/df", ["type"]),
        new("POST", "/auth", [], """{"username":"u","password":"p","serveraddress":"127.0.0.1:1"}"""),
        new("GET", "/events", ["since", "until", "filters"], MayWait: true),
        new("GET", "/containers/json", ["all", "limit", "size", "filters"]),
        new("POST", "/containers/create", ["name", "platform"], Create),
        new("POST", "/containers/create", ["name", "platform"], Create),
        new("POST", "/containers/create", ["name", "platform"], Create),
        new("GET", "/containers/{id}/json", ["size"]),
        new("GET", "/containers/{id}/top", ["ps_args"]),
        new("GET", "/containers/{id}/logs", ["follow", "stdout", "stderr", "since", "until", "timestamps", "tail"], MayWait: true),
        new("GET", "/containers/{id}/changes", []),
        new("GET", "/containers/{id}/export", []),
        new("GET", "/containers/{id}/stats", ["stream", "one-shot"], MayWait: true),
        new("POST", "/containers/{id}/resize", ["h", "w"]),
        new("POST", "/containers/{id}/start", ["detachKeys"]),
        new("POST", "/containers/{id}/stop", ["t", "signal"], MayWait: true),
        new("POST", "/containers/{id}/restart", ["t", "signal"], MayWait: true),
        new("POST", "/containers/{id}/kill", ["signal"]),
        new(
            "POST",
            "/containers/{id}/update",
            [],
            """{"Memory":20000000,"CpuShares":3,"PidsLimit":20,"CpusetCpus":"0","BlkioWeightDevice":[{"Path":"/dev/null","Weight":10}],"Ulimits":[{"Name":"nofile","Soft":1,"Hard":2}],"RestartPolicy":{"Name":"on-failure","MaximumRetryCount":1}}"""
        ),
        new("POST", "/containers/{id}/rename", ["name"]),
        new("POST", "/containers/{id}/pause", []),
        new("POST", "/containers/{id}/unpause", []),
        new("POST", "/containers/{id}/attach", ["detachKeys", "logs", "stream", "stdin", "stdout", "stderr"], MayWait: true),
        new("GET", "/containers/{id}/attach/ws", ["detachKeys", "logs", "stream", "stdin", "stdout", "stderr"], MayWait: true),
        new("POST", "/containers/{id}/wait", ["condition"], MayWait: true),
        new("DELETE", "/containers/{id}", ["v", "force", "link"]),
        new("HEAD", "/containers/{id}/archive", ["path"]),
        new("GET", "/containers/{id}/archive", ["path"]),
        new("PUT", "/containers/{id}/archive", ["path", "noOverwriteDirNonDir", "copyUIDGID"], Archive),
        new("POST", "/containers/prune", ["filters"]),
        new(
            "POST",
            "/containers/{id}/exec",
            [],
            """{"Cmd":["true"],"AttachStdin":true,"AttachStdout":true,"Tty":false,"Env":["a=b"],"User":"0","WorkingDir":"/","DetachKeys":"ctrl-p"}"""
        ),
        new("POST", "/exec/{id}/start", [], """{"Detach":false,"Tty":false,"ConsoleSize":[1,2]}""", MayWait: true),
        new("POST", "/exec/{id}/resize", ["h", "w"]),
        new("GET", "/exec/{id}/json", []),
        new("GET", "/images/json", ["all", "filters", "digests", "shared-size", "manifests"]),
        new(
            "POST",
            "/build",
            [
                "dockerfile",
                "t",
                "q",
                "nocache",
                "cachefrom",
                "pull",
                "rm",
                "memory",
                "buildargs",
                "labels",
                "networkmode",
                "target",
                "platform",
                "shmsize",
                "extrahosts",
                "version",
                "remote",
                "session",
                "buildid",
                "outputs",
            ],
            Archive,
            MayWait: true
        ),
        new("POST", "/build/prune", ["filters", "all", "keep-storage"]),
        new("POST", "/build/cancel", ["id"]),
        new("POST", "/grpc", [], Http2, MayWait: true),
        new("POST", "/session", [], Http2, MayWait: true),
        new("POST", "/images/create", ["fromImage", "fromSrc", "repo", "tag", "message", "changes", "platform"], Archive),
        new("GET", "/images/{name}/json", ["manifests"]),
        new("GET", "/images/{name}/history", []),
        new("POST", "/images/{name}/push", ["tag"]),
        new("POST", "/images/{name}/tag", ["repo", "tag"]),
        new("DELETE", "/images/{name}", ["force", "noprune"]),
        new("GET", "/images/search", ["term", "limit", "filters"]),
        new("POST", "/images/prune", ["filters"]),
        new("GET", "/images/{name}/get", []),
        new("GET", "/images/get", ["names"]),
        new("POST", "/images/load", ["quiet", "platform"], Archive),
        new(
            "POST",
            "/commit",
            ["container", "repo", "tag", "comment", "author", "pause", "changes"],
            """{"Cmd":["x"],"Entrypoint":["y"],"Env":["a=b"],"Labels":{"a":"b"},"ExposedPorts":{"1/tcp":{}},"Volumes":{"/v":{}},"OnBuild":["RUN x"],"Shell":["sh"],"Healthcheck":{"Test":["NONE"]}}"""
        ),
        new("GET", "/distribution/{name}/json", []),
        new("GET", "/volumes", ["filters"]),
        new(
            "POST",
            "/volumes/create",
            [],
            """{"Name":"vol3","Driver":"local","DriverOpts":{"type":"tmpfs","device":"tmpfs","o":"size=1m"},"Labels":{"a":"b"}}"""
        ),
        new("GET", "/volumes/{name}", []),
        new("DELETE", "/volumes/{name}", ["force"]),
        new("PUT", "/volumes/{name}", ["version"], """{"Spec":{}}"""),
        new("POST", "/volumes/prune", ["filters"]),
        new("GET", "/networks", ["filters"]),
        new("GET", "/networks/{name}", ["verbose", "scope"]),
        new("DELETE", "/networks/{name}", []),
        new(
            "POST",
            "/networks/create",
            [],
            """{"Name":"net","Driver":"bridge","Scope":"local","Internal":true,"Attachable":false,"Ingress":false,"ConfigOnly":false,"EnableIPv4":true,"EnableIPv6":false,"IPAM":{"Driver":"default","Options":{},"Config":[{"Subnet":"10.77.0.0/24","IPRange":"10.77.0.0/25","Gateway":"10.77.0.1","AuxiliaryAddresses":{"a":"10.77.0.2"}}]},"Options":{"com.docker.network.driver.mtu":"1400"},"Labels":{"a":"b"}}"""
        ),
        new(
            "POST",
            "/networks/{name}/connect",
            [],
            """{"Container":"hostile-1","EndpointConfig":{"Aliases":["a"],"Links":["hostile-2:b"],"DriverOpts":{"a":"b"},"GwPriority":1,"MacAddress":"02:00:00:00:00:02","IPAMConfig":{"IPv4Address":"10.77.0.9","LinkLocalIPs":["169.254.0.2"]}}}"""
        ),
        new("POST", "/networks/{name}/disconnect", [], """{"Container":"hostile-1","Force":true}"""),
        new("POST", "/networks/prune", ["filters"]),
        new("GET", "/swarm", []),
        new("POST", "/swarm/init", [], """{"ListenAddr":"127.0.0.1:2399","AdvertiseAddr":"127.0.0.1","ForceNewCluster":false,"Spec":{}}"""),
        new("POST", "/swarm/join", [], """{"ListenAddr":"127.0.0.1:2399","RemoteAddrs":["127.0.0.1:1"],"JoinToken":"SWMTKN-1-0-0"}"""),
        new("POST", "/swarm/leave", []),
        new("POST", "/swarm/update", ["version", "rotateWorkerToken"], Cluster),
        new("GET", "/swarm/unlockkey", []),
        new("POST", "/swarm/unlock", [], """{"UnlockKey":"SWMKEY-1-x"}"""),
        new("GET", "/swarm/consensus", ["digest", "entries"]),
        new("GET", "/swarm/consensus/managers", ["entries"]),
        new("POST", "/swarm/restore", ["dryRun"], Archive),
        new("GET", "/proxy", []),
        new(
            "POST",
            "/proxy/update",
            [],
            """{"HttpPort":8080,"HttpsPort":8443,"AcmeDirectory":"","AcmeEmail":"a@b.test","AcmeRoots":"","FloatingAddresses":[]}"""
        ),
        new("POST", "/proxy/certificates/{name}/renew", []),
        new("POST", "/ui/enable", [], """{"Port":9444,"Names":["a.test"]}"""),
        new("POST", "/ui/disable", []),
        new("GET", "/services/{id}/cron", []),
        new("POST", "/services/{id}/cron/run", []),
        new("POST", "/services/{id}/autoupdate/check", ["force"]),
        new("POST", "/services/{id}/autoupdate/token", []),
        new("POST", "/hooks/update/{id}", ["token"]),
        new("POST", "/volumes/{name}/export", ["pause"]),
        new("POST", "/volumes/{name}/import", [], Archive),
        new("DELETE", "/swarm/volumes/{name}", ["force", "all", "local"]),
        new("POST", "/swarm/volumes/{name}/fill", ["node", "stack", "path", "replace"], Archive),
        new("GET", "/nodes", ["filters"]),
        new("GET", "/nodes/{name}", []),
        new("DELETE", "/nodes/{name}", ["force"]),
        new("POST", "/nodes/{name}/update", ["version"], """{"Availability":"active","Role":"manager","Labels":{}}"""),
        new("GET", "/services", ["filters", "status"]),
        new("POST", "/services/create", [], Service),
        new("GET", "/services/{name}", ["insertDefaults"]),
        new("DELETE", "/services/{name}", []),
        new("POST", "/services/{name}/update", ["version", "registryAuthFrom", "rollback"], Service),
        new("GET", "/services/{name}/history", []),
        new("GET", "/services/{name}/why", []),
        new(
            "POST",
            "/swarm/dry-run",
            [],
            """
            {"CreateServices":[{"Name":"tried","TaskTemplate":{"ContainerSpec":{"Image":"a"}},"Mode":{"Replicated":{"Replicas":1}}}],
            "UpdateServices":[{"ID":"tried","Spec":{"Name":"tried","TaskTemplate":{"ContainerSpec":{"Image":"b"}}}}],
            "RollBackServices":[{"ID":"tried","LastChange":true}]}
            """
        ),
        new("POST", "/swarm/dry-run", [], """{"UpdateNodes":[{"ID":"a","Spec":{}}],"RemoveNodes":[{"ID":"a","Force":true}]}"""),
        new("GET", "/swarm/stacks/{name}/deployments", []),
        new("GET", "/swarm/stacks/shop/deployments/{name}", []),
        new("GET", "/swarm/stacks/shop/deployments/{name}/output", ["job"]),
        new(
            "POST",
            "/swarm/stacks/shop/deployments",
            [],
            """
            {"Services":[{"Spec":{"Name":"shop_web","Labels":{"com.docker.stack.namespace":"shop"},"Mode":{"Replicated":{"Replicas":0}},
            "TaskTemplate":{"ContainerSpec":{"Image":"busybox"}}},"RegistryAuth":""}],
            "Removed":["a"],"InTheWay":["a"],"Message":"m","StopJobs":false,"RollbackOnFailure":false,"AllowRejected":false,
            "Files":{"Secrets":[{"Reference":"shop_key","Content":{"Name":"shop_key","Labels":{"com.docker.stack.namespace":"shop"},"Data":"YQ=="}}],
            "Configs":[],"Prune":false}}
            """
        ),
        new("POST", "/swarm/stacks/shop/rollback", [], """{"To":1,"Number":2,"DryRun":true,"Message":"m","StopJobs":false}"""),
        new("POST", "/swarm/image/hold", ["name", "id"]),
        new("GET", "/swarm/alerts", []),
        new("POST", "/swarm/alerts/add", [], """{"Receiver":"chat","Kind":"ntfy","URL":"http://127.0.0.1:1/topic"}"""),
        new("POST", "/swarm/alerts/test", [], """{"Receiver":"absent"}"""),
        new("POST", "/swarm/alerts/mute", [], """{"Duration":1000000000}"""),
        new("POST", "/swarm/alerts/remove", [], """{"Receiver":"chat"}"""),
        new("POST", "/swarm/alerts/backup-age", [], """{"Duration":0}"""),
        new("GET", "/swarm/data", ["node", "local"]),
        new("POST", "/swarm/data/release", ["name", "node", "restored"]),
        new("POST", "/swarm/data/export", ["name", "node", "with", "pause"]),
        new("POST", "/swarm/data/saved", [], """{"At":"2026-01-01T00:00:00Z","Volume":"v","NodeID":"n","DataID":"d","SetFile":"f"}"""),
        new("GET", "/services/{name}/rollback", ["revision"]),
        new("POST", "/services/{name}/rollback", ["version", "revision"]),
        new("POST", "/services/{name}/promote", ["version"]),
        new("GET", "/services/{name}/logs", ["stdout"], MayWait: true),
        new("GET", "/tasks", ["filters"]),
        new("GET", "/tasks/{name}", []),
        new("GET", "/tasks/{name}/running", []),
        new("GET", "/tasks/{name}/archive", ["path"]),
        new("PUT", "/tasks/{name}/archive", ["path", "noOverwriteDirNonDir", "copyUIDGID"], Archive),
        new("GET", "/tasks/{name}/logs", ["stdout"], MayWait: true),
        new("GET", "/secrets", ["filters"]),
        new("POST", "/secrets/create", [], """{"Name":"s","Data":"YQ==","Labels":{"a":"b"},"Templating":{"Name":"golang","Options":{}}}"""),
        new("GET", "/secrets/{name}", []),
        new("DELETE", "/secrets/{name}", []),
        new("GET", "/configs", ["filters"]),
        new("POST", "/configs/create", [], """{"Name":"c","Data":"YQ==","Labels":{"a":"b"},"Templating":{"Name":"golang","Options":{}}}"""),
        new("GET", "/configs/{name}", []),
        new("DELETE", "/configs/{name}", []),
        new("POST", "/configs/{name}/update", ["version"], """{"Name":"c","Labels":{"a":"b"}}"""),
        new("GET", "/plugins", ["filters"]),
        new("POST", "/plugins/pull", ["remote"], """[{"Name":"network","Description":"","Value":["host"]}]"""),
        new("POST", "/session", []),
        new("POST", "/grpc", []),
        new("GET", "/nowhere", []),
        new("PATCH", "/containers/json", []),
        new("OPTIONS", "/", []),
    ];
}
