namespace Swarm.EndToEnd.Projects;

/// <summary>Releases of an image under one tag, whose migration is a job. The simulator has the rules in detail.</summary>
public sealed class DeploymentTests : ProjectLab
{
    /// <summary>The labs are offline, and the managers have all images.</summary>
    private const string Resolve = "--resolve-image=always";

    private const string Services = """
          db: {<<: *box, environment: {MAJOR: "1"}, deploy: *quick}
          migrate:
            image: app
            command: sh /migrate
            restart: "no"
            stop_signal: SIGKILL
            secrets: [password]
            depends_on: [db]
          web:
            <<: *box
            image: app
            depends_on: {migrate: {condition: service_completed_successfully}}
            deploy: *quick
        secrets:
          password: {file: password}
        """;

    [Fact]
    public async Task Release_waits_for_its_job_and_can_be_undone()
    {
        await BeginAsync();
        await BuildAsync("two", "echo no such column; cat /run/secrets/password; exit 3");
        Assert.Contains("Would update service shop_migrate", await DeployAsync(Resolve, "--dry-run"), StringComparison.Ordinal);
        var failed = await RunAsync(Deploy(Resolve, "--detach=false", "--message", "commit two"));
        Assert.Equal(1, failed.ExitCode);
        Assert.Matches(@"(?s)    no such column\n    \*\*\*\n.*deployment 2 of stack shop has failed: job shop_migrate", failed.Error);
        Assert.DoesNotContain("hunter2", $"{failed}", StringComparison.Ordinal);
        Assert.Matches(
            @"shop_db +unchanged +busybox.*\nshop_migrate +failed +app:latest@\w{12}\nshop_web +not begun +app:latest@\w{12}$",
            failed.Output
        );
        Assert.Equal("one", await VersionAsync());
        Assert.Contains("deployment 2 of stack shop has failed", (await RunAsync("doctor")).Output, StringComparison.Ordinal);

        await BuildAsync("three", "true");
        Edit("MAJOR: \"1\"", "MAJOR: \"2\"");
        await ConvergeAsync(Resolve);
        await BuildAsync("four", "true");
        Assert.Matches(@"shop_migrate +ran .*\nshop_web +updated ", await ConvergeAsync(Resolve));
        Assert.Matches(@"shop_web +unchanged ", await ConvergeAsync(Resolve));

        Assert.Matches(
            @"(?s)Would undo deployment 4 .*shop_web would get revision 2 .*change: image",
            await OkAsync("stack", "rollback", "--dry-run", "shop")
        );
        Assert.Equal("four", await VersionAsync());
        await OkAsync("stack", "rollback", "shop");
        Assert.Equal(("three", "2"), (await VersionAsync(), await InTaskAsync("echo $MAJOR")));
        Assert.Equal(
            "1 completed \n2 failed commit two\n3 completed \n4 completed, undone \n5 completed rollback of 4",
            await OkAsync("stack", "history", "--format", "{{.Number}} {{.Verdict}} {{.Message}}", "shop")
        );
        Assert.Matches(@"shop_web +updated +2 +3 ", await OkAsync("stack", "history", "shop", "4"));
    }

    [Fact]
    public async Task Command_fails_if_a_later_one_takes_over_which_stops_no_job_unasked()
    {
        await BeginAsync();
        await BuildAsync("two", "echo migrating; sleep 600");
        var earlier = RunAsync(Deploy(Resolve, "--detach=false"));
        await ExpectAsync("migrating", "service", "logs", "shop_migrate");

        await BuildAsync("three", "true");
        Assert.Contains("waiting for job shop_migrate of an earlier deployment", await DeployAsync(Resolve), StringComparison.Ordinal);
        Assert.True(
            (await earlier) is { ExitCode: 1, Error: var error } && error.Contains("was superseded", StringComparison.Ordinal),
            $"{await earlier}"
        );
        Assert.Contains("Running", await OkAsync("service", "ps", "shop_migrate"), StringComparison.Ordinal);

        await ConvergeAsync(Resolve, "--stop-jobs");
        Assert.Equal("three", await VersionAsync());
    }

    [Fact]
    public async Task Failed_release_undoes_itself_and_its_image_returns_only_on_request()
    {
        await BeginAsync();
        await BuildAsync("two", "exit 3");
        var failed = await RunAsync(Deploy(Resolve, "--detach=false", "--rollback-on-failure"));
        Assert.Equal(1, failed.ExitCode);
        Assert.Contains("Undoing deployment 2 of stack shop", failed.Error, StringComparison.Ordinal);
        Assert.Contains("has no earlier deployment", (await RunAsync("stack", "rollback", "shop")).Error, StringComparison.Ordinal);
        await RefusedAsync("--allow-rejected", Resolve, "--dry-run");
        await RefusedAsync("--allow-rejected", Resolve);
        var allowed = await DeployAsync(Resolve, "--dry-run", "--allow-rejected");
        Assert.Contains("Would update service shop_web", allowed, StringComparison.Ordinal);

        await BuildAsync("three", "true");
        await ConvergeAsync(Resolve);
        Assert.Contains("not the last one in effect", (await RunAsync("stack", "rollback", "shop", "2")).Error, StringComparison.Ordinal);
        await OkAsync("stack", "rollback", "shop", "4");
        Assert.Equal("one", await VersionAsync());
    }

