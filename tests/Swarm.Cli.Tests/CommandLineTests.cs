using Microsoft.AspNetCore.Http;

namespace Swarm.Cli.Tests;

public sealed class CommandLineTests : CommandTest
{
    [Theory]
    [InlineData("service create --no-such-flag busybox", 125)]
    [InlineData("service create --replicas many busybox", 125)]
    [InlineData("service create --limit-memory lots busybox", 125)]
    [InlineData("service create --restart-delay soon busybox", 125)]
    [InlineData("service create --mount type=bind,source=/a busybox", 125)]
    [InlineData("service create", 1)]
    [InlineData("service create --mode sideways busybox", 1)]
    [InlineData("service scale web", 1)]
    [InlineData("service scale web=-1", 1)]
    [InlineData("join-token king", 1)]
    [InlineData("-H nonsense node ls", 1)]
    public async Task Invalid_command_line_fails_without_output(string line, int status)
    {
        Assert.Equal(status, await RunAsync(line.Split(' ')));
        Assert.NotEqual("", Error);
        Assert.Equal("", Output);
    }

    [Theory]
    [InlineData("foo", "swarm: unknown command: swarm foo\n\nRun 'swarm --help' for more information", 1)]
    [InlineData("imges", "swarm: unknown command: swarm imges (did you mean images?)\n\nRun 'swarm --help' for more information", 1)]
    [InlineData(
        "node foo bar",
        "swarm: unknown command: swarm node foo\n\nUsage:  swarm node\n\nRun 'swarm node --help' for more information",
        1
    )]
    [InlineData("node --foo", "unknown flag: --foo\n\nUsage:  swarm node COMMAND\n\nRun 'swarm node --help' for more information", 125)]
    [InlineData(
        "rm",
        "swarm: 'swarm rm' requires at least 1 argument\n\nUsage:  swarm rm [OPTIONS] CONTAINER [CONTAINER...]\n\n"
            + "See 'swarm rm --help' for more information",
        1
    )]
    public async Task Errors_name_the_command_and_its_help(string line, string message, int status)
    {
        Assert.Equal(status, await RunAsync(line.Split(' ')));
        Assert.Equal(message, Error.TrimEnd());
    }

