using Swarm.Lab;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.EndToEnd;

/// <summary>`swarm import`, `swarm machine init` and `swarm doctor`, with two small clusters: old (m1) and new (m1, w1).</summary>
public sealed class MovingInTests(MovingInTests.Labs labs) : IClassFixture<MovingInTests.Labs>
{
    [Fact]
    public async Task Stack_is_imported_with_its_secret_and_repeating_changes_nothing()
    {
        await labs.OkAsync(
            """
            old network create -d overlay --subnet 10.77.0.0/24 --label com.docker.stack.namespace=shop shop_back
            new network create -d overlay --subnet 10.77.0.0/16 taken
            printf 's3\0cret\377' >key; old secret create key key; echo site | old config create site -
            old service create -d --name shop_web --label com.docker.stack.namespace=shop --network shop_back --secret key --config site \
                --publish 80 --stop-signal KILL --constraint node.role==manager busybox sleep 1000
            old service create -d --name shop_job --label com.docker.stack.namespace=shop --mode replicated-job busybox true
            old service create -d --name other --replicas 0 busybox true
            """
        );
        const string import = "new import --from $OLD --stack shop";

        Assert.EndsWith(
            "4 to copy, 1 skipped, 0 failed",
            await labs.OkAsync(import + " --read-secrets --dry-run"),
            StringComparison.Ordinal
        );
        Assert.Equal("", await labs.OkAsync("new service ls -q; new config ls -q; new network ls -q -f name=shop"));

        var refused = await labs.RunAsync(import);
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("the network gets another subnet", refused.Output, StringComparison.Ordinal);
        Assert.Contains("service shop_web: not copied: it needs the secret key", refused.Output, StringComparison.Ordinal);

        Assert.EndsWith("2 copied, 3 skipped, 0 failed", await labs.OkAsync(import + " --read-secrets"), StringComparison.Ordinal);
        Assert.EndsWith("0 copied, 5 skipped, 0 failed", await labs.OkAsync(import), StringComparison.Ordinal);
        Assert.Equal("other\nshop_job\nshop_web", await labs.OkAsync("old service ls --format {{.Name}}"));
        Assert.Equal("shop 1", await labs.OkAsync("new stack ls --format '{{.Name}} {{.Services}}'"));
        await labs.UntilAsync("new exec shop_web cat /run/secrets/key | cmp - key && new exec shop_web grep site /site");

        // That network overlaps the nodes' own, which `doctor` would report to the other tests.
        await labs.OkAsync("new service rm shop_web; new network rm taken");
    }

    [Fact]
    public async Task Volumes_keep_owners_and_modes_and_an_interrupted_copy_is_repeated()
    {
        const string list = "run --rm -v data:/d busybox sh -c 'cd /d; stat -c \"%N %u:%g %a\" . *; cat file'";
        await labs.OkAsync(
            """
            old run --rm -v data:/d busybox sh -c 'cd /d; echo rows >file; ln -s file link; chown 70:71 . file; chmod 700 .; chmod 640 file'
            old run -d --name writer --stop-signal KILL -v busy:/d busybox sleep 1000; old commit writer shop:1
            new volume create --label swarm.import=volume data; new volume create --label swarm.import=volume data.incomplete
            new run --rm -v data:/d busybox touch /d/half
            """
        );

        var result = await labs.RunAsync("new import --from $OLD --volumes --images");

        Assert.True(result.ExitCode == 1, result.ToString());
        Assert.Contains("volume busy: not copied: the container writer uses it", result.Output, StringComparison.Ordinal);
        Assert.Equal(await labs.OkAsync("old " + list), await labs.OkAsync("new " + list));
        Assert.Equal(await labs.OkAsync("old images -q shop:1"), await labs.OkAsync("new images -q shop:1"));
        Assert.EndsWith(
            "1 copied, 1 skipped, 0 failed",
            await labs.OkAsync("new import --from $OLD --volumes --live"),
            StringComparison.Ordinal
        );
        Assert.Equal("busy\ndata", await labs.OkAsync("new volume ls -q"));
        Assert.Equal("", await labs.OkAsync("for e in old new; do $e ps -aq -f label=swarm.import; $e images -q swarm-import; done"));
    }

    [Fact]
    public async Task Import_fills_an_empty_volume_and_fails_for_data_that_it_leaves_out()
    {
        const string stack = "--label com.docker.stack.namespace=left";
        await labs.OkAsync(
            $"""
            for name in empty full; do old volume create {stack} $name; new volume create $name; done
            old run --name left {stack} -v empty:/e -v full:/f -v /a -v /unused busybox sh -c 'echo rows | tee /e/f /f/f /a/f; chown 70 /e'
            new run --rm -v full:/f busybox touch /f/other
            """
        );

        var result = await labs.RunAsync("new import --from $OLD --volumes --stack left");
        var filled = await labs.OkAsync("new run --rm -v empty:/e busybox sh -c 'cat /e/f; stat -c %u /e' || true");
        await labs.OkAsync("old rm -v left; old volume rm empty full; new volume rm empty full");

        Assert.Equal((1, "rows\n70"), (result.ExitCode, filled));
        Assert.Matches("(?s)volume full: not copied: .*docker cp left:/a.*1 copied, 0 skipped, 2 failed", result.Output);
    }

