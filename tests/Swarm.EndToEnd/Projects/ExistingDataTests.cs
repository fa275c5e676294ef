namespace Swarm.EndToEnd.Projects;

/// <summary>Data comes into the cluster exactly, and leaves it on purpose.</summary>
public sealed class ExistingDataTests : ProjectLab
{
    private const string Listing = "find . -exec stat -c '%N %F %a %u %g %Y %h' {} + | sort; md5sum large sparse wiki/.git/HEAD";

    [Fact]
    public async Task Large_directory_arrives_exactly_on_the_node_of_its_task()
    {
        Write("data/wiki/.git/HEAD", "ref");
        await InFolderAsync(
            "head -c 101MB /dev/urandom >large; truncate -s 1G sparse; echo end >>sparse; ln large hard; ln -s large soft; mkfifo pipe; "
                + "chown -hR 999:998 .; chmod 700 .; chmod 4750 large; find . -exec touch -hd 2020-02-02 {} +"
        );
        Compose("  db: {<<: *box, volumes: ['./data:/data'], deploy: {<<: *quick, placement: {constraints: [node.hostname==w1]}}}");
        Follow(await RefusedAsync("it is larger than 100MB. If it is data, write ./data:/data:data"), "data");
        Assert.Matches("declared, own volume, new data\n(.*\n)*Would send ./data \\(101", await DeployAsync("--dry-run"));
        Assert.Contains("to volume shop_dir_data", await ConvergeAsync(), StringComparison.Ordinal);

        var copy = await OkAsync("volume", "ls", "--cluster", "--format", "{{.Node}} {{.State}} {{.Mountpoint}}");
        Assert.Matches(@"^w1 current \S+$", copy);
        Assert.Equal(await InFolderAsync(Listing), await InFolderAsync($"cd {copy.Split(' ')[2]}; {Listing}"));
        Assert.Equal("small", await InTaskAsync("[ $(stat -c %b /data/sparse) -lt 100 ] && echo small"));
        Assert.Equal(("", "Service shop_db is unchanged"), (await OkAsync("secret", "ls", "-q"), await DeployAsync("--dry-run")));
    }

    [Fact]
    public async Task Directory_that_changes_leaves_no_volume_and_no_service()
    {
        Write("data/table", "row");
        Write("a/first", "sent before the other");
        Compose("  db: {<<: *box, volumes: ['./a:/a:data', './data:/data:data'], deploy: *quick}");
        await InFolderAsync("head -c 50MB /dev/zero >a-large");
        using (var writing = new CancellationTokenSource())
        {
            var writer = Task.Run(async () =>
            {
                while (!writing.IsCancellationRequested)
                {
                    await File.AppendAllTextAsync($"{Folder}/data/table", "1");
                }
            });
            await FailsAsync("it has changed while it was sent");
            await writing.CancelAsync();
            await writer;
        }

        await ConvergeAsync();
        Assert.StartsWith("row1", await InTaskAsync("cat /data/table"), StringComparison.Ordinal);

        async Task FailsAsync(string reason)
        {
            var result = await RunAsync(Deploy());
            Assert.True(result.ExitCode == 1 && result.Error.Contains(reason, StringComparison.Ordinal), $"{result}");
            Assert.Equal(("", ""), (await OkAsync("service", "ls", "-q"), await OkAsync("volume", "ls", "--cluster", "-q")));
        }
    }

