using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Simulation.Checks;

namespace Swarm.Simulation.World;

/// <summary>Changes the settings and releases of one service in any order, between rollbacks, restarts, drains and crashes.</summary>
internal sealed class ReleaseWorkload(SimulatedCluster world)
{
    private const string Name = "app",
        Canary = "swarm.update.canary";

    private readonly Operator _user = new(world);
    private readonly Random _random = world.Random;
    private readonly SettingLaw _law = new(world);
    private int _version;

    internal List<string> Log { get; } = [];

    private Service Service => _user.Service(Name);

    internal void Deploy()
    {
        world.IsFaulty = false;
        world.Run(TimeSpan.FromSeconds(1));
        var spec = new ServiceSpec
        {
            Annotations = new() { Name = Name },
            Replicas = Pick<ulong>(1, 2, 2, 3, 4),
            Update = new()
            {
                Parallelism = Pick<ulong>(1, 1, 2),
                Order = Pick(UpdateOrder.StopFirst, UpdateOrder.StopFirst, UpdateOrder.StartFirst),
                FailureAction = Pick(Enum.GetValues<FailureAction>()),
            },
        };
        Log.Add($"create x{spec.Replicas} {spec.Update}");
        _user.Create(Operator.WithImage(Operator.WithLabel(spec, "swarm.update.timeout", "40s"), GoodImage()));
        Wait(20);
    }

    internal void Step()
    {
        var machine = Pick([.. world.Machines]);
        Action step = _random.Next(15) switch
        {
            0 or 1 => () => Release(GoodImage()),
            2 or 3 => () => Release($"{Pick(SimulatedImages.Bad)}:{++_version}"),
            4 or 5 or 6 => () => Update("set", WithSetting),
            7 => () => Update("restart", spec => spec with { Task = spec.Task with { ForceUpdate = spec.Task.ForceUpdate + 1 } }),
            8 or 9 => () => Do("roll back", () => _user.RollBack(Name)),
            10 => () => ReturnTo(Pick([.. Service.History.Revisions]).Number),
            11 => () => Do("promote", () => _user.Promote(Name)),
            12 or 13 => () => Drain(machine),
            _ => () => Crash(machine),
        };
        step();
        Wait(Pick(0, 1, 5, 15, 40));
    }

    /// <summary>Whatever has happened, a sound release without canaries must reach all slots.</summary>
    internal void Repair()
    {
        Update("repair", spec => Operator.WithImage(Operator.WithLabel(spec, Canary, "0"), GoodImage()));
        Wait(1);
    }

    private void Release(string image) =>
        Update("release", spec => Operator.WithImage(_random.Next(2) == 0 ? spec : WithSetting(spec), image));

    private ServiceSpec WithSetting(ServiceSpec spec) =>
        _random.Next(7) switch
        {
            0 => Operator.WithLabel(spec, Pick("team", "tier"), Pick("a", "b", "c")),
            1 => spec with { Annotations = spec.Annotations with { Labels = spec.Annotations.Labels.Remove(Pick("team", "tier")) } },
            2 => Operator.WithLabel(spec, Canary, Pick("0", "1")),
            3 => WithPort(spec, Pick(8080, 8081)),
            4 => spec with { Update = spec.Update! with { FailureAction = Pick(Enum.GetValues<FailureAction>()) } },
            5 => spec with { Update = spec.Update! with { Delay = TimeSpan.FromSeconds(Pick(0, 2)) } },
            _ => spec with { Replicas = Pick<ulong>(1, 2, 3, 4) },
        };

    private ServiceSpec WithPort(ServiceSpec spec, int published)
    {
        var others = (spec.Endpoint?.Ports ?? []).RemoveAll(port => port.PublishedPort == published);
        var port = new PortConfig { PublishedPort = published, TargetPort = Pick(80, 90) };
        return spec with { Endpoint = new() { Ports = _random.Next(3) == 0 ? others : others.Add(port) } };
    }

    private void Update(string what, Func<ServiceSpec, ServiceSpec> change)
    {
        var spec = _law.Asked = change(Service.Spec);
        var (labels, ports) = (string.Concat(spec.Annotations.Labels), spec.Endpoint?.Ports.Select(port => port.PublishedPort) ?? []);
        var text = $"{what}: {spec.Task.Container.Image} x{spec.Replicas} {spec.Update!.FailureAction} {labels} {string.Join(' ', ports)}";
        Do(text, () => _user.Update(Name, _ => spec));
    }

    private void ReturnTo(int revision) => Do($"roll back to {revision}", () => _user.RollBack(Name, revision));

    private void Drain(Machine machine)
    {
        Do($"drain {machine.Id}", () => _user.Set(machine, NodeAvailability.Drain));
        Wait(Pick(3, 15, 40));
        Do($"activate {machine.Id}", () => _user.Set(machine, NodeAvailability.Active));
    }

    private void Crash(Machine machine)
    {
        Do($"crashes on {machine.Id}, and an election", () =>
            world.Call(() => machine.Executor.Running.ToList().ForEach(id => machine.Executor.Kill(id, 1)))
        );
        world.Lead(_random.Next(3));
    }

    private void Wait(int seconds)
    {
        world.Run(TimeSpan.FromSeconds(seconds, milliseconds: 1));
        _law.Check();
    }

    private void Do(string what, Action act)
    {
        Log.Add($"{world.Time.Elapsed} {what}");
        try
        {
            act();
        }
        catch (ControlException refusal)
        {
            Log.Add($"  refused: {refusal.Message}");
        }
    }

    private string GoodImage() => $"{Pick("image", SimulatedImages.Slow)}:{++_version}";

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];
}
