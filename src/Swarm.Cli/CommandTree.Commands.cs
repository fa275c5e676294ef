using Swarm.Cli.Builds;
using Swarm.Cli.Cluster;
using Swarm.Cli.Containers;
using Swarm.Cli.Contexts;
using Swarm.Cli.Host;
using Swarm.Cli.Networks;
using Swarm.Cli.Nodes;
using Swarm.Cli.Registries;
using Swarm.Cli.Services;
using Swarm.Cli.Stacks;
using Swarm.Cli.Volumes;

namespace Swarm.Cli;

/// <summary>Registers all commands by name.</summary>
internal sealed partial class CommandTree
{
    private static readonly CommandGroup[] AllGroups =
    [
        new(
            "builder",
            "Manage the build cache",
            [new("build", BuildCommand.Create), new("prune", Builds.PruneCommand.Create)],
            Plugin: "buildx"
        ),
        new("buildx", "Build images with BuildKit", [new(["build", "b"], BuildCommand.CreateForBuildx)], Plugin: "buildx"),
        new(
            "container",
            "Manage containers",
            [
                new("attach", AttachCommand.Create),
                new("commit", CommitCommand.Create),
                new("cp", CopyCommand.Create),
                new("create", Containers.CreateCommand.Create),
                new("diff", DiffCommand.Create),
                new("exec", ExecCommand.Create),
                new("export", Images.ArchiveCommands.Export),
                new("inspect", Containers.InspectCommand.Create),
                new("kill", StateCommands.Kill),
                new("logs", Containers.LogsCommand.Create),
                new(["ls", "list", "ps"], Containers.ListCommand.Create),
                new("pause", StateCommands.Pause),
                new("port", PortCommand.Create),
                new("prune", Containers.PruneCommand.Create),
                new("rename", StateCommands.Rename),
                new("restart", StateCommands.Restart),
                new(["rm", "remove"], Containers.RemoveCommand.Create),
                new("run", RunCommand.Create),
                new("start", StartCommand.Create),
                new("stats", StatsCommand.Create),
                new("stop", StateCommands.Stop),
                new("top", TopCommand.Create),
                new("unpause", StateCommands.Unpause),
                new("update", Containers.UpdateCommand.Create),
                new("wait", StateCommands.Wait),
            ]
        ),
        new(
            "context",
            "Manage contexts",
            [
                new("create", ContextCommands.Create),
                new("export", TransferCommands.Export),
                new("import", TransferCommands.Import),
                new("inspect", ContextCommands.Inspect),
                new(["ls", "list"], ContextCommands.List),
                new(["rm", "remove"], ContextCommands.Remove),
                new("show", ContextCommands.Show),
                new("update", ContextCommands.Update),
                new("use", ContextCommands.Use),
            ]
        ),
        new(
            "image",
            "Manage images",
            [
                new("build", BuildCommand.Create),
                new("history", Images.HistoryCommand.Create),
                new("import", Images.ArchiveCommands.Import),
                new("inspect", Images.InspectCommand.Create),
                new("load", Images.ArchiveCommands.Load),
                new(["ls", "list"], Images.ListCommand.Create),
                new("prune", Images.PruneCommand.Create),
                new("pull", Images.PullCommand.Create),
                new("push", Images.PushCommand.Create),
                new(["rm", "remove"], Images.RemoveCommand.Create),
                new("save", Images.ArchiveCommands.Save),
                new("tag", Images.TagCommand.Create),
            ]
        ),
        new("manifest", "Look at the manifests of images in registries", [new("inspect", ManifestCommand.Inspect)]),
        new(
            "network",
            "Manage networks",
            [
                new("check", CheckCommand.Create),
                new("connect", ConnectCommand.Create),
                new("create", Networks.CreateCommand.Create),
                new("disconnect", NetworkCommands.Disconnect),
                new("encryption", EncryptionCommand.Create),
                new("inspect", NetworkCommands.Inspect),
                new(["ls", "list"], NetworkCommands.List),
                new("prune", NetworkCommands.PruneUnused),
                new(["rm", "remove"], NetworkCommands.Remove),
            ]
        ),
        new(
            "system",
            "Manage the engine",
            [
                new("cleanup", CleanupCommand.Create),
                new("df", DiskUsageCommand.Create),
                new("dial-stdio", DialCommand.Create),
                new("events", EventsCommand.Create),
                new("import", Migration.ImportCommand.Create),
                new("info", InfoCommand.Create),
                new("prune", Host.PruneCommand.Create),
            ]
        ),
        new(
            "volume",
            "Manage volumes",
            [
                new("create", VolumeCommands.Create),
                new("discard", ClusterVolumeCommands.Discard),
                new("inspect", VolumeCommands.Inspect),
                new(["ls", "list"], VolumeCommands.List),
                new("move", ClusterVolumeCommands.Move),
                new("policy", ClusterVolumeCommands.Policy),
                new("prune", VolumeCommands.PruneUnused),
                new("recover", ClusterVolumeCommands.Recover),
                new(["rm", "remove"], VolumeCommands.Remove),
            ]
        ),
        new(
            "config",
            "Manage configs of the cluster",
            [
                new("create", PayloadCommands.Configs.Create),
                new("inspect", PayloadCommands.Configs.Inspect),
                new(["ls", "list"], PayloadCommands.Configs.List),
                new(["rm", "remove"], PayloadCommands.Configs.Remove),
            ],
            IsOfSwarm: true
        ),
        new(
            "secret",
            "Manage secrets of the cluster",
            [
                new("create", PayloadCommands.Secrets.Create),
                new("inspect", PayloadCommands.Secrets.Inspect),
                new(["ls", "list"], PayloadCommands.Secrets.List),
                new(["rm", "remove"], PayloadCommands.Secrets.Remove),
            ],
            IsOfSwarm: true
        ),
        new(
            "node",
            "Manage nodes of the cluster",
            [
                new("data", NodeDataCommand.Create),
                new("demote", NodeCommands.Demote),
                new("inspect", NodeCommands.Inspect),
                new(["ls", "list"], NodeCommands.List),
                new("promote", NodeCommands.Promote),
                new("ps", NodeCommands.Tasks),
                new(["rm", "remove"], NodeCommands.Remove),
                new("update", NodeCommands.Update),
            ],
            IsOfSwarm: true
        ),
        new(
            "service",
            "Manage services of the cluster",
            [
                new("create", Services.CreateCommand.Create),
                new("history", RevisionCommands.History),
                new("inspect", ServiceCommands.Inspect),
                new("logs", Services.LogsCommand.Create),
                new(["ls", "list"], Services.ListCommand.Create),
                new("promote", RevisionCommands.Promote),
                new("ps", ServiceCommands.Tasks),
                new(["rm", "remove"], ServiceCommands.Remove),
                new("rollback", RevisionCommands.Rollback),
                new("run", ServiceRunCommand.Create),
                new("scale", Services.UpdateCommand.ScaleServices),
                new("update", Services.UpdateCommand.Create),
                new("upgrade-check", UpgradeCheckCommand.Create),
                new("why", WhyCommand.Create),
            ],
            IsOfSwarm: true
        ),
        new(
            "stack",
            "Manage stacks of the cluster",
            [
                new("config", DeployCommand.Config),
                new(["deploy", "up"], DeployCommand.Create) { CreateForDocker = DeployCommand.CreateForDocker },
                new("history", DeploymentCommands.History),
                new(["ls", "list"], StackCommands.List),
                new("ps", StackCommands.Tasks),
                new(["rm", "remove", "down"], StackCommands.Remove),
                new("rollback", DeploymentCommands.Rollback),
                new("services", StackCommands.Services),
            ],
            IsOfSwarm: true
        ),
        new(
            "swarm",
            "Manage the cluster",
            [
                new("ca", AuthorityCommand.Create),
                new("init", SwarmCommands.Init),
                new("join", SwarmCommands.Join),
                new("join-token", SwarmCommands.JoinToken),
                new("leave", SwarmCommands.Leave),
                new("unlock", LockCommands.Unlock),
                new("unlock-key", LockCommands.UnlockKey),
                new("update", SwarmCommands.Update),
            ],
            IsOfSwarm: true
        ),
    ];

