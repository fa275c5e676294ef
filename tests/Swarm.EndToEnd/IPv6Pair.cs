namespace Swarm.EndToEnd;

/// <summary>A manager and a worker in two network namespaces. The link between them has only IPv6 addresses.</summary>
public abstract class IPv6Pair : IAsyncLifetime
{
    protected const string Link = "up0";

    private readonly Stack<IAsyncDisposable> _parts = [];

    private protected DaemonEnvironment ManagerMachine { get; private set; } = null!;

    private protected DaemonEnvironment WorkerMachine { get; private set; } = null!;

    private protected DaemonProcess Manager { get; private set; } = null!;

    private protected DaemonProcess Worker { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        _parts.Push(ManagerMachine = await DaemonEnvironment.OpenAsync());
        _parts.Push(WorkerMachine = await DaemonEnvironment.OpenAsync());
        await IpAsync(ManagerMachine, $"link add {Link} type veth peer name {Link} netns {WorkerMachine.NamespaceFile}");
        Manager = await StartAsync(ManagerMachine, "m", "fd77::11");
        Worker = await StartAsync(WorkerMachine, "w", "fd77::12");
        await Manager.DockerOkAsync("swarm", "init", "--advertise-addr", "fd77::11");
        var token = await Manager.DockerOkAsync("swarm", "join-token", "-q", "worker");
        await Worker.DockerOkAsync("swarm", "join", "--token", token, "[fd77::11]:2377");
        await UntilAsync(() => Manager.DockerAsync("node", "ls", "--format", "{{.Status}}"), "Ready\nReady");
    }

    public async ValueTask DisposeAsync()
    {
        while (_parts.TryPop(out var part))
        {
            if (part is DaemonProcess daemon)
            {
                await daemon.DockerAsync("swarm", "leave", "--force");
            }

            await part.DisposeAsync();
        }
    }

    private protected static async Task IpAsync(DaemonEnvironment machine, string arguments)
    {
        var result = await machine.InsideAsync(["ip", .. arguments.Split(' ')]);
        Assert.True(result.ExitCode == 0, $"ip {arguments}: {result}");
    }

    /// <summary>Runs our own client against the manager.</summary>
    private protected Task<ShellResult> SwarmAsync(params string[] arguments) =>
        Shell.RunAsync(LabFixture.Binary, arguments, ("DOCKER_HOST", Manager.Host));

    /// <summary>Repeats a command until its output contains the text.</summary>
    private protected async Task UntilAsync(Func<Task<ShellResult>> command, string text)
    {
        ShellResult? last = null;
        await Waiting.UntilAsync(text, CheckAsync, () => $"{last}\n{Manager.Log}\n{Worker.Log}");

        async Task<ShellResult?> CheckAsync()
        {
            last = await command();
            return last.Output.Contains(text, StringComparison.Ordinal) ? last : null;
        }
    }

    private async Task<DaemonProcess> StartAsync(DaemonEnvironment machine, string name, string address)
    {
        await IpAsync(machine, $"address add {address}/64 dev {Link} nodad");
        await IpAsync(machine, $"link set {Link} up");
        var daemon = await DaemonProcess.RunAsync(machine, name);
        _parts.Push(daemon);
        return daemon;
    }
}
