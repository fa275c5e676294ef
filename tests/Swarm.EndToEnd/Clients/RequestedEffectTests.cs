using static Swarm.EndToEnd.Clients.RegistryDaemon;

namespace Swarm.EndToEnd.Clients;

/// <summary>Commands of our client that report success have had their effect on real containers.</summary>
public sealed class RequestedEffectTests(RegistryDaemon node) : IClassFixture<RegistryDaemon>
{
    private const string Create = "ours service create --quiet --update-monitor 1ms --stop-signal KILL";

    [Fact]
    public async Task Update_deploys_a_tag_that_has_moved_in_its_registry()
    {
        // The tag moves from elsewhere, so the node's own copy stays the old one.
        var output = await node.RunOkAsync(
            $$"""
            for version in one two; do ours import -c "ENV V=$version" image.tar {{Address}}/app:$version; done >/dev/null
            for version in one two; do ours push -q {{Address}}/app:$version; done >/dev/null
            {{Create}} --name moved {{Address}}/app:one sleep 1000 >/dev/null
            ours exec moved sh -c 'echo $V'
            skopeo copy -q --src-tls-verify=false --dest-tls-verify=false docker://{{Address}}/app:two docker://{{Address}}/app:one
            ours service update --quiet --image {{Address}}/app:one moved >/dev/null
            ours exec moved sh -c 'echo $V'
            """
        );
        Assert.Equal("one\ntwo", output);
    }

    [Fact]
    public async Task Update_removes_first_and_adds_then()
    {
        var output = await node.RunOkAsync(
            $$$"""
            printf x | ours secret create key - >/dev/null
            ours network create -d overlay db >/dev/null
            {{{Create}}} --name changed --network db -p 8080:80 -e A=1 --secret key --cap-add NET_ADMIN --host db:10.0.0.5 \
                box sleep 1000 >/dev/null
            ours service update --quiet --network-rm db --cap-drop NET_ADMIN --host-rm db --publish-rm 80 --publish-add 8081:80 \
                --env-rm A --env-add A=2 --secret-rm key --secret-add source=key,target=other --group 77 changed >/dev/null
            ours service ls -f name=changed --format '{{.Ports}}'
            ours service inspect -f '{{json .Spec.TaskTemplate.Networks}}' changed
            ours exec changed busybox sh -c 'echo $A /run/secrets/*; busybox grep -c 10.0.0.5 /etc/hosts; busybox id -G
                busybox grep CapEff /proc/1/status'
            """
        );
        Assert.Matches(@"^\*:8081->80/tcp\nnull\n2 /run/secrets/other\n0\n0 .*77\nCapEff:\t0*a80425fb$", output);
    }

