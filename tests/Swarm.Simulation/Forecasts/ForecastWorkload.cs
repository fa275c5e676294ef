using Swarm.Manager.Control.Requests;
using Swarm.Manager.Forecasts;
using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Forecasts;

/// <summary>Fills a cluster that has zones. Then it tries each command as a dry run, makes it for real, and compares.</summary>
internal sealed class ForecastWorkload(SimulatedCluster world, Trial trial, ForecastLaw law)
{
    private readonly Random _random = world.Random;
    private readonly ForecastServices _specs = new(world.Random);
    private readonly Operator _user = new(world);

    internal List<string> Log { get; } = [];

    private List<Machine> Members => world.Machines.FindAll(machine => world.Store.View.Nodes.Find(machine.Id) is not null);

    private List<Service> Services => [.. world.Store.View.Services.OrderBy(service => service.UniqueName, StringComparer.Ordinal)];

    internal void Begin()
    {
        world.Run(TimeSpan.FromSeconds(1));
        var cluster = world.Store.View.Cluster! with { WaitsForVolumes = _random.Next(4) > 0 };
        world.Call(() => world.Write(new Store.StoreTransaction().Update(cluster)));
        world.Machines.ForEach(machine => _user.Label(machine, "zone", AnyZone()));
        foreach (var kind in _random.GetItems(ForecastServices.Kinds, _random.Next(3, 8)).Distinct())
        {
            var spec = _specs.New(kind, isInStack: false);
            Note(Request.Create(spec).Text);
            _user.Create(spec);
        }

        trial.AwaitQuiet(() => { });
        if (_random.Next(10) == 0)
        {
            var machine = Any(Members);
            Note($"{machine.Id} loses power");
            trial.AwaitQuiet(() => machine.Suffer(World.Outage.Power));
        }
    }

    internal void Step()
    {
        var request = Next();
        Note(request.Text);
        Forecast said;
        try
        {
            said = trial.DryRun(request);
        }
        catch (ControlException refusal)
        {
            Assert.Equal(refusal.Status, Assert.Throws<ControlException>(() => trial.Run(request)).Status);
            Note($"  refused: {refusal.Message}");
            return;
        }

        Log.AddRange(said.Slots.Concat<object>(said.Data).Concat(said.Outages).Concat(said.Caveats).Select(one => $"    {one}"));
        Assert.DoesNotContain(said.Caveats, caveat => caveat.Contains("changing already", StringComparison.Ordinal));
        law.Check(request.Command, said, trial.Run(request));
    }

    private Request Next()
    {
        var (machine, spec) = (Any(Members), Any(Services).Spec);
        var absent = Members.FindAll(member => world.Store.View.Nodes.Find(member.Id)!.Spec.Availability != NodeAvailability.Active);
        var unused = ForecastServices.Kinds.Except(Services.Select(service => service.UniqueName!)).ToList();
        return _random.Next(16) switch
        {
            0 or 1 when unused.Count > 0 => Request.Create(_specs.New(Any(unused), isInStack: false)),
            2 or 3 => Request.Update(_specs.Scaled(spec), "scale"),
            4 or 5 or 6 when absent.Count < 2 => Request.Set(machine, NodeAvailability.Drain),
            7 => Request.Set(machine, NodeAvailability.Pause),
            4 or 5 or 6 or 8 or 9 when absent.Count > 0 => Request.Set(Any(absent), NodeAvailability.Active),
            10 => Request.Label(machine, "zone", AnyZone()),
            11 when Members.Count > 2 => Request.Remove(machine),
            12 => Deploy(),
            13 => Request.Rebalance(spec.Annotations.Name, withVolumes: _random.Next(2) == 0),
            _ => Request.Update(_specs.Changed(spec)),
        };
    }

    private Request Deploy()
    {
        var deployed = Services.FindAll(service => StackName.Of(service.Spec.Annotations.Labels) == ForecastServices.Stack);
        var removed = deployed.FindAll(_ => _random.Next(6) == 0);
        var kept = deployed.Except(removed).Select(service => _random.Next(2) == 0 ? service.Spec : _specs.Changed(service.Spec)).ToList();
        var kinds = _random.GetItems(ForecastServices.Kinds, _random.Next(1, 3));
        var added = kinds.Except(deployed.Select(service => ForecastServices.KindOf(service.Spec)));
        List<ServiceSpec> specs = [.. kept, .. added.Select(kind => _specs.New(kind, isInStack: true))];
        return Request.Deploy(new(ForecastServices.Stack, specs) { Removed = removed.ConvertAll(service => service.Id) });
    }

    private T Any<T>(List<T> all) => all[_random.Next(all.Count)];

    private string AnyZone() => $"zone{_random.Next(3)}";

    private void Note(string what) => Log.Add($"{world.Time.Elapsed} {what}");
}