    [Fact]
    public async Task Update_of_a_container_names_the_right_command()
    {
        Assert.Equal(125, await RunAsync(["update", "--memory", "100m", "web"]));
        Assert.Contains("'swarm container update'", Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Every_command_has_help()
    {
        var tree = new CommandTree("docker");
        foreach (var (group, command) in tree.Groups.SelectMany(group => group.Commands.Select(command => (group, command))))
        {
            ClearOutput();
            Assert.Equal(
                0,
                await new CommandLine("docker", []).RunAsync([group.Name, command.Name, "--help"], Streams(), TimeProvider.System, default)
            );
            Assert.StartsWith($"Usage:  docker {group.Name} {command.Name}", Output, StringComparison.Ordinal);
        }

        Assert.All(tree.Shortcuts, shortcut => Assert.NotNull(tree.Group(shortcut.Group)?.Find(shortcut.Command)));
    }

    [Fact]
    public async Task Help_begins_with_the_main_uses()
    {
        var lab = new OwnCommand("lab", "", (_, _) => Task.FromResult(1)) { IsOfLab = true };
        await new CommandLine("swarm", [lab]).RunAsync(["--help"], Streams(), TimeProvider.System, default);

        var sections = Output.Split("\n\n");
        Assert.Equal(["Main", "service", "stack", "lab"], sections[2].Split('\n').Select(line => line.Trim().Split(' ')[0]));
        Assert.Contains("\n  init ", sections.Single(section => section.StartsWith("Swarm Commands:", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Swarm_update_changes_the_cluster_and_docker_update_a_container()
    {
        await RunAsync(["update", "--help"]);
        Assert.Contains("--task-history-limit", Output, StringComparison.Ordinal);
        ClearOutput();
        await new CommandLine("docker", []).RunAsync(["update", "--help"], Streams(), TimeProvider.System, default);
        Assert.Contains("--memory-swap", Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Each_command_and_alias_has_a_manual_page()
    {
        var folder = Directory.CreateTempSubdirectory("swarm-man-");
        try
        {
            Assert.Equal(
                0,
                await new CommandLine("docker", []).RunAsync(["man", folder.FullName], Streams(), TimeProvider.System, default)
            );
            var list = await File.ReadAllTextAsync(Path.Combine(folder.FullName, "docker-container-ls.1"));
            Assert.Contains(".B \\-a, \\-\\-all\nShow all containers", list, StringComparison.Ordinal);
            var alias = await File.ReadAllTextAsync(Path.Combine(folder.FullName, "docker-ps.1"));
            Assert.Equal(".so man1/docker-container-ls.1\n", alias);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task Node_list_marks_the_connected_node()
    {
        await using var engine = await EngineOfAsync(
            "n2",
            """[{"ID":"n1","Description":{"Hostname":"a"}},{"ID":"n2","Description":{"Hostname":"b"}}]"""
        );
        Assert.Equal(0, await RunAsync(["-H", engine.Client.Endpoint.Text, "node", "ls"]));
        Assert.Contains("n2 *", Output, StringComparison.Ordinal);
        Assert.DoesNotContain("n1 *", Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Promotion_is_retried_after_a_version_conflict()
    {
        var version = 0;
        await using var engine = await FakeEngine.StartAsync(context =>
        {
            if (context.Request.Method == "GET")
            {
                version++;
                return context.Response.WriteAsync($$"""{"ID":"n1","Spec":{"Role":"worker"},"Version":{"Index":{{version}} } }""");
            }

            context.Response.StatusCode = version < 3 ? 409 : 200;
            return context.Response.WriteAsync(version < 3 ? """{"message":"update out of sequence"}""" : "");
        });
        Assert.Equal(0, await RunAsync(["-H", engine.Client.Endpoint.Text, "node", "promote", "n1"]));
        Assert.Equal("Node n1 promoted to a manager in the swarm.", Output.Trim());
        Assert.Equal("/v1.51/nodes/n1/update?version=3", engine.Requests[^1].PathAndQuery);
    }

    [Fact]
    public async Task Errors_of_the_engine_have_dockers_prefix()
    {
        await using var engine = await FakeEngine.AnsweringAsync(503, """{"message":"This node is not a swarm manager."}""");
        Assert.Equal(1, await RunAsync(["-H", engine.Client.Endpoint.Text, "node", "ls"]));
        Assert.Equal("Error response from daemon: This node is not a swarm manager.", Error.TrimEnd());
    }

    [Theory]
    [InlineData("--context prod peer ls", "unix:///run/prod.sock")]
    [InlineData("--host tcp://10.0.0.1:2375 peer ls", "tcp://10.0.0.1:2375")]
    public async Task Own_commands_use_the_engine_of_the_global_options(string line, string expected)
    {
        var folder = Directory.CreateTempSubdirectory("swarm-contexts-");
        try
        {
            string[] words = ["--config", folder.FullName];
            Assert.Equal(0, await RunAsync([.. words, "context", "create", "prod", "--docker", "host=unix:///run/prod.sock"]));
            IReadOnlyList<string> received = [];
            var endpoint = "";
            var peer = new OwnCommand("peer", "", (rest, connect) =>
            {
                using var engine = connect(null);
                (received, endpoint) = (rest, engine.Endpoint.Text);
                return Task.FromResult(0);
            });
            var commandLine = new CommandLine("swarm", [peer]);
            Assert.Equal(0, await commandLine.RunAsync([.. words, .. line.Split(' ')], Streams(), TimeProvider.System, default));
            Assert.Equal(["peer", "ls"], received);
            Assert.Equal(expected, endpoint);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task Node_list_has_dockers_columns()
    {
        await using var engine = await EngineOfAsync(
            "none",
            """
            [{"ID":"n2","Description":{"Hostname":"w1","Engine":{"EngineVersion":"28"}},"Spec":{"Availability":"drain"},"Status":{"State":"down"}},
             {"ID":"n1","Description":{"Hostname":"m1"},"Spec":{"Availability":"active"},"Status":{"State":"ready"},"ManagerStatus":{"Leader":true,"Reachability":"reachable"}}]
            """
        );
        Assert.Equal(0, await RunAsync(["-H", engine.Client.Endpoint.Text, "node", "ls"]));
        Assert.Equal(
            "ID        HOSTNAME   STATUS    AVAILABILITY   MANAGER STATUS   ENGINE VERSION\n"
                + "n1        m1         Ready     Active         Leader           \n"
                + "n2        w1         Down      Drain                           28\n",
            Output
        );
    }

    /// <summary>Starts an engine that returns these nodes and is the one with the given ID.</summary>
    private static Task<FakeEngine> EngineOfAsync(string nodeId, string nodes) =>
        FakeEngine.StartAsync(context =>
        {
            context.Response.ContentType = "application/json";
            return context.Response.WriteAsync(
                context.Request.Path.Value!.EndsWith("/info", StringComparison.Ordinal)
                    ? "{\"Swarm\":{\"NodeID\":\"" + nodeId + "\"}}"
                    : nodes
            );
        });

    [Theory]
    [InlineData("im", "image\tManage images\nimages\tList images\nimport\tCreate an image from a tar archive of a file system\n:4\n")]
    [InlineData("network cr", "create\tCreate a network\n:4\n")]
    [InlineData("kill --s", "--signal\tSignal to send instead of SIGKILL\n:4\n")]
    [InlineData("cp ./x", ":0\n")]
    public async Task Commands_and_flags_are_completed(string line, string expected)
    {
        Assert.Equal(0, await RunAsync(["-H", "unix:///nonexistent", "__complete", .. line.Split(' ')]));
        Assert.Equal(expected, Output);
    }

    [Fact]
    public async Task Names_of_objects_are_completed()
    {
        await using var engine = await FakeEngine.AnsweringAsync(200, """[{"Names":["/web"]},{"Names":["/worker"]},{"Names":["/db"]}]""");
        await RunAsync(["-H", engine.Client.Endpoint.Text, "__complete", "stop", "w"]);
        Assert.Equal("web\nworker\n:4\n", Output);
    }

    [Fact]
    public async Task Template_prints_the_bytes_of_a_config_unchanged()
    {
        var data = new byte[20_000];
        new Random(1).NextBytes(data);
        await using var engine = await FakeEngine.AnsweringAsync(200, $$$"""{"Spec":{"Data":"{{{Convert.ToBase64String(data)}}}"}}""");
        await RunAsync(["-H", engine.Client.Endpoint.Text, "config", "inspect", "-f", """{{printf "%s" .Spec.Data}}""", "c"]);
        Assert.Equal([.. data, (byte)'\n'], OutputBytes);
    }
}