    [Fact]
    public async Task Image_of_a_manager_needs_no_registry_and_keeps_the_platforms_of_the_spec()
    {
        var result = await node.RunAsync(
            $$$"""
            {{{Create}}} --name local box sleep 1000 >/dev/null
            ours service inspect -f '{{json .Spec.TaskTemplate.Placement}} {{.Spec.TaskTemplate.ContainerSpec.Image}}' local
            """
        );
        Assert.Equal((0, ""), (result.ExitCode, result.Error));
        Assert.StartsWith("{} box:latest@sha256:", result.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Task_waits_if_its_platforms_exclude_that_of_the_image()
    {
        await node.RunOkAsync(
            """
            curl -sSf --unix-socket "${DOCKER_HOST#unix://}" -H 'Content-Type: application/json' http://engine/services/create -d \
                '{"Name":"foreign","TaskTemplate":{"ContainerSpec":{"Image":"box"},"Placement":{"Platforms":[{"Architecture":"s390x"}]}}}'
            """
        );
        await node.Daemon.UntilAsync("the task says why it waits", async () =>
        {
            var error = await node.RunOkAsync("ours service ps --no-trunc --format '{{.Error}}' foreign");
            return error.Contains("unsupported platform", StringComparison.Ordinal) ? error : null;
        });
        var platforms = await node.RunOkAsync("ours service inspect -f '{{.Spec.TaskTemplate.Placement.Platforms}}' foreign");
        Assert.Contains("s390x", platforms, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stack_of_dockers_client_keeps_its_tasks_when_ours_deploys_it()
    {
        var output = await node.RunOkAsync(
            """
            echo x >one; cat >same.yaml <<END
            version: "3.13"
            services:
              web:
                image: box
                command: sleep 1000
                stop_signal: KILL
                cap_add: [SYS_TIME, NET_ADMIN]
                networks: [second, first]
                ulimits: {nproc: 500, nofile: 100}
                volumes: ["/etc:/e:ro", "data:/d"]
                configs: [b, a]
                deploy: {update_config: {monitor: 1ms} }
            networks: {first: {}, second: {} }
            volumes: {data: {} }
            configs: {b: {file: one}, a: {file: one} }
            END
            docker stack deploy -q --detach=false --resolve-image never -c same.yaml same >/dev/null
            ours stack ps -q same
            ours stack deploy -q --detach=false -c same.yaml same >/dev/null
            ours stack ps -q same
            """
        );
        var tasks = output.Split('\n');
        Assert.Equal([tasks[0], tasks[0]], tasks);
    }

    [Theory]
    [InlineData("ours import -c 'ENV P=img' image.tar env >/dev/null; ours run --rm -e P env sh -c 'echo ${P-unset}'", "unset")]
    [InlineData("ours save --platform $(ours version -f '{{.Server.Os}}/{{.Server.Arch}}') box | ours load -q", "Loaded image: box:latest")]
    [InlineData("ours save -o saved box; stat -c %a saved", "600")]
    [InlineData("ours rm -f nothing 2>/dev/null; ours rmi -f nothing 2>/dev/null; echo $?", "0")]
    [InlineData("DOCKER_DEFAULT_PLATFORM=linux/s390x ours create --pull never box sh 2>/dev/null || echo $?", "1")]
    [InlineData("DOCKER_CONTENT_TRUST=1 ours pull box 2>&1 | cut -d: -f1", "content trust is not supported")]
    [InlineData("ours service create -d -p 127.0.0.1:8080:80 box 2>/dev/null || echo $?", "125")]
    [InlineData("ours node update --label-rm missing self 2>&1 || true", "key missing doesn't exist in node's labels")]
    [InlineData("ours service create --mode replicated-job box echo | tail -n 1", "job complete")]
    public async Task Script_prints(string script, string expected) => Assert.Equal(expected, await node.RunOkAsync(script));

    [Fact]
    public async Task Output_for_scripts_is_that_of_dockers_client()
    {
        await node.RunOkAsync(
            $$"""
            echo c | ours config create -l z -l a=1 shown -
            ours network create -d overlay shown
            ours create --name wide box echo 日本語のとても長いコマンドです
            ours create --name shown --cidfile cid -v /tmp:/x -p 80:80 --cap-add sys_ptrace --health-cmd true --health-interval 1h box sh
            ours service create -d --name shown --replicas 0 --network shown -p 8000-8002:9000-9002 -p 53:53/udp --config shown \
                --cap-add NET_ADMIN --cap-drop CHOWN --sysctl net.ipv4.ip_forward=1 --ulimit nofile=5:6 --log-driver local \
                --log-opt max-size=1m --placement-pref spread=node.labels.a --constraint node.role==manager --replicas-max-per-node 2 \
                --mount src=v,dst=/v --limit-pids 9 --limit-cpu 0.5 --health-cmd true -l a -l b=1 -e A=1 -u 7 -w /w box sh -c true
            ours tag box {{Address}}/shown && ours push -q {{Address}}/shown
            """
        );
        var differences = new List<string>();
        foreach (var line in File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Clients/same-output.txt")))
        {
            var (expected, actual) = (await node.RunAsync("docker " + line), await node.RunAsync("ours " + line));
            if (Comparable(actual) != Comparable(expected))
            {
                differences.Add($"docker {line}\n--- docker's client: {expected}\n--- this program: {actual}");
            }
        }

        Assert.True(differences.Count == 0, string.Join("\n\n", differences));

        // Docker's templates leave a space at the end of some lines.
        static (int, string) Comparable(ShellResult result) =>
            (result.ExitCode, string.Join('\n', result.Output.Split('\n').Select(line => line.TrimEnd(' '))));
    }
}
