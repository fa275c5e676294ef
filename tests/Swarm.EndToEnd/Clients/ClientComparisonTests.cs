namespace Swarm.EndToEnd.Clients;

/// <summary>
/// Command lines by docker's client and by this program under the name docker: output, errors and exit status are the
/// same.
/// </summary>
public sealed class ClientComparisonTests(SmallLabFixture lab) : IClassFixture<SmallLabFixture>, IAsyncLifetime
{
    private const string Node = "m1";

    /// <summary>None of them changes anything, and none shows how long ago something was.</summary>
    private static readonly string[] Lines =
    [
        "ps -a --no-trunc --format {{.ID}}|{{.Names}}|{{.Image}}|{{.Command}}|{{.Ports}}|{{.Labels}}|{{.Mounts}}|{{.Networks}}|{{.State}}",
        "ps -aq --filter name=same",
        "ps -a --filter name=same --format table\\t{{.Names}}\\t{{.Label\\x20\"com.example.tier\"}}",
        "ps --format {{.Nope",
        "ps one",
        "images -q --no-trunc",
        "images --format {{.Repository}}:{{.Tag}}|{{.ID}}|{{.Size}}",
        "images nosuch",
        "inspect same",
        "inspect -f {{.State.Running}}|{{.Config.Cmd}}|{{.HostConfig.PortBindings}}|{{.HostConfig.Links}} same",
        "inspect -f {{range\\x20$k,$v:=.NetworkSettings.Ports}}{{$k}}={{(index\\x20$v\\x200).HostPort}}{{end}} same",
        "inspect nosuch",
        "inspect --type image same",
        "logs same",
        "logs nosuch",
        "port same",
        "port same 81",
        "diff same",
        "exec same sh -c exit\\x204",
        "exec same nosuch",
        "exec nosuch true",
        "run",
        "run --memory lots busybox",
        "run --rm --network none busybox sh -c echo\\x20out;echo\\x20err\\x20>&2;exit\\x203",
        "run --rm --network none busybox nosuch",
        "run --rm --network nosuch busybox true",
        "run --name same busybox true",
        "rm nosuch",
        "rmi nosuch",
        "tag nosuch x",
        "cp same:/nosuch /tmp",
        "network ls --format {{.Name}}|{{.Driver}}|{{.Scope}}",
        "network inspect bridge",
        "volume ls -q",
        "volume inspect nosuch",
        "volume rm nosuch",
        "service ls --format json",
        "service inspect nosuch",
        "service create --mode sideways busybox",
        "node ls",
        "node ls --format {{.Hostname}}|{{.Status}}|{{.ManagerStatus}}",
        "node inspect self",
        "secret ls",
        "config ls",
        "stack ls",
        "swarm join-token worker",
        "context ls",
        "nosuch",
        "container nosuch",
        "rm",
        "rename one",
        "inspect -f {{.State.Health}}|{{.Config.StopSignal}}|{{.Config.Shell}}|{{.SizeRw}} same",
        "inspect -f {{json\\x20.HostConfig.CapAdd}}|{{.Config.Labels.nope}}|{{.NetworkSettings.Networks.nope.IPAddress}} same",
        "info -f {{.Swarm.LocalNodeState}}|{{.ClientInfo.Context}}|{{.SecurityOptions}}",
        "version -f {{.Server.Experimental}}|{{.Server.APIVersion}}|{{.Server.Os}}",
        "images -q",
        "top same -o pid,cmd",
        "start nosuch nosuch2",
        "tag busybox BAD",
        "load -i /nonexistent",
        "run --rm -it busybox true",
        "run --rm --restart always busybox true",
        "help nosuch",
        "node ps",
        "stack rm nosuch",
        "context export nosuch -",
        "login --password-stdin",
    ];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("swarm-client-");

    public async ValueTask InitializeAsync() =>
        await lab.DockerOkAsync(
            Node,
            [
                .. "run -d --name same --label com.example.tier=front -p 18981:80 -v /data busybox sh -c".Split(' '),
                "echo hello; echo hidden >&2; exec sleep 1000",
            ]
        );

    public async ValueTask DisposeAsync()
    {
        await lab.DockerOkAsync(Node, "rm", "-fv", "same");
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Both_clients_answer_alike()
    {
        var own = Path.Combine(_folder.FullName, "docker");
        File.CreateSymbolicLink(own, LabFixture.Binary);
        (string, string)[] environment =
        [
            ("DOCKER_HOST", lab.Host.Paths(lab.Name, Node).DockerHost),
            ("DOCKER_CONFIG", _folder.FullName),
            ("DOCKER_CLI_HINTS", "false"),
        ];
        var differences = new List<string>();
        foreach (var line in Lines)
        {
            var words = line.Split(' ').Select(word => word.Replace("\\x20", " ", StringComparison.Ordinal)).ToArray();
            var expected = await Shell.RunAsync("docker", words, environment);
            var actual = await Shell.RunAsync(own, words, environment);
            if (actual != expected)
            {
                differences.Add($"docker {line}\n--- docker's client: {expected}\n--- this program: {actual}");
            }
        }

        Assert.True(differences.Count == 0, string.Join("\n\n", differences));
    }
}
