namespace Swarm.EndToEnd.Projects;

/// <summary>Later deployments of a project with data. Each refusal is followed by the remedy that it names.</summary>
public sealed class SecondWeekTests : ProjectLab
{
    [Fact]
    public async Task Edit_of_a_written_directory_needs_a_choice_that_concerns_only_its_mount()
    {
        Write("app/code", "one");
        Write("app.db3", "{}");
        await StartAsync("'./app:/app', './data:/data', './app.db3:/app.db3'");
        await InTaskAsync("echo >/app/cache; echo order >/data/table; echo row >/app.db3");

        Write("app/code", "two");
        var choice = await RefusedAsync("./app has changed here, and tasks have written to it");
        Edit("replicas: 1", "labels: [swarm.volume=disposable]");
        await RefusedAsync("Remove the label. swarm.volume.disposable takes");
        Edit("labels: [swarm.volume=disposable]", "replicas: 1");
        Follow(choice, "files");
        Assert.Contains("stays in volume shop_dir_app", await ConvergeAsync(), StringComparison.Ordinal);
        Assert.Equal("order\nrow\ntwo", await InTaskAsync("cat /data/table /app.db3 /app/code"));
    }

    [Fact]
    public async Task Fresh_checkout_deletes_nothing_even_after_a_removal_and_a_prune()
    {
        Write("uploads/.gitkeep", "");
        Write("uploads/photo", "cat");
        await StartAsync("'./uploads:/uploads'");
        File.Delete($"{Folder}/uploads/photo");
        await RefusedAsync("would delete files of ./uploads, such as photo", "--dry-run");

        await OkAsync("stack", "rm", "--detach=false", "shop");
        await PruneAsync();
        Follow(await RefusedAsync("would delete files of ./uploads"), "data");
        await ConvergeAsync();
        Assert.Equal("cat", await InTaskAsync("cat /uploads/photo"));
    }

    [Theory]
    [InlineData("./data", "../data")]
    [InlineData("/srv/e2e-week/", "/srv/e2e-other")]
    [InlineData("first", "second")]
    [InlineData("first", "./data")]
    public async Task Data_has_one_writer_and_follows_a_new_name_and_a_new_source(string source, string respelled)
    {
        await StartAsync($"'{source}:/data'");
        await InTaskAsync("echo order >/data/table");
        Edit("  db:", "  pg:");
        await RefusedAsync("replace it with `swarm stack deploy --prune shop`");
        await ConvergeAsync("--prune");
        Assert.Equal("order", await InTaskAsync("cat /data/table", "shop_pg"));

        Edit($"'{source}:", $"'{respelled}:");
        await RefusedAsync("`swarm stack deploy --keep-data shop`");
        await ConvergeAsync("--keep-data");
        await OkAsync("stack", "rm", "--detach=false", "shop");
        if (respelled.StartsWith('.'))
        {
            await PruneAsync();
        }

        await ConvergeAsync();
        Assert.Equal("order", await InTaskAsync("cat /data/table", "shop_pg"));

        Edit($"'{respelled}:/data'", "");
        await RefusedAsync("save the files with `swarm cp shop_pg:/data DIRECTORY`. --force deploys anyway");
        await OkAsync("cp", "shop_pg:/data", $"{Folder}/saved");
        Assert.Equal("order\n", await File.ReadAllTextAsync($"{Folder}/saved/table"));
        await ConvergeAsync("--force");
    }

    [Theory]
    [InlineData("db", "data", "run\nstate")]
    [InlineData("renamed", "files", "new\nrun")]
    public async Task First_write_of_a_stopping_task_fails_the_deployment_and_not_the_service(string name, string kind, string files)
    {
        Write("app/run", "trap 'echo saved >/app/state; exit' TERM; httpd -f & wait");
        Compose("  db: {image: busybox, command: sh /app/run, volumes: ['./app:/app'], deploy: {<<: *quick, restart_policy: {delay: 1s}}}");
        await ConvergeAsync();
        Write("app/new", "two");
        Edit("  db:", $"  {name}:");
        var result = await RunAsync(Deploy("--detach=false", "--prune"));
        Assert.True(
            result.ExitCode == 1 && result.Error.Contains("the edits of ./app have not arrived", StringComparison.Ordinal),
            $"{result}"
        );
        await ExpectAsync("saved", "exec", $"shop_{name}", "cat", "/app/state");
        Follow(result.Error, kind);
        await ConvergeAsync();
        Assert.Equal(files, await InTaskAsync("ls /app", $"shop_{name}"));
    }

