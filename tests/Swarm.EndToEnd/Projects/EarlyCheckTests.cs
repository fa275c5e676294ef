namespace Swarm.EndToEnd.Projects;

/// <summary>A task serves as soon as it is ready, unless it may be initializing its data.</summary>
public sealed class EarlyCheckTests : ProjectLab
{
    /// <summary>Like PostgreSQL's entry point, it answers the check from a temporary server, stops that, and starts the real one.</summary>
    private const string Database = """
        [ -s /image/version ] || { echo 1 >/image/version; touch /up; sleep 2; rm /up; sleep 1; }
        touch /up /real
        exec httpd -f
        """;

    [Fact]
    public async Task Task_serves_before_its_interval_and_its_early_failures_do_not_count()
    {
        Compose(
            """
              web:
                <<: *box
                healthcheck: {test: 'echo >>/checks; [ $$(wc -l </checks) -ge 4 ]', interval: 1h, retries: 1}
                deploy: *quick
            """
        );
        await ConvergeAsync();

        Assert.Single((await OkAsync("service", "ps", "-q", "shop_web")).Split('\n'));
        Assert.Equal("4", await InTaskAsync("wc -l </checks", "shop_web"));
    }

    [Theory]
    [InlineData("volumes: ['data:/image']")]
    [InlineData("labels: {mounts: none}")]
    [InlineData("tmpfs: [/image]")]
    public async Task Temporary_server_of_a_database_with_empty_data_is_not_checked(string mounts)
    {
        await BuildStoreAsync();
        Write("entry", Database);
        Compose(
            $$"""
              db:
                <<: *box
                image: store
                command: sh /entry
                configs: [entry]
                {{mounts}}
                healthcheck: {test: 'test -e /up && ls /real >>/seen 2>&1; test -e /up', interval: 6s}
                deploy: *quick
            volumes: {data: {} }
            configs: {entry: {file: ./entry} }
            """
        );
        await ConvergeAsync();

        Assert.Equal("/real", await InTaskAsync("sort -u /seen"));
    }

    [Fact]
    public async Task Database_that_finds_its_data_is_checked_early()
    {
        await OkAsync("run", "--rm", "-v", "data:/data", "busybox", "sh", "-c", "echo 1 >/data/version");
        string[] check = ["--health-cmd", "true", "--health-interval", "1h", "--update-monitor", "1ms"];
        string[] place = ["--constraint", "node.hostname==m1", "--mount", "source=data,target=/data"];
        await OkAsync(["service", "create", "--detach", "--name", "db", .. check, .. place, "busybox", "httpd", "-f"]);

        await RunsOnAsync("m1", "db");
    }
}