    [Theory]
    [InlineData(".")]
    [InlineData("inner")]
    [InlineData("inner/table")]
    public async Task Data_that_the_user_cannot_read_needs_root_only_once(string closed)
    {
        Write("data/inner/table", "row");
        await InFolderAsync($"chown 999 {closed}; chmod 700 {closed}");
        Compose("  db: {<<: *box, volumes: ['./data:/data:data'], deploy: *quick}");
        var refused = await DeployAsUserAsync();
        Assert.Matches("cannot send ./data: .*denied. Deploy it once as a user who can read all of it", refused.Error);
        Assert.Equal((1, ""), (refused.ExitCode, await OkAsync("service", "ls", "-q")));

        await ConvergeAsync();
        var later = await DeployAsUserAsync();
        Assert.True(later is { ExitCode: 0, Error: "" }, $"{later}");
        Assert.Equal("row", await InTaskAsync("cat /data/inner/table"));

        Task<ShellResult> DeployAsUserAsync() =>
            Shell.RunAsync(
                "setpriv",
                ["--bounding-set=-dac_override,-dac_read_search", LabFixture.Binary, .. Deploy("--detach=false")],
                ("DOCKER_HOST", Lab.Paths("m1").DockerHost)
            );
    }

    [Fact]
    public async Task Deployment_after_a_rehearsal_says_how_to_replace_its_data()
    {
        Write("data/table", "rehearsal");
        Compose("  db: {<<: *box, volumes: ['./data:/data:data'], deploy: *quick}");
        await ConvergeOnWorkerAsync();
        await OkAsync("stack", "rm", "shop");
        Write("data/table", "final");
        var output = await ConvergeAsync();
        Assert.Contains("Continuing with the earlier volume shop_dir_data on node w1", output, StringComparison.Ordinal);

        await OkAsync(output.Split('`')[1].Split(' ')[1..]);
        await OkAsync(output.Split('`')[3].Split(' ')[1..]);
        await ConvergeAsync();
        Assert.Equal("final", await InTaskAsync("cat /data/table"));
    }

    [Fact]
    public async Task Empty_directory_keeps_its_first_owner()
    {
        Write("data/.none", "");
        await InFolderAsync("rm .none; chown 913 .");
        Compose("  db: {<<: *box, user: '913', command: sleep 1d, volumes: ['./data:/spool'], deploy: *quick}");
        await ConvergeAsync();
        await InFolderAsync("chown 0 .");
        await ConvergeAsync();
        Assert.Equal("mail", await InTaskAsync("echo mail | tee /spool/new"));
    }

    [Fact]
    public async Task Data_replaces_empty_files_once_and_does_not_return_after_a_task_has_deleted_it()
    {
        Write("data/inner/.gitkeep", "");
        Write("log/.gitkeep", "");
        Compose(
            """
              db:
                <<: *box
                command: sh -c '[ ! -e /data/letter ] || cat /log/first >/log/seen; exec httpd -f'
                volumes: ['./data:/data:data', './log:/log:data']
                deploy: *quick
            """
        );
        await ConvergeAsync();
        Assert.Equal("Service shop_db is unchanged", await DeployAsync("--dry-run"));

        Write("data/letter", "text");
        Write("log/first", "line");
        await ConvergeAsync();
        await ExpectAsync("linetext", "exec", "shop_db", "cat", "/log/seen", "/data/letter");
        await InTaskAsync("rm -r /data/*");
        Assert.Equal("Service shop_db is unchanged", await DeployAsync("--dry-run"));
        await ExpectNoAsync("shop_dir_data", "doctor");
    }

    [Fact]
    public async Task Task_starts_on_the_only_node_with_files_at_its_path_also_after_that_has_joined_again()
    {
        string[] worker = ["-H", Lab.Paths("w1").DockerHost];
        await OkAsync([.. worker, "run", "--rm", "-v", "/srv/e2e-db:/db", "busybox", "sh", "-c", "echo row >/db/table"]);
        Compose(
            """
              busy: {<<: *box, deploy: {<<: *quick, replicas: 3, placement: {constraints: [node.hostname==w1]}}}
              db: {<<: *box, volumes: ['/srv/e2e-db:/db'], depends_on: [busy], deploy: *quick}
            """
        );
        Assert.Contains("no other has files in /srv/e2e-db", await ConvergeAsync(), StringComparison.Ordinal);
        Assert.Equal("row", await InTaskAsync("cat /db/table"));

        var token = await OkAsync("swarm", "join-token", "-q", "worker");
        await OkAsync([.. worker, "swarm", "leave"]);
        await OkAsync([.. worker, "swarm", "join", "--token", token, $"{Lab.Address("m1")}:2377"]);
        await ExpectAsync("row", "exec", "shop_db", "cat", "/db/table");
    }