    [Fact]
    public async Task Deployment_brings_back_the_files_that_a_departed_service_has_replaced()
    {
        const string service = ": {<<: *box, volumes: ['./app:/app'], deploy: *quick}\n";
        Write("app/code", "one");
        Compose($"  db{service}  old{service}");
        await ConvergeAsync();
        Write("app/code", "two");
        Compose($"  db{service}");
        await ConvergeAsync();
        await OkAsync("service", "update", "--force", "shop_old");
        await ConvergeAsync("--prune");
        Assert.Equal("two", await InTaskAsync("cat /app/code"));
    }

    [Theory]
    [InlineData("./data")]
    [InlineData("/srv/e2e-week")]
    public async Task Wider_mount_shows_the_data_of_its_part(string source)
    {
        await StartAsync($"'{source}/a:/d/a'");
        await InTaskAsync("echo order >/d/a/table");
        Edit("/a:/d/a", ":/d");
        await ConvergeAsync();
        Assert.Equal(("order", "Service shop_db is unchanged"), (await InTaskAsync("cat /d/a/table"), await DeployAsync("--dry-run")));
    }

    [Fact]
    public async Task Second_stack_waits_for_the_removal_of_the_first_writer()
    {
        await StartAsync("'common:/data'");
        await InTaskAsync("echo order >/data/table");
        string[] second = [.. Deploy("--detach=false")[..^1], "copy"];
        Assert.Contains("`swarm service rm shop_db`", (await RunAsync(second)).Error, StringComparison.Ordinal);
        await OkAsync("service", "rm", "shop_db");
        await OkAsync(second);
        Assert.Equal("order", await InTaskAsync("cat /data/table", "copy_db"));
    }

