using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Swarm.Manager;
using Swarm.Manager.Dispatch;
using Swarm.Manager.Features;
using Swarm.Manager.Features.Volumes.Moves;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Simulation.Checks;
using Swarm.Simulation.Clock;
using Swarm.Store;

namespace Swarm.Simulation.World;

/// <summary>Managers, agents and machines in one process on virtual time, all driven by one seed.</summary>
public sealed class SimulatedCluster
{
    private const int Managers = 3;

    /// <summary>Small networks that run out of addresses.</summary>
    internal static readonly string[] SmallNetworks = ["net0", "net1"];

    private readonly SimulationScheduler _scheduler = new();
    private readonly List<Dispatcher> _dispatchers = [];
    private readonly List<(string What, Task Task)> _tracked = [];
    private TaskCompletionSource _leadershipChanged = new();

    /// <param name="outside">With it, the leader also runs the loops that would call registries and other nodes.</param>
    /// <param name="loggers">Those of the leader's loops.</param>
    public SimulatedCluster(
        int seed,
        int machines,
        Scenario scenario,
        Func<IObjectStore, TimeProvider, LeaderOutside>? outside = null,
        ILoggerFactory? loggers = null
    )
    {
        Random = new Random(seed);
        Clocks = new MachineClocks(Time, seed);
        Store = new MemoryStore(Clocks.Of(() => LeaderName ?? ""));
        Checks = new Invariants(this)
        {
            Room = scenario == Scenario.Room ? new(this) : null,
            Deployments = scenario == Scenario.Deployments ? new() : null,
        };
        for (var i = 0; i < machines; i++)
        {
            Machines.Add(new Machine(this, $"node{i}"));
        }

        _scheduler.AfterStep = Examine;
        Call(() =>
        {
            Write(new StoreTransaction().Create(new Cluster { Id = "cluster", WaitsForVolumes = true }));
            for (var i = 0; scenario == Scenario.Networks && i < SmallNetworks.Length; i++)
            {
                Write(
                    new StoreTransaction().Create(
                        new Network
                        {
                            Id = SmallNetworks[i],
                            Annotations = new Annotations { Name = SmallNetworks[i] },
                            Attachable = true,
                            Pools = [new NetworkPool { Subnet = $"10.{i + 1}.0.0/28", Gateway = $"10.{i + 1}.0.1" }],
                        }
                    )
                );
            }

            foreach (var machine in Machines)
            {
                Write(new StoreTransaction().Create(new Node { Id = machine.Id }));
                machine.Start();
            }

            for (var i = 0; i < Managers; i++)
            {
                var store = new SimulatedStore(Store, this, i);
                var name = $"manager{i}";
                var clock = Clocks.Of(() => name);
                var dispatcher = new Dispatcher(store, clock, Random, NullLoggerFactory.Instance);
                _dispatchers.Add(dispatcher);
                Track(
                    $"manager {i}",
                    new ManagerLoops(store, dispatcher, clock, Random, loggers ?? NullLoggerFactory.Instance)
                    {
                        Volumes = Dial,
                        Outside = outside?.Invoke(store, clock),
                    }.RunAsync(CancellationToken.None)
                );
            }
        });
    }

    public Random Random { get; }

    public SimulatedTime Time => _scheduler.Time;

    public MachineClocks Clocks { get; }

    /// <summary>The clock of the manager that gets the users' requests.</summary>
    public TimeProvider RequestClock => Clocks.Of(() => "manager1");

    public MemoryStore Store { get; }

    public VolumeControl Volumes => new(Store, Dial, RequestClock);

    public Invariants Checks { get; }

    public List<Machine> Machines { get; } = [];

    /// <summary>Whether commits and starts are checked against the laws, which read the whole store.</summary>
    public bool ChecksLaws { get; init; } = true;

    /// <summary>Whether executors fail and commits have unknown outcomes.</summary>
    public bool IsFaulty { get; set; } = true;

    /// <summary>How long the leader's commits take in addition, as when it is cut off and does not know it yet.</summary>
    public TimeSpan CommitLag { get; set; }

    /// <summary>Index of the leading manager, or -1 if there is none.</summary>
    public int Leader { get; private set; }

    public long Term { get; private set; } = 1;

    public string? LeaderName => Leader < 0 ? null : $"manager{Leader}";

    public Task LeadershipChanged => _leadershipChanged.Task;

    internal Dispatcher LeadingDispatcher =>
        Leader < 0 ? throw new RpcFault(RpcStatus.NotLeader, "there is no leader") : _dispatchers[Leader];

    public void Lead(int manager) =>
        Call(() =>
        {
            Leader = manager;
            Term++;
            var previous = _leadershipChanged;
            _leadershipChanged = new TaskCompletionSource();
            previous.SetResult();
        });

    public bool Run(TimeSpan duration, Func<bool>? done = null) => _scheduler.Run(duration, done);

    /// <summary>Runs an action on the scheduler at the current virtual time.</summary>
    public void Call(Action act) => _scheduler.Run(TimeSpan.Zero, Once(act));

    public void Write(StoreTransaction transaction)
    {
        var result = Store.CommitAsync(transaction, CancellationToken.None).Result;
        if (!result.IsCommitted)
        {
            throw new InvalidOperationException($"a write of the workload failed: {result}");
        }

        OnCommit();
    }

    public void Track(string what, Task task) => _tracked.Add((what, task));

    public void OnCommit()
    {
        if (ChecksLaws)
        {
            Checks.OnCommit();
        }
    }

    private ScriptedVolumes Dial(string address, string nodeId) => Machines.Single(machine => machine.Id == nodeId).Volumes;

    private void Examine()
    {
        Checks.Throw();
        foreach (var (what, task) in _tracked)
        {
            if (task.IsFaulted)
            {
                throw new InvalidOperationException($"{what} died", task.Exception);
            }
        }
    }

    private static Func<bool> Once(Action act)
    {
        var done = false;
        return () =>
        {
            if (!done)
            {
                done = true;
                act();
            }

            return true;
        };
    }
}
