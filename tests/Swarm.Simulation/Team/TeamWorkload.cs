using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Simulation.World;
using Swarm.Store;

namespace Swarm.Simulation.Team;

/// <summary>
/// Two clients build, deploy, prune and roll back at once, through different managers. Meanwhile nodes fall silent, leaders change, images
/// break, and somebody repairs a service by hand or takes its port.
/// </summary>
internal sealed class TeamWorkload
{
    private const string Neighbour = "neighbour";
    private const int MaxLooks = 8;

    /// <summary>A database, a job and two rolling updates, one after the other.</summary>
    private static readonly TimeSpan MaxDeployment = TimeSpan.FromMinutes(4);

    private readonly SimulatedCluster _world;
    private readonly Operator _user;
    private readonly Random _random;
    private readonly List<TeamManager> _managers = [];
    private readonly TeamClient[] _clients;
    private int _images;

    internal TeamWorkload(SimulatedCluster world)
    {
        (_world, _user, _random) = (world, new(world), world.Random);
        world.Checks.OfWorkload = new TeamLaws().OnCommit;
        _managers.AddRange(world.Machines.Take(2).Select(machine => new TeamManager(world, machine, _managers)));
        _clients = [new("first", world, this), new("second", world, this)];
    }

    internal List<string> Log { get; } = [];

    /// <summary>The digest that each tag was last given, on whichever manager.</summary>
    internal Dictionary<string, string> LastBuilds { get; } = [];

    internal void Begin()
    {
        _world.IsFaulty = false;
        _world.Run(TimeSpan.FromSeconds(1));
        var nodes = _managers.Select(manager => _world.Store.View.Nodes.Find(manager.Machine.Id)! with { Role = NodeRole.Manager });
        _world.Call(() => _world.Write(nodes.Aggregate(new StoreTransaction(), (all, node) => all.Update(node))));
        if (_random.Next(4) > 0)
        {
            Repair();
        }
    }

    internal void Step()
    {
        Action step = _random.Next(21) switch
        {
            < 12 => Pick(_clients).Act,
            12 => () => Do("cleanup", Prune),
            13 => () => Do("repair", ChangeByHand),
            14 or 15 => () => Do(Neighbour, TakePort),
            16 or 17 => () => Do("network", Partition),
            18 => () => Do("operator", Promote),
            19 => () => Do("image", BreakRunningImage),
            _ => () => Do("election", Elect),
        };
        step();
        Wait(TimeSpan.FromMilliseconds(_random.Next(Pick(20, 500, 3000, 15_000, 45_000))));
    }

    /// <summary>Whatever has happened, a sound release completes.</summary>
    internal void Repair()
    {
        _world.Call(() => _world.Machines.ForEach(machine => machine.Heal()));
        _world.Machines.ForEach(machine => machine.Executor.CannotStart = _ => false);
        Wait(TimeSpan.FromSeconds(5));
        var begun = _clients[0].DeploySoundFiles()!;
        _world.Run(MaxDeployment, () => _clients[0].HasNews);
        var ended = _world.Store.View.Deployments.Find(begun.Id)!;
        Assert.True(ended.Outcome == DeploymentOutcome.Completed, $"{ended}\n{string.Join('\n', ended.Steps)}");
        _clients[0].ReadNews();
    }

    internal TeamManager AnyManager() => Pick([.. _managers]);

    /// <summary>Returns the digest, which no other build has.</summary>
    internal string Build(TeamManager manager, string tag)
    {
        manager.Build(tag, LastBuilds[tag] = $"sha256:{++_images:D64}");
        return LastBuilds[tag];
    }

    /// <param name="act">Returns what it has done. A refusal is a valid answer.</param>
    internal void Do(string who, Func<string> act)
    {
        try
        {
            Log.Add($"{_world.Time.Elapsed} {who} {act()}");
        }
        catch (ControlException refusal)
        {
            Log.Add($"{_world.Time.Elapsed} {who} is refused: {refusal.Message}");
        }
    }

    /// <summary>Clients learn at once that their deployments have ended.</summary>
    private void Wait(TimeSpan time)
    {
        var end = _world.Time.Elapsed + time;
        while (_world.Run(end - _world.Time.Elapsed, () => _clients.Any(client => client.HasNews)))
        {
            _clients.First(client => client.HasNews).ReadNews();
        }
    }

    private string Prune()
    {
        _managers.ForEach(manager => manager.Prune());
        return "prunes the images without tags";
    }

    private string ChangeByHand()
    {
        var (name, image) = (Pick(Shop.Web, Shop.Worker), $"image:repair{++_images}");
        if (_user.Service(name) is null)
        {
            return $"finds no {name}";
        }

        _user.Update(name, spec => Operator.WithImage(spec, image));
        return $"gives {name} {image}";
    }

    /// <summary>It lies in wait for the port of worker, which a rollback would need again.</summary>
    private string TakePort()
    {
        if (_user.Service(Neighbour) is not null)
        {
            _user.Remove(Neighbour);
            return "leaves";
        }

        var port = PortOfWorker() ?? Pick(TeamFiles.Ports);
        for (var look = 0; look < MaxLooks && PortOfWorker() == port; look++)
        {
            Pick(_clients).Act();
            Wait(TimeSpan.FromSeconds(3));
        }

        _user.Create(TeamFiles.Publishing(Operator.WithImage(new() { Annotations = new() { Name = Neighbour } }, "image:1"), port));
        return $"takes port {port}";

        int? PortOfWorker() => _user.Service(Shop.Worker)?.Endpoint.Ports is [var first, ..] ? first.PublishedPort : null;
    }

    private string Partition()
    {
        var machine = _world.Machines.Find(one => !one.IsHealthy(TimeSpan.Zero));
        if (machine is not null)
        {
            _world.Call(machine.Heal);
            return $"heals {machine.Id}";
        }

        // The node of a job is the one that matters.
        var outage = Pick(Outage.Cut, Outage.Stall);
        machine = _world.Machines.Find(one => one.Executor.RunningTasks.Any(task => task.JobIteration is not null))
            ?? Pick([.. _world.Machines]);
        _world.Call(() => machine.Suffer(outage));
        return $"gives {machine.Id} a {outage}";
    }

    /// <summary>Its tasks go on, but no rollback can start another.</summary>
    private string BreakRunningImage()
    {
        var broken = _user.Service(Shop.Worker)?.Spec.Task.Container.Image;
        _world.Machines.ForEach(machine => machine.Executor.CannotStart = image => image == broken);
        return $"{broken} cannot start any more";
    }

    private string Promote()
    {
        if (_user.Service(Shop.Web) is null)
        {
            return "finds no canaries";
        }

        _user.Promote(Shop.Web);
        return "promotes the canaries";
    }

    private string Elect()
    {
        _world.Lead((_world.Leader + 1) % 3);
        return $"makes {_world.LeaderName} the leader";
    }

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];
}