    [Fact]
    public async Task Automatic_rollback_that_cannot_restore_the_files_fails()
    {
        Write("app/run", "exec httpd -f");
        Compose(
            """
              db:
                <<: *box
                command: sh /app/run
                volumes: ['./app:/app']
                deploy: {update_config: {monitor: 3s, failure_action: rollback}, restart_policy: {delay: 100ms}}
            """
        );
        await ConvergeAsync();
        await ExpectAsync("stable", "service", "history", "shop_db");
        Write("app/run", "echo >/app/crash.log; exit 1");
        await DeployAsync();
        await ExpectAsync("cannot provide ./app: tasks have written to another version", "service", "ps", "--no-trunc", "shop_db");
        await ExpectAsync("rollback_paused", "service", "inspect", "shop_db");

        Write("app/run", "exec httpd -f # corrected");
        Follow(await RefusedAsync("./app has changed here"), "files");
        await ConvergeAsync();
        Assert.EndsWith("corrected", await InTaskAsync("cat /app/run"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Changed_copy_of_a_replica_is_set_aside_and_reported()
    {
        Write("site/index", "one");
        await StartAsync("'./site:/site'");
        Assert.Contains("add :ro or :files", (await RunAsync("service", "scale", "shop_db=2")).Error, StringComparison.Ordinal);
        Edit("replicas: 1", "replicas: 2");
        await RefusedAsync("cannot share the data in ./site");
        await StartWithOlderCopiesAsync();
        await InTaskAsync("echo cat >/site/photo", "shop_db.1");

        Write("site/index", "two");
        Assert.Contains("They are set aside", await ConvergeAsync(), StringComparison.Ordinal);
        Assert.Matches(@"^\S+/changed/shop_db\.\S+/photo$", await FindOnDisksAsync("photo"));
        await ExpectAsync("project-files/changed/shop_db.*", "doctor");
        Assert.DoesNotContain("unknown files", (await RunAsync("doctor")).Output, StringComparison.Ordinal);

        Edit("./site:/site", "./site:/site:files");
        await ConvergeAsync();
        await InTaskAsync("echo >/site/cache", "shop_db.1");
        await OkAsync("service", "update", "--force", "--replicas", "3", "shop_db");
        Assert.Equal("", await FindOnDisksAsync("cache"));
    }

    [Fact]
    public async Task Anonymous_volumes_are_kept_and_can_get_a_name()
    {
        Write("Dockerfile", "FROM busybox\nVOLUME /db");
        await OkAsync("build", "-qt", "store", Folder);
        Compose(
            """
              db:
                <<: *box
                image: store
                volumes: [/own, {type: volume, target: /fresh, x-swarm: files}]
                deploy: {update_config: {monitor: 1ms, order: start-first}}
            volumes: {named: {}}
            """
        );
        Assert.Matches("/db +anonymous +kept in an anonymous volume +until a task writes", await ConvergeAsync());
        var (node, list) = (await NodeAsync(), "find /db /own /fresh -type f");
        await InTaskAsync("touch /db/a /own/b /fresh/c");
        await OkAsync("service", "update", "--force", "shop_db");
        await OkAsync("service", "scale", "shop_db=3");
        await OkAsync("service", "scale", "shop_db=1");
        await OkAsync("service", "scale", "shop_db=0");
        await PruneAsync();
        Assert.Equal("/db/a\n/own/b", await OkAsync("service", "run", "shop_db", "sh", "-c", list));
        await ConvergeAsync();
        Assert.Equal("/db/a\n/own/b", await InTaskAsync(list));

        Edit("  db:", "  pg:");
        await RefusedAsync("First mount a named volume there under the old name", "--prune");
        Edit("  pg:", "  db:");
        Edit("[/own,", "['named:/db', /own,");
        await RefusedAsync("--keep-data");
        await ConvergeAsync("--keep-data");

        await OkAsync("node", "update", "--availability", "drain", "--wait", node);
        await ConvergeAsync();
        Assert.Equal("/db/a\n/own/b", await InTaskAsync(list));
        Assert.Equal("/db/a\n/own/b", await OkAsync("service", "run", "shop_db", "sh", "-c", list));
    }

    [Fact]
    public async Task Shared_volume_comes_to_the_anonymous_volumes_of_its_new_user()
    {
        Compose("  db: {<<: *box, volumes: [/own], deploy: *quick}\n  backup: {<<: *box, volumes: ['./dumps:/dumps'], deploy: *quick}");
        await ConvergeAsync();
        Assert.NotEqual(await NodeAsync(), await NodeAsync("shop_backup"));
        await InTaskAsync("echo order >/own/table");
        await InTaskAsync("echo dump >/dumps/last", "shop_backup");
        Edit("[/own]", "[/own, './dumps:/dumps']");
        await ConvergeAsync();
        Assert.Equal("order\ndump", await InTaskAsync("cat /own/table /dumps/last"));
    }

    [Fact]
    public async Task New_data_gets_what_tasks_wrote_at_its_path_or_else_the_present_files()
    {
        Write("app/code", "one");
        Write("site/index", "one ");
        await StartAsync("'./app:/app', './site:/site'");
        await InTaskAsync("mkdir /app/storage; echo order >/app/storage/table");
        Edit("'./app:/app', './site:/site'", "'./app:/app:files', './app/storage:/app/storage', './site:/site:ro'");
        await ConvergeAsync();

        Write("site/index", "two ");
        Write("app/seed.db", "row");
        Edit("/site:ro'", "/site:data', './app/seed.db:/seed.db:data'");
        await ConvergeAsync();
        Assert.Equal("order\ntwo row", await InTaskAsync("cat /app/storage/table /site/index /seed.db"));
    }

    [Fact]
    public async Task Written_copy_of_a_single_replica_can_become_data()
    {
        Write("site/index", "one");
        await StartWithOlderCopiesAsync();
        File.Move($"{Folder}/site/index", $"{Folder}/site/other");
        await RefusedAsync("Deploy from a checkout that has them");
        Write("site/index", "one");

        await OkAsync("service", "scale", "shop_db=1");
        await InTaskAsync("echo cat >/site/photo");
        Edit("replicas: 2", "replicas: 1");
        var message = await RefusedAsync("tasks have written to their copies of ./site");
        await OkAsync(message.Split('`')[1].Split(' ')[1..]);
        Follow(message, "data");
        await ConvergeAsync();
        Assert.Equal("cat", await InTaskAsync("cat /site/photo"));
    }

    [Fact]
    public async Task Copy_that_was_set_aside_can_be_taken_and_become_data()
    {
        Write("site/index", "one");
        await StartWithOlderCopiesAsync();
        await InTaskAsync("echo cat >/site/photo", "shop_db.1");
        await OkAsync("service", "update", "--force", "shop_db");
        await ExpectAsync("use one replica and add :data", "doctor");

        var photo = await FindOnDisksAsync("photo");
        File.Copy(photo, $"{Folder}/site/photo");
        await StartAsync("'./site:/site:data'");
        await InTaskAsync("echo dog >>/site/photo");
        await OkAsync("service", "update", "--force", "shop_db");
        Assert.Equal("cat\ndog", await InTaskAsync("cat /site/photo"));
    }

    [Fact]
    public async Task Service_scales_once_its_mounts_are_declared_as_files()
    {
        Write("site/index", "one ");
        Write("app/code", "two");
        await StartAsync("'./site:/site', './app:/app'");
        Assert.Contains("add :ro or :files", (await RunAsync("service", "scale", "shop_db=2")).Error, StringComparison.Ordinal);
        await StartAsync("'./site:/site:ro', './app:/app:files'");
        await OkAsync("service", "scale", "shop_db=2");
        Assert.Equal("one two", await InTaskAsync("cat /site/index /app/code", "shop_db.2"));
    }

    [Fact]
    public async Task Anonymous_volume_follows_a_constraint_and_a_new_name_of_its_service()
    {
        await StartAsync("/own");
        await InTaskAsync("echo order >/own/table");
        Edit("replicas: 1", $"placement: {{constraints: [node.hostname!={await NodeAsync()}]}}");
        await ConvergeAsync();

        Edit("  db:", "  pg:");
        await RefusedAsync("First mount a named volume there under the old name of the service, and deploy with --keep-data", "--prune");
        Edit("  pg:", "  db:");
        Edit("[/own]", "['first:/own']");
        await ConvergeAsync("--keep-data");
        Edit("  db:", "  pg:");
        await ConvergeAsync("--prune");
        Assert.Equal("order", await InTaskAsync("cat /own/table", "shop_pg"));
    }

    [Fact]
    public async Task Path_on_a_node_can_be_saved_before_a_constraint_leaves_it()
    {
        await StartAsync("'/srv/e2e-week:/data'");
        await InTaskAsync("echo order >/data/table");
        Edit("replicas: 1", $"placement: {{constraints: [node.hostname!={await NodeAsync()}]}}");
        await RefusedAsync("save the files with `swarm cp`. --force deploys anyway");
        await OkAsync("cp", "shop_db:/data/table", Folder);
        await ConvergeAsync("--force");
        await OkAsync("cp", $"{Folder}/table", "shop_db:/data");
        Assert.Equal("order", await InTaskAsync("cat /data/table"));
    }

    /// <summary>Leaves two replicas as release 1.4 has deployed them, with a copy of an undeclared source for each.</summary>
    private async Task StartWithOlderCopiesAsync()
    {
        await StartAsync("'./site:/site:files'", replicas: 2);
        string[] labels =
        [
            "--label-add",
            "swarm.stack.kinds=./site:/site:undeclared:",
            "--container-label-add",
            "swarm.stack.mounts=./site",
        ];
        await OkAsync(["service", "update", .. labels, "shop_db"]);
        Edit("./site:/site:files", "./site:/site");
    }

    private Task<string> StartAsync(string volumes, int replicas = 1)
    {
        Compose(
            $$"""
              db: {<<: *box, volumes: [{{volumes}}], deploy: {<<: *quick, replicas: {{replicas}} } }
            volumes: {first: {}, second: {}, common: {name: common} }
            """
        );
        return ConvergeAsync();
    }
}