    private static readonly Shortcut[] AllShortcuts =
    [
        new("run", "container", "run", IsCommon: true),
        new("exec", "container", "exec", IsCommon: true),
        new("ps", "container", "ls", IsCommon: true),
        new("build", "image", "build", IsCommon: true),
        new("pull", "image", "pull", IsCommon: true),
        new("push", "image", "push", IsCommon: true),
        new("images", "image", "ls", IsCommon: true),
        new("info", "system", "info", IsCommon: true),
        new("attach", "container", "attach"),
        new("commit", "container", "commit"),
        new("cp", "container", "cp"),
        new("create", "container", "create"),
        new("diff", "container", "diff"),
        new("events", "system", "events"),
        new("export", "container", "export"),
        new("history", "image", "history"),
        new("import", "image", "import"),
        new("kill", "container", "kill"),
        new("load", "image", "load"),
        new("logs", "container", "logs"),
        new("pause", "container", "pause"),
        new("port", "container", "port"),
        new("rename", "container", "rename"),
        new("restart", "container", "restart"),
        new("rm", "container", "rm"),
        new("rmi", "image", "rm"),
        new("save", "image", "save"),
        new("start", "container", "start"),
        new("stats", "container", "stats"),
        new("stop", "container", "stop"),
        new("tag", "image", "tag"),
        new("top", "container", "top"),
        new("unpause", "container", "unpause"),
        new("update", "container", "update"),
        new("wait", "container", "wait"),
    ];

    private static readonly CommandEntry[] SingleCommands =
    [
        new("login", LoginCommand.Create),
        new("logout", LogoutCommand.Create),
        new("search", SearchCommand.Create),
        new("version", VersionCommand.Create),
        new("inspect", Host.InspectCommand.Create),
    ];
}