    [Fact]
    public async Task Automatic_update_runs_the_job_first_and_does_not_repeat_a_failure()
    {
        await BeginAsync();
        await OkAsync("service", "update", "-d", "--label-add", "swarm.update=digest", "shop_web");
        await BuildAsync("two", "exit 1");
        await RunAsync("autoupdate", "check", "shop_web");
        await ExpectAsync("2 automatic failed", "stack", "history", "--format", "{{.Number}} {{.Kind}} {{.Outcome}}", "shop");
        Assert.Contains("deployment 2 has failed", (await RunAsync("autoupdate", "check", "shop_web")).Error, StringComparison.Ordinal);
        Assert.Equal("one", await VersionAsync());

        await BuildAsync("three", "echo migrated to three");
        Assert.EndsWith("update completed", await OkAsync("autoupdate", "check", "shop_web"), StringComparison.Ordinal);
        Assert.Contains("migrated to three", await OkAsync("service", "logs", "shop_migrate"), StringComparison.Ordinal);
        Assert.Equal("three", await VersionAsync());
    }

    [Fact]
    public async Task Dockers_rollback_leaves_an_unchanged_service_alone_and_ours_undoes_its_last_change()
    {
        Compose("""  db: {<<: *box, environment: {MAJOR: "1"}, deploy: *quick}""");
        await ConvergeAsync();
        Edit("MAJOR: \"1\"", "MAJOR: \"2\"");
        await ConvergeAsync();
        await ConvergeAsync();
        const string specs = "{{.PreviousSpec.TaskTemplate.ContainerSpec.Env}} {{.Spec.TaskTemplate.ContainerSpec.Env}}";
        foreach (var client in new[] { "docker", File.CreateSymbolicLink($"{Folder}/docker", LabFixture.Binary).FullName })
        {
            var result = await Shell.RunAsync(
                client,
                ["service", "rollback", "-d", "shop_db"],
                ("DOCKER_HOST", Lab.Paths("m1").DockerHost)
            );
            Assert.True(result.ExitCode == 0, $"{result}");
            Assert.Equal("[MAJOR=2] [MAJOR=2]", await OkAsync("service", "inspect", "-f", specs, "shop_db"));
        }

        await OkAsync("service", "rollback", "shop_db");
        Assert.Equal("[MAJOR=2] [MAJOR=1]", await OkAsync("service", "inspect", "-f", specs, "shop_db"));
    }

    [Fact]
    public async Task Stack_keeps_the_image_that_it_has_built()
    {
        WriteImage("tested", "true");
        Compose("""  web: {<<: *box, image: app, build: image, environment: {A: "1"}, deploy: *quick}""");
        await ConvergeAsync(Resolve, "--build");
        await BuildAsync("staging", "true");
        Edit("A: \"1\"", "A: \"2\"");
        Assert.Contains("which this stack has built", await ConvergeAsync(Resolve), StringComparison.Ordinal);
        Assert.Equal("tested 2", await InTaskAsync("echo $(cat /version) $A", "shop_web"));
        await ConvergeAsync(Resolve, "--build");
        Assert.Equal("staging", await VersionAsync());
    }

    [Fact]
    public async Task Named_service_is_deployed_alone_and_a_full_deployment_follows()
    {
        const string service = "{<<: *box, secrets: [key], deploy: *quick}";
        Compose($"  web: {service}\n  other: {service}\nsecrets: {{key: {{file: ./key}}}}");
        Write("key", "one");
        await ConvergeAsync();
        Write("key", "two");
        Assert.DoesNotContain("shop_other", await OkAsync([.. Deploy("--dry-run"), "web"]), StringComparison.Ordinal);
        await OkAsync([.. Deploy("--detach=false"), "web"]);
        Assert.Equal("two", await InTaskAsync("cat /run/secrets/key", "shop_web"));
        Assert.Equal("one", await InTaskAsync("cat /run/secrets/key", "shop_other"));
        Assert.Contains("whole stack", (await RunAsync([.. Deploy("--prune"), "web"])).Error, StringComparison.Ordinal);

        await ConvergeAsync();
        Assert.Equal("two", await InTaskAsync("cat /run/secrets/key", "shop_other"));
        Write("key", "three");
        Assert.Contains("Would remove secret shop_key", await DeployAsync("--dry-run"), StringComparison.Ordinal);
    }

    private async Task BeginAsync()
    {
        Write("password", "hunter2-is-secret\n");
        Compose(Services);
        await BuildAsync("one", "true");
        await ConvergeAsync(Resolve);
    }

    private Task<string> VersionAsync() => InTaskAsync("cat /version", "shop_web");

    private void WriteImage(string version, string migration)
    {
        Write("image/version", version);
        Write("image/migrate", migration);
        Write("image/Dockerfile", "FROM busybox\nCOPY version migrate /");
    }

    private Task<string> BuildAsync(string version, string migration)
    {
        WriteImage(version, migration);
        return OkAsync("build", "-qt", "app", $"{Folder}/image");
    }
}