    [Fact]
    public async Task Machine_init_joins_a_server_once_and_no_command_line_has_the_token()
    {
        await labs.OkAsync("swarm -H $W1 leave");
        await labs.UntilAsync("new node rm w1");

        var stranger = await labs.RunAsync("swarm machine init m1 w1 old");
        Assert.Contains("old is not in the cluster of m1", stranger.Error, StringComparison.Ordinal);
        Assert.Equal("m1", await labs.OkAsync("new node ls --format {{.Hostname}}"));

        Assert.Contains("w1: joined as a worker", await labs.OkAsync("swarm machine init m1 w1"), StringComparison.Ordinal);
        var again = await labs.OkAsync("swarm machine init w1 m1");
        Assert.Matches("(?s)w1: is in the cluster.*2 nodes checked.*4789/udp.*443/tcp", again);
        Assert.Equal("m1 Ready\nw1 Ready", await labs.OkAsync("new node ls --format '{{.Hostname}} {{.Status}}'"));
        Assert.DoesNotContain("SWMTKN", await labs.OkAsync("cat ssh.log"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Doctor_asks_every_node_and_names_one_that_does_not_answer()
    {
        Assert.Matches(@"w1 +network +ok +connects to m1", (await labs.RunAsync("new doctor --all")).Output);
        await labs.OkAsync($"swarm lab kill --lab {Labs.New} --daemon-only w1");

        var result = await labs.RunAsync("new doctor");

        await labs.OkAsync($"swarm lab restart --lab {Labs.New} w1");
        Assert.Equal(1, result.ExitCode);
        Assert.Matches(@"w1 +daemon +failure +does not answer.*\n +to do: ", result.Output);
        await labs.UntilAsync("new doctor --all | grep 'w1 .*connects to m1' && ! new node ls | grep Down");
    }

    public sealed class Labs : SharedFixture
    {
        public const string Old = "e2e-old",
            New = "e2e-new";

        /// <summary>Runs the remote command here, with stand-ins for systemd and for the node's socket.</summary>
        private const string Ssh = """
            #!/bin/bash
            echo "$*" >>"$FOLDER/ssh.log"
            host=${*: -2:1}
            export NODE=$(printenv "${host^^}")
            address=$(printenv "ADDRESS_$host")
            SSH_CONNECTION="192.0.2.1 1 $address 22" PATH=$FOLDER/remote:$PATH exec sh -c "${*: -1}"
            """;

        private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("swarm-e2e-moving-");
        private readonly LabHost _host = LabHost.Default(TimeProvider.System);
        private (string, string)[] _addresses = [];

        protected override async ValueTask StartAsync()
        {
            await DownAsync();
            await Task.WhenAll(UpAsync(Old, workers: 0), UpAsync(New, workers: 1));
            Script("local/ssh", Ssh);
            Script("remote/systemctl", "#!/bin/sh");
            Script("remote/swarm", "#!/bin/sh\nexec \"$SWARM_BINARY\" -H \"$NODE\" system dial-stdio");
            _addresses = [("ADDRESS_w1", await OkAsync("swarm -H $W1 info --format {{.Swarm.NodeAddr}}"))];
        }

        public override async ValueTask DisposeAsync()
        {
            if (IsUsed)
            {
                await DownAsync();
            }

            _folder.Delete(recursive: true);
        }

        /// <summary>Runs a script in which `old` and `new` are the clients of the two managers.</summary>
        public Task<ShellResult> RunAsync(string script) =>
            Shell.RunAsync(
                "bash",
                [
                    "-ec",
                    """cd $FOLDER; swarm() { "$SWARM_BINARY" "$@"; }; old() { swarm -H $OLD "$@"; }; new() { swarm -H $M1 "$@"; }; """
                        + script,
                ],
                [
                    ("FOLDER", _folder.FullName),
                    ("DOCKER_CONFIG", _folder.FullName),
                    ("PATH", $"{_folder.FullName}/local:{Environment.GetEnvironmentVariable("PATH")}"),
                    ("OLD", _host.Paths(Old, "m1").DockerHost),
                    ("M1", _host.Paths(New, "m1").DockerHost),
                    ("W1", _host.Paths(New, "w1").DockerHost),
                    .. _addresses,
                ]
            );

        public async Task<string> OkAsync(string script)
        {
            var result = await RunAsync(script);
            Assert.True(result.ExitCode == 0, $"{script}: {result}");
            return result.Output;
        }

        public async Task UntilAsync(string script)
        {
            ShellResult? last = null;
            await Waiting.UntilAsync(script, async () => (last = await RunAsync(script)).ExitCode == 0 ? last : null, () => $"{last}", 60);
        }

        private Task<LabApi> UpAsync(string name, int workers) =>
            LabApi.UpAsync(
                _host,
                new LabOptions
                {
                    Name = name,
                    Binary = LabFixture.Binary,
                    Offline = true,
                    Managers = 1,
                    Workers = workers,
                },
                _ => { },
                CancellationToken.None
            );

        private async Task DownAsync()
        {
            foreach (var name in LabApi.Names(_host).Intersect([Old, New]))
            {
                await LabApi.DownAsync(_host, name, CancellationToken.None);
            }
        }

        private void Script(string name, string text)
        {
            var path = Path.Combine(_folder.FullName, name);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, text + "\n");
            File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }
    }
}
