namespace Swarm.EndToEnd.Inventory;

/// <summary>Which image runs when several clients build one tag. ClusterTagTests has the rules in detail.</summary>
public sealed class ImageIdentityTests
{
    private const string Functions = """
        build() { printf 'FROM busybox\nLABEL v=%s\nENV V=%s' $2 $2 | on $1 build -q -t app -; }
        image() { swarm service inspect $1 --format '{{.Spec.TaskTemplate.ContainerSpec.Image}}'; }

        """;

    [Fact]
    public async Task Deployment_runs_its_build_although_another_takes_the_tag_and_prunes()
    {
        await using var lab = new ScriptedLab();
        await lab.UpAsync(managers: 1, workers: 0);
        await lab.RunAsync(
            Functions
                + """
                mkdir web worker; mkfifo token
                step='RUN --mount=type=secret,id=token grep -q hunter2 /run/secrets/token'
                printf 'FROM busybox\nENV V=prod\n%s\n%s' "$step" "$step" >web/Dockerfile
                printf 'FROM busybox\n%s\nRUN touch /waits; until [ -e /go ]; do sleep 0.1; done' "$step" >worker/Dockerfile
                cat >compose.yaml <<END
                x-box: &box {command: sleep 9000, stop_signal: SIGKILL, deploy: {update_config: {monitor: 1ms}}}
                services:
                  web: {<<: *box, image: app, build: {context: web, secrets: [token]}}
                  worker: {<<: *box, image: worker, build: {context: worker, secrets: [token]}}
                secrets:
                  token: {file: token}
                END
                """
        );
        const string deploy = "echo hunter2 >token & swarm stack deploy --build --detach=false -c compose.yaml prod";
        var deployment = lab.RunAsync(deploy);
        await lab.ExpectAsync("swarm exec $(swarm ps -q) ls /waits", "/waits");
        await lab.RunAsync(Functions + "build m1 staging; swarm image prune -af; swarm system prune --cluster -f");
        await lab.TryAsync("swarm exec $(swarm ps -q) touch /go");
        await deployment;
        Assert.Equal("prod", await lab.RunAsync("swarm exec prod_web sh -c 'echo $V'"));
        Assert.Matches("prod_web +unchanged", await lab.RunAsync("echo hunter2 >token & swarm stack deploy --detach=false prod"));
    }

    [Fact]
    public async Task Tag_means_the_last_tagging_on_each_manager()
    {
        await using var lab = new ScriptedLab();
        await lab.UpAsync(managers: 3, workers: 0);
        const string create = "service create --detach --replicas 0 --name";
        await lab.RunAsync(Functions + $"build m1 one; swarm {create} one app; build m2 two; on m2 {create} two app");
        var (one, two) = (await lab.RunAsync(Functions + "image one"), await lab.RunAsync(Functions + "image two"));
        Assert.NotEqual(one, two);
        Assert.EndsWith(two, await lab.RunAsync(Functions + $"swarm {create} asked app; image asked"), StringComparison.Ordinal);

        const string update = "service update --detach --image app asked";
        Assert.EndsWith(one, await lab.RunAsync(Functions + $"swarm tag app app; on m2 {update}; image asked"), StringComparison.Ordinal);

        await lab.RunAsync(Functions + "build m3 three; lab kill m3");
        await lab.ExpectAsync($"swarm {update}", "app:latest was last set on m3");
        Assert.Equal(one, await lab.RunAsync(Functions + "image asked"));
    }
}
