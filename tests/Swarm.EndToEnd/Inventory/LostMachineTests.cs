namespace Swarm.EndToEnd.Inventory;

/// <summary>What remains of a project when its machines or managers are lost.</summary>
public sealed class LostMachineTests
{
    private const string Sleeper = "--detach --no-resolve-image --stop-signal KILL";
    private const string Later = $"swarm service create {Sleeper} --name later --mount type=bind,src=/srv/later,dst=/v";

    [Fact]
    public async Task One_set_restores_a_project_and_nothing_starts_empty()
    {
        await using var lab = new ScriptedLab();
        await lab.UpAsync(managers: 1, workers: 1);
        await lab.RunAsync(
            """
            mkdir -p p/site; head -c 200000 /dev/urandom >p/site/large; printf 'FROM busybox\nRUN echo built >/mark' >p/Dockerfile
            cat >p/compose.yaml <<END
            x-box: &box {command: sleep 9000, stop_signal: SIGKILL, deploy: &on {placement: {constraints: [node.role==worker]}}}
            services:
              app: {<<: *box, build: ., volumes: ["./site:/site:ro", "db:/db", "/srv/dumps:/dumps"]}
              kept: {<<: *box, image: busybox, volumes: ["/srv/kept:/v"]}
              lost: {<<: *box, image: busybox, volumes: ["/srv/lost:/v"]}
              pair:
                <<: *box
                image: busybox
                volumes: ["uploads:/v", "/srv/both:/b"]
                deploy: {replicas: 2, placement: {constraints: [node.role==worker], max_replicas_per_node: 1}}
              far: {image: registry.invalid/far, deploy: {replicas: 0}}
            volumes: {db: , uploads: }
            END
            swarm stack deploy --detach -c p/compose.yaml --resolve-image never shop; rm -r p
            """
        );
        await lab.ExpectAsync(
            "swarm exec shop_app sh -c 'echo order >/db/f'; swarm exec shop_pair touch /v/f; swarm node data w1",
            "shop_uploads",
            "/srv/kept",
            "/srv/lost",
            "/srv/both",
            "/srv/dumps"
        );
        await lab.RunAsync("swarm service scale shop_pair=0");
        const string set = "swarm backup b/ --all --keep 1 --exclude /srv/lost --exclude /srv/both --exclude shop_uploads@w1";
        var first = await lab.RunAsync(set);
        Assert.Contains("from their registries: registry.invalid/far", first);
        await lab.RunAsync("swarm service scale -d shop_pair=2");

        // The state alone follows at once, and must not take the name of the set.
        Assert.Contains(", 0 new (", await lab.RunAsync($"{set}; swarm backup b/ --keep 1"));
        Assert.Matches("shop_db .* backup, ", await lab.RunAsync("swarm node data w1"));
        await lab.ExpectAsync(
            "swarm backup b/ --volume shop_db --keep 1; swarm backup b/ --keep 1; swarm restore b/ --all --verify",
            "has a later backup"
        );

        await lab.UpAsync(managers: 1, workers: 1);
        await lab.RunAsync($"cd {lab.Lab.Paths("w1").Data}/machine; mkdir -p srv/kept srv/lost/lost+found; echo survived >srv/kept/f");
        Assert.Contains("service shop_lost waits for /srv/lost@w1", await lab.RunAsync("swarm restore b/ --all"));
        await lab.ExpectAsync("swarm exec shop_app sh -c 'cat /mark /db/f; wc -c </site/large'", "built\norder\n200000");
        await lab.ExpectAsync("swarm exec shop_kept cat /v/f", "survived");
        await lab.ExpectAsync("swarm stack ps --no-trunc shop", "waits for /srv/lost@w1", "waits for shop_uploads@w1");
        await lab.ExpectAsync("swarm node ls", "which was not restored");
        Assert.Contains("has no files in /srv/lost", (await lab.TryAsync("swarm volume recover /srv/lost --existing --node w1")).Output);
        await lab.RunAsync(
            $"""
            echo copied >{lab.Lab.Paths("w1").Data}/machine/srv/lost/f; swarm volume recover /srv/lost --existing --node w1
            swarm volume recover shop_uploads@w1 --empty; swarm volume recover /srv/both --empty
            """
        );
        await lab.ExpectAsync("swarm service ls --format '{{.Name}} {{.Replicas}}'", "shop_lost 1/1", "shop_pair 1/2");

        // The restore has brought the tag back, and the service keeps its image when that is gone too.
        const string image = "swarm service inspect shop_app --format '{{.Spec.TaskTemplate.ContainerSpec.Image}}'";
        var pinned = await lab.RunAsync(image);
        await lab.RunAsync($"swarm rmi {pinned.Split('@')[0]}");
        var update = await lab.RunAsync($"swarm service update -d --no-resolve-image --image {pinned.Split('@')[0]} shop_app");
        Assert.Contains("so the service keeps its image", update);
        Assert.Equal(pinned, await lab.RunAsync(image));
    }

