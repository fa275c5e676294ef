using System.Globalization;
using Swarm.Chaos.Access;
using Swarm.Engine.Containers.Wire;

namespace Swarm.Chaos.Stacks;

/// <summary>The container of a task, as its node and the kernel know it. It may run on while the managers have given it up.</summary>
internal sealed class TaskContainer
{
    /// <summary>A node that hangs never answers.</summary>
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(5);

    private readonly string? _network;

    private TaskContainer(StackTask task, ContainerInspect details, IReadOnlyList<MountPointView> volumes)
    {
        (Task, Details, Volumes) = (task, details, volumes);
        _network = Network;
    }

    public StackTask Task { get; }
    public ContainerInspect Details { get; }

    /// <summary>Its writable volumes that are directories of the lab. Those with options lead to files outside it.</summary>
    public IReadOnlyList<MountPointView> Volumes { get; }

    /// <summary>Another process with the same ID would be in another network namespace.</summary>
    public bool IsAlive => _network is not null && _network == Network;

    private string? Network => new FileInfo($"/proc/{Details.State.Pid}/ns/net").LinkTarget;

    /// <summary>Returns the bytes that it has sent to others, from the ninth figure of each interface (proc_net(5)).</summary>
    /// <exception cref="IOException">It has ended.</exception>
    public long SentBytes() =>
        File.ReadLines($"/proc/{Details.State.Pid}/net/dev")
            .Skip(2)
            .Select(line => line.Split([' ', ':'], StringSplitOptions.RemoveEmptyEntries))
            .Where(fields => fields[0] != "lo")
            .Sum(fields => long.Parse(fields[9], CultureInfo.InvariantCulture));

    public bool Listens() => ListeningPorts().Count > 0;

    /// <summary>Returns the TCP ports at which others can reach it.</summary>
    /// <exception cref="IOException">It has ended.</exception>
    public List<int> ListeningPorts() => [.. Sockets().Where(socket => socket.IsListening).Select(socket => socket.Port)];

    /// <summary>Returns its TCP sockets, or none if it has ended.</summary>
    public List<TcpSocket> SocketsWhileAlive()
    {
        try
        {
            return [.. Sockets()];
        }
        catch (IOException) when (!IsAlive)
        {
            return [];
        }
    }

    /// <summary>Returns its present health, or <c>null</c> if its node does not respond or has removed it.</summary>
    public async Task<HealthState?> HealthAsync(ClusterAccess cluster, CancellationToken cancellation)
    {
        try
        {
            return (await InspectAsync(cluster, Task, cancellation)).Details.State.Health;
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <exception cref="IOException">The node does not answer, or no longer has the container.</exception>
    public static async Task<TaskContainer> InspectAsync(ClusterAccess cluster, StackTask task, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(AnswerLimit, cluster.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            var details = await cluster.Client(task.Node).ContainerAsync(task.Container, both.Token);
            var volumes = await cluster.Client(task.Node).VolumesAsync(both.Token);
            var plain = volumes.Where(volume => volume.Options is not { Count: > 0 }).Select(volume => volume.Name).ToHashSet();
            return new TaskContainer(
                task,
                details,
                [.. details.Mounts.Where(m => m is { Type: "volume", RW: true } && plain.Contains(m.Name!))]
            );
        }
        catch (Exception e) when (ClusterAccess.IsNoAnswer(e) && !cancellation.IsCancellationRequested)
        {
            throw new IOException($"cannot inspect {task}: {e.Message}", e);
        }
    }

    private IEnumerable<TcpSocket> Sockets() =>
        Directory.GetFiles($"/proc/{Details.State.Pid}/net", "tcp*").SelectMany(File.ReadLines).Select(TcpSocket.Parse).OfType<TcpSocket>();
}
