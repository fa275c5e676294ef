namespace Swarm.Benchmarks.Waits;

/// <param name="Script">Its $0 is the client, $1 the flag that publishes a port, and `web` an image with its command.</param>
internal sealed record Command(string Name, string Script)
{
    /// <summary>Whether docker's client lacks it.</summary>
    public bool IsOurs { get; init; }

    /// <summary>A script that runs before it, and is not timed.</summary>
    public string Before { get; init; } = "true";
}

/// <summary>The commands of the guides, with default flags. Each finds what the earlier ones have left.</summary>
internal static class Commands
{
    /// <summary>The server ends at once when it is asked to, as a well-behaved one does.</summary>
    public const string Prelude = """
        web=(busybox sh -c 'trap exit TERM; echo ok >/index.html; httpd -h /; while sleep 1 & wait; do :; done')
        export SWARM_BACKUP_PASSPHRASE=word
        """;

    /// <summary>The database's volume is empty at first, so its check has Docker's timing.</summary>
    public const string Project = """
        x-box: &box {image: busybox, command: [sh, -c, 'trap exit TERM; while sleep 1 & wait; do :; done']}
        services:
          db: {<<: *box, volumes: ['data:/data'], healthcheck: {test: [CMD, 'true'], start_period: 1m}}
          api: {<<: *box, environment: [V=1], depends_on: [db], deploy: {replicas: 2}}
          front: {<<: *box, environment: [V=1], depends_on: [api], deploy: {replicas: 2}}
        volumes: {data: {}}
        """;

    private const string Deploy = "$0 stack deploy --detach=false -c compose.yaml shop";

    public static readonly IReadOnlyList<Command> OfServices =
    [
        new("`service create`", """$0 service create --name web --replicas 3 $1 "${web[@]}" """),
        new("`service create` with a health check", """$0 service create --name checked --replicas 3 --health-cmd true "${web[@]}" """),
        new("its update", "$0 service update --env-add A=1 checked"),
        new("`service scale` from 3 to 10", "$0 service scale web=10"),
        new("an update of 10 replicas", "$0 service update --env-add A=1 web"),
        new("its rollback", "$0 service rollback web"),
        new("an update of a label", "$0 service update --label-add a=b web"),
        new("`service ls`", "$0 service ls"),
        new("`service ps`", "$0 service ps web"),
        new("`service inspect`", "$0 service inspect --pretty web"),
        new("`service logs`", "$0 service logs web"),
        new("`node ls`", "$0 node ls"),
        new("`node ps`", "$0 node ps w1"),
        new("`ps`", "$0 ps"),
        new("`info`", "$0 info"),
        new("`volume ls`", "$0 volume ls"),
        new("`node promote`", "$0 node promote w2"),
        new("`node demote`", "$0 node demote w2") { Before = Until("$0 node inspect w2 | grep '\"reachable'") },
        Ours("`service history`", "$0 service history web"),
        Ours("`service why`", "$0 service why web"),
        Ours("`service run`", "$0 service run web true"),
        Ours("`exec` in a service", "$0 exec web true"),
        Ours("a dry run of a drain", "$0 node update --availability drain --dry-run w1"),
        Ours("`rebalance`", "$0 rebalance web"),
        Ours("`doctor`", "$0 doctor || [ $? = 1 ]"),
        Ours("`node data`", "$0 node data"),
        Ours("`proxy ls`", "$0 proxy ls"),
        Ours("`alert ls`", "$0 alert ls"),
        Ours("`autoupdate ls`", "$0 autoupdate ls"),
        Ours("`audit`", "$0 audit"),
    ];

    public static readonly IReadOnlyList<Command> OfStacks =
    [
        new("the first `stack deploy` of three services in a chain", Deploy),
        new("`stack deploy` of a release", Deploy) { Before = "sed -i s/V=1/V=2/ compose.yaml" },
        new("an unchanged `stack deploy`", Deploy),
        new("`stack services`", "$0 stack services shop"),
        new("`stack ps`", "$0 stack ps shop"),
        Ours("`stack history`", "$0 stack history shop"),
        Ours("`stack rollback`", "$0 stack rollback shop"),
        Ours("`backup`", "$0 backup ./state.backup"),
        Ours("`backup --all`", "$0 backup --all ./sets/"),
        new("`stack rm`", "$0 stack rm shop"),
        new("`system prune`", "$0 system prune --force"),
    ];

    /// <summary>The paths of the page's views.</summary>
    public static readonly IReadOnlyList<string> Views = ["", "nodes", "services", "services/web", "volumes", "data", "sites", "reports"];

    private static string Until(string holds) => $"for _ in {{1..300}}; do {holds} && break; sleep 0.1; done";

    private static Command Ours(string name, string script) => new(name, script) { IsOurs = true };
}
