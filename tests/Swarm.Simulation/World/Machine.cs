using Microsoft.Extensions.Logging.Abstractions;
using Swarm.Agent;
using Swarm.Model;

namespace Swarm.Simulation.World;

/// <summary>A node: its persistent state, and the daemon's agent while it runs.</summary>
public sealed class Machine
{
    private readonly SimulatedCluster _world;
    private CancellationTokenSource? _daemon;

    public Machine(SimulatedCluster world, string id)
    {
        _world = world;
        Id = Hostname = id;
        Conditions = new ConditionBoard(world.Clocks.Of(() => id));
        Link = new Link(world, id);
        Executor = new ScriptedExecutor(world, id);
        Leases = new ScriptedLeases(world, Executor);
        Networks = new ScriptedNetworks(world);
        Volumes = new ScriptedVolumes(world, this);
    }

    public string Id { get; }

    public string Hostname { get; init; }

    public Link Link { get; }

    public ScriptedExecutor Executor { get; }

    public ScriptedLeases Leases { get; }

    public ScriptedNetworks Networks { get; }

    public ScriptedVolumes Volumes { get; }

    public MemoryJournal Journal { get; } = new();

    public ConditionBoard Conditions { get; }

    public bool IsUp => _daemon is not null;

    public bool IsHealthy(TimeSpan forLast) => IsUp && !Link.IsCut && !Link.IsStalled && Link.HealthySince + forLast <= _world.Time.Elapsed;

    public void Start()
    {
        _daemon = new CancellationTokenSource();
        Link.Touch();
        var agent = new NodeAgent(
            Id,
            Link,
            Executor,
            Networks,
            Journal,
            () => $"{Id}:2377",
            _world.Clocks.Of(() => Id),
            _world.Random,
            NullLoggerFactory.Instance
        )
        {
            Conditions = Conditions,
            Leases = Leases,
            ListVolumes = Volumes.ListInSessionAsync,
        };
        agent.Received += message => Volumes.Used = message.Volumes?.Select(volume => volume.Name).ToList() ?? Volumes.Used;
        _world.Track($"agent of {Id}", agent.RunAsync(_daemon.Token));
    }

    /// <summary>Stops the daemon. Its containers keep running.</summary>
    public void StopDaemon()
    {
        _daemon?.Cancel();
        _daemon = null;
    }

    /// <summary>Tells the managers in a new session that the machine shuts down, and switches it off some seconds later.</summary>
    public void ShutDown()
    {
        Link.AnnouncesShutdown = true;
        _world.Call(Link.Cut);
        _world.Call(Link.Heal);
        _world.Run(TimeSpan.FromSeconds(3));
        _world.Call(() => PowerCut(losesUnsynced: false));
        Link.AnnouncesShutdown = false;
    }

    public void Suffer(Outage outage)
    {
        Action begin = outage switch
        {
            Outage.Cut => Link.Cut,
            Outage.Stall => Link.Stall,
            Outage.Daemon => StopDaemon,
            _ => () => PowerCut(losesUnsynced: false),
        };
        begin();
    }

    public void Heal()
    {
        Volumes.IsFull = false;
        if (Link.IsCut || Link.IsStalled)
        {
            Link.Heal();
        }

        if (!IsUp)
        {
            Start();
        }
    }

    public void PowerCut(bool losesUnsynced)
    {
        StopDaemon();
        Executor.PowerCut(losesUnsynced);
        Journal.PowerCut(losesUnsynced);
    }
}

/// <summary>The ways in which a machine falls silent. Its containers survive all but the last.</summary>
public enum Outage
{
    Cut,
    Stall,
    Daemon,
    Power,
}
