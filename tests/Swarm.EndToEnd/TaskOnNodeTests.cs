using Swarm.Api.Wire;
using Swarm.Lab;
using Task = System.Threading.Tasks.Task;

namespace Swarm.EndToEnd;

/// <summary>What a node does with the containers of tasks, and what it tells the managers about them.</summary>
public sealed class TaskOnNodeTests : IAsyncLifetime
{
    private TemporaryLab _test = null!;

    public async ValueTask InitializeAsync() => _test = await TemporaryLab.StartAsync();

    public async ValueTask DisposeAsync() => await _test.DisposeAsync();

    [Fact]
    public async Task Prune_spares_a_prepared_task()
    {
        await SwarmAsync("service create -d --name daily --restart-delay 24h busybox true");
        var prepared = await TaskAsync("daily", task => task.Status?.State == "ready" && task.DesiredState == "ready");

        await SwarmAsync("container prune -f");

        Assert.Equal($"daily.1.{prepared.ID}", await SwarmAsync("ps -a --format {{.Names}}"));
    }

    [Fact]
    public async Task Unhealthy_task_leaves_the_names_and_the_count_during_its_grace_period()
    {
        await SwarmAsync("network create -d overlay back");
        await SwarmAsync(
            "service create --name web --replicas 2 --network back --stop-grace-period 1h --restart-condition none "
                + "--health-cmd /bin/true --health-interval 200ms --update-monitor 1ms busybox sleep 1d"
        );
        var sick = await TaskAsync("web", task => task.Slot == 1);
        var sound = await TaskAsync("web", task => task.Slot == 2);

        await SwarmAsync($"exec {sick.Name} rm /bin/true");

        await TaskAsync("web", task => task.Status is { State: "running", Obstacle: "Unhealthy" });
        Assert.Equal("1/2", await SwarmAsync("service ls --format {{.Replicas}}"));
        var answer = "";
        await Waiting.UntilAsync(
            "only the sound task has the name",
            async () =>
            {
                answer = await SwarmAsync($"exec {sound.Name} nslookup -type=a tasks.web.");
                return Names(sound) && !Names(sick) ? answer : null;
            },
            () => answer
        );

        bool Names(TaskInspect task) => answer.Split().Contains(task.NetworksAttachments![0].Addresses![0].Split('/')[0]);
    }

    [Fact]
    public async Task Api_names_the_obstacle()
    {
        (string Obstacle, string Arguments)[] cases =
        [
            ("NoNode", "--constraint node.role==worker busybox true"),
            ("Offline", "--no-resolve-image 127.0.0.1:1/absent"),
            ("NoUser", "--user absent busybox true"),
            ("NoProgram", "busybox /absent"),
        ];
        foreach (var (obstacle, arguments) in cases)
        {
            await SwarmAsync($"service create -d --restart-condition none --name {obstacle} {arguments}");
            await TaskAsync(obstacle, task => task.Status?.Obstacle == obstacle);
        }
    }

    [Fact]
    public async Task Services_swap_their_host_ports()
    {
        await SwarmAsync($"service create --name a --stop-grace-period 0s --update-monitor 1ms -p {Port(81)} busybox sleep 1d");
        await SwarmAsync($"service create --name b --stop-grace-period 3s --update-monitor 1ms -p {Port(82)} busybox sleep 1d");

        await SwarmAsync($"service update -d --publish-rm {Port(81)} --publish-add {Port(82)} a");
        await SwarmAsync($"service update -d --publish-rm {Port(82)} --publish-add {Port(81)} b");

        await TaskAsync("a", task => task.Status is { State: "running", PortStatus.Ports: [{ PublishedPort: 82 }, ..] });
        await TaskAsync("b", task => task.Status is { State: "running", PortStatus.Ports: [{ PublishedPort: 81 }, ..] });
        Assert.DoesNotContain(await _test.Client.TasksAsync(LabFixture.Soon()), task => task.Status?.State == "failed");

        static string Port(int number) => $"mode=host,published={number},target={number}";
    }

    private Task<TaskInspect> TaskAsync(string service, Func<TaskInspect, bool> condition)
    {
        IReadOnlyList<TaskInspect> tasks = [];
        return Waiting.UntilAsync(
            $"a task of {service} is as expected",
            async () =>
            {
                tasks = await _test.Client.TasksAsync(LabFixture.Soon(), new KeyValuePair<string, string>("service", service));
                return tasks.FirstOrDefault(condition);
            },
            () => string.Join('\n', tasks.Select(task => task.Status))
        );
    }

    private async Task<string> SwarmAsync(string command)
    {
        var result = await Shell.RunAsync(LabFixture.Binary, command.Split(' '), ("DOCKER_HOST", _test.Lab.Paths("m1").DockerHost));
        Assert.True(result.ExitCode == 0, $"swarm {command}: {result}");
        return result.Output;
    }
}