    [Fact]
    public async Task Volume_is_removed_from_the_manager_unless_it_is_needed_or_out_of_reach()
    {
        Compose("  db: {<<: *box, volumes: ['db:/db'], deploy: *quick}\nvolumes: {db: {}}");
        await ConvergeAsync();
        await InTaskAsync("echo row >/db/table");
        await OkAsync("volume", "move", "shop_db", "m1");
        await OkAsync("volume", "move", "shop_db", "w1");
        await RunsOnAsync("w1");
        await StaysAsync("volume is in use by task shop_db.1", "--force");
        await OkAsync("service", "scale", "shop_db=0");
        await StaysAsync("the volume has data of service shop_db");

        await OkAsync("stack", "rm", "--detach=false", "shop");
        await Lab.KillAsync(["w1"], daemonOnly: false, default);
        await StaysAsync("node w1 has a copy, but does not answer", "--force");
        Assert.Equal(1, (await RunAsync("stack", "rm", "--volumes", "shop")).ExitCode);

        await Lab.RestartAsync(["w1"], default);
        await ExpectAsync("current", "volume", "ls", "--cluster");
        await OkAsync("-H", Lab.Paths("w1").DockerHost, "create", "--name", "plain", "-v", "shop_db:/db", "busybox", "true");
        await StaysAsync("node w1: remove shop_db: volume is in use");
        await OkAsync("-H", Lab.Paths("w1").DockerHost, "rm", "plain");
        Assert.Equal("shop_db", await OkAsync("volume", "rm", "shop_db"));
        Assert.Equal(("", ""), (await FindOnDisksAsync("table"), await OkAsync("volume", "ls", "--cluster", "-q")));
        Assert.Contains("no such volume", (await RunAsync("volume", "rm", "shop_db@w1")).Error, StringComparison.Ordinal);
        await ConvergeAsync();
        Assert.Equal("", await InTaskAsync("ls /db"));

        async Task StaysAsync(string reason, params string[] flags)
        {
            var result = await RunAsync(["volume", "rm", .. flags, "shop_db"]);
            Assert.True(result.ExitCode == 1 && result.Error.Contains(reason, StringComparison.Ordinal), $"{result}");
        }
    }

    [Fact]
    public async Task Removal_of_a_stack_with_its_volumes_spares_what_compose_spares()
    {
        await BuildStoreAsync();
        await OkAsync("volume", "create", "--label", "com.docker.stack.namespace=shop", "outside");
        Compose(
            """
              db: {<<: *box, image: store, volumes: ['named:/named', 'outside:/outside', './data:/data'], deploy: *quick}
              each: {<<: *box, command: sh -c 'touch /cache/row; httpd -f', volumes: ['cache:/cache'], deploy: {<<: *quick, mode: global}}
            volumes: {named: {}, cache: {}, outside: {external: true}}
            """
        );
        await ConvergeAsync();
        await InTaskAsync("touch /image/row /named/row /outside/row /data/row");
        await OkAsync("service", "rm", "shop_db");
        Assert.Contains("Keeping volume shop_dir_data", await OkAsync("stack", "rm", "--volumes", "shop"), StringComparison.Ordinal);
        Assert.Equal("outside\nshop_dir_data", await OkAsync("volume", "ls", "--cluster", "-q"));
        Assert.Equal(2, (await FindOnDisksAsync("row")).Split('\n').Length);
    }

    private async Task<string> InFolderAsync(string script)
    {
        var result = await Shell.RunAsync("sh", ["-ec", $"cd {Folder}/data; {script}"]);
        Assert.True(result.ExitCode == 0, $"{result}");
        return result.Output;
    }
}
