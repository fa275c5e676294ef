using Swarm.Model;
using Swarm.Simulation.Checks;
using Swarm.Simulation.World;
using Swarm.Store;

namespace Swarm.Simulation.Switches;

/// <summary>
/// A database and a second service on its volume take orders, while their node fails in every way and the label comes and goes. Law 33 is
/// checked at each order: no task of the volume runs on another node, and a switch loses only the orders of the time that it reports.
/// </summary>
internal sealed class SwitchWorkload
{
    internal const string Label = "swarm.volume.switch";

    private const int Steps = 12;

    private static readonly string[] Settings = ["after=10s,max-age=5m", "after=10s,max-age=5m", "after=25s,max-age=5m", ""];

    private readonly SimulatedCluster _world;

    /// <summary>The store's time of each order in the volume, and the number of orders with it.</summary>
    private readonly List<(DateTimeOffset At, long Count)> _orders = [];

    private SwitchWorkload(SimulatedCluster world) => _world = world;

    private List<string> Log { get; } = [];

    private Random Random => _world.Random;

    private Machine Home => _world.Machines.Find(machine => machine.Id == Data?.NodeId) ?? _world.Machines[0];

    private ServiceVolume? Data => _world.Store.View.Volumes.FirstOrDefault(volume => volume.Name == "data");

    internal static ServiceSpec Database(string settings = "after=10s,max-age=1m") =>
        Operator.WithLabel(Operator.WithLabel(VolumeWorkload.Spec("db", 1, "data", "wal"), "swarm.volume.standby", "5s"), Label, settings);

    /// <summary>Returns the log of what happened, with a line for each switch.</summary>
    internal static List<string> Simulate(int seed, Action<string>? trace)
    {
        var world = new SimulatedCluster(seed, machines: 3 + (seed % 2), Scenario.Volumes);
        var workload = new SwitchWorkload(world);
        (world.Checks.Trace, world.Checks.OfWorkload, world.Clocks.Jump) = (trace, workload.CheckLoss, true);
        try
        {
            workload.Run();
        }
        catch (Exception error)
        {
            throw new InvalidOperationException($"{error.Message}\n{string.Join('\n', workload.Log)}", error);
        }

        return workload.Log;
    }

    private void Run()
    {
        _world.Machines.ForEach(machine => machine.Leases.Rate = 0.95 + (Random.NextDouble() / 10));
        _world.Call(() => VolumeWorkload.Deploy(_world, Database(Settings[0])));
        Pass(seconds: 10);
        for (var step = 0; step < Steps; step++)
        {
            Step();
            Pass(Random.Next(2) == 0 ? Random.Next(4) : Random.Next(7, 14));
        }

        _world.IsFaulty = false;
        Heal();
        if (!_world.Run(TimeSpan.FromMinutes(5), () => Convergence.Differences(_world).Count == 0))
        {
            throw new InvalidOperationException($"no convergence: {string.Join("; ", Convergence.Differences(_world))}");
        }
    }

    private void Step()
    {
        var machine = Random.Next(4) == 0 ? _world.Machines[Random.Next(_world.Machines.Count)] : Home;
        switch (Random.Next(16))
        {
            case < 5:
                var outage = (Outage)Random.Next(4);
                Act($"{outage} of {machine.Id}", () => machine.Suffer(outage));
                break;
            case 5:
                var pause = TimeSpan.FromSeconds(Random.Next(1, 20));
                Act($"{machine.Id} is paused for {pause} before it reads a response", () => machine.Link.NextResponseLag = pause);
                break;
            case < 10:
                Heal();
                break;
            case < 12:
                var leader = Random.Next(-1, 3);
                Log.Add($"{_world.Time.Elapsed} manager {leader} leads");
                _world.Lead(leader);
                break;
            case 12:
                var settings = Settings[Random.Next(Settings.Length)];
                Act($"the label is '{settings}'", () => VolumeWorkload.Deploy(_world, Database(settings)));
                break;
            case 13:
                var replicas = Random.Next(2);
                Act($"report x{replicas}", () => VolumeWorkload.Deploy(_world, VolumeWorkload.Spec("report", replicas, "data")));
                break;
            case 14:
                Act($"the tasks of {machine.Id} crash", () =>
                    machine.Executor.Running.ToList().ForEach(id => machine.Executor.Kill(id, 1))
                );
                break;
            default:
                var lag = TimeSpan.FromSeconds(Random.Next(1, 3));
                Act($"commits take {lag}", () => _world.CommitLag = lag);
                break;
        }
    }

    private void Heal()
    {
        Act("all is well", () =>
        {
            _world.CommitLag = TimeSpan.Zero;
            _world.Machines.ForEach(machine => machine.Link.NextResponseLag = TimeSpan.Zero);
            _world.Machines.ForEach(machine => machine.Heal());
            _world.Machines.ForEach(machine => machine.Volumes.DeliverLateCalls());
        });
        if (_world.Leader < 0)
        {
            _world.Lead(0);
        }
    }

    private void Act(string what, Action act)
    {
        Log.Add($"{_world.Time.Elapsed} {what}");
        _world.Call(act);
    }

    private void Pass(int seconds)
    {
        for (var half = 0; half <= 2 * seconds; half++)
        {
            _world.Run(TimeSpan.FromMilliseconds(Random.Next(400, 600)));
            foreach (var machine in _world.Machines)
            {
                foreach (var task in machine.Executor.RunningTasks.ToList())
                {
                    _world.Call(() => _world.Checks.OnOrder(machine.Id, task));
                    _orders.Add((_world.Store.View.Now, machine.Volumes.Live("data")!.Orders));
                }
            }
        }
    }

    private IEnumerable<string> CheckLoss(StoreCommit commit)
    {
        foreach (var change in commit.Changes)
        {
            if (
                change is not { Old: ServiceVolume { Name: "data", Move.Loss: { } loss }, New: ServiceVolume { PendingCopyId: not "" } now }
            )
            {
                continue;
            }

            Log.Add($"{_world.Time.Elapsed} switched to {now.NodeId}, and lost up to {loss.Seconds} s");
            var kept = _world.Machines.SelectMany(machine => machine.Volumes.Stored).First(copy => copy.Id == now.PendingCopyId).Orders;
            foreach (var order in _orders.Where(order => order.Count > kept && (order.At < loss.From || order.At > loss.Until)))
            {
                yield return $"the order of {order.At:O} is lost, but the loss is reported from {loss.From:O} until {loss.Until:O}";
            }

            _orders.Clear();
        }
    }
}