    [Fact]
    public async Task Built_image_outlives_its_manager_and_a_recovery_keeps_later_tasks()
    {
        await using var lab = new ScriptedLab();
        await lab.UpAsync(managers: 3, workers: 1);
        await lab.RunAsync(
            $"""
            printf 'FROM busybox\nRUN echo built >/mark' | swarm build -q -t app -; swarm network create -d overlay net
            mkdir -p {lab.Lab.Paths("w1").Data}/machine/srv/later {lab.Lab.Paths("m1").Data}/machine/srv/later
            swarm service create {Sleeper} --name db --replicas 0 --constraint node.role==worker --network net \
                --mount type=bind,src=/srv,dst=/v app sleep 9000
            swarm service ls; lab kill m1
            """
        );
        lab.Manager = "m2";
        await lab.ExpectAsync("swarm service scale -d db=1; swarm exec db cat /mark", "built");
        await lab.RunAsync(
            $"swarm service create {Sleeper} --name late --constraint node.role==worker --mount src=late,dst=/v busybox touch /v/f"
        );
        await lab.ExpectAsync("swarm service ps late", "Complete");
        await lab.RunAsync("swarm service rm late");
        await lab.ExpectAsync("on w1 volume ls -q -f dangling=true", "late");
        var container = await lab.RunAsync("on w1 ps -q");
        await lab.RunAsync($"{Later} --constraint node.role==worker busybox sleep 9000");
        await lab.ExpectAsync("swarm node data w1", "/srv/later");
        await lab.RunAsync("lab kill m2 m3");

        await lab.ExpectAsync("on w1 info", "not connected to a leader");
        await lab.ExpectAsync("on w1 volume prune -af; on w1 volume rm late", "no leader can say");

        lab.Manager = "m1";
        await lab.Lab.RestartAsync(["m1"], default);
        await lab.ExpectAsync("swarm recover --dry-run", "state has index");
        Assert.Contains("its last change is from", await lab.RunAsync("swarm recover"));
        await lab.ExpectAsync("swarm node ls", "the recovered managers do not know it");
        await lab.RunAsync("lab kill --daemon-only w1; lab restart w1; swarm service scale -d db=1");
        await lab.ExpectAsync("swarm inspect $(swarm service ps -q db)", "to release its volume");
        Assert.Contains(container, await lab.RunAsync("on w1 ps -q"));
        Assert.DoesNotContain("inet 10.", await lab.RunAsync($"on w1 exec {container} ip addr"));
        await lab.RunAsync($"on w1 stop {container}");
        await lab.ExpectAsync("swarm exec db cat /mark", "built");

        // The manager has fewer tasks, and the same directory.
        await lab.RunAsync($"{Later} busybox sleep 9000");
        await lab.ExpectAsync("swarm service ps later --format '{{.Node}}.'", "w1.");
    }
}
