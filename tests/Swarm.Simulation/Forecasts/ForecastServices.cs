using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Forecasts;

/// <summary>Draws services with all that restricts their placement. Their deadlines are short, so that the cluster is soon quiet.</summary>
internal sealed class ForecastServices(Random random)
{
    internal const string Stack = "app";

    internal static readonly string[] Kinds =
    [
        "web",
        "api",
        "front",
        "zoned",
        "agent",
        "db",
        "report",
        "ring",
        "cache",
        "wiki",
        "files",
        "job",
    ];

    private static readonly Mount Uploads = new()
    {
        Type = MountType.Bind,
        Source = "/srv/uploads",
        Target = "/uploads",
    };

    internal static string KindOf(ServiceSpec spec) => spec.Annotations.Name.Split('_')[^1];

    internal ServiceSpec New(string kind, bool isInStack)
    {
        var prefix = isInStack ? $"{Stack}_" : "";
        var spec = RoomWorkload.Spec(prefix + kind, ReplicasOf(kind), Share());
        spec = kind switch
        {
            "api" => WithPlacement(spec, new() { MaxReplicasPerNode = (ulong)random.Next(1, 3) }),
            "front" => RoomWorkload.WithHostPort(spec),
            "zoned" => RoomWorkload.OverZones(spec),
            "agent" => spec with { Mode = ServiceMode.Global },
            "db" or "report" => WithVolume(spec, $"{prefix}data"),
            "ring" => WithVolume(spec, prefix + "ring-{{.Task.Slot}}"),
            "cache" => Operator.WithLabel(WithVolume(spec, $"{prefix}cache"), VolumeLabel.Name, VolumeLabel.Shared),
            "wiki" => Operator.WithImage(spec, "volume:1"),
            "files" => WithPlacement(WithMount(spec, Uploads), new() { MaxReplicasPerNode = 1 }),
            "job" => spec with { Mode = ServiceMode.ReplicatedJob, TotalCompletions = spec.Replicas },
            _ => spec,
        };
        spec = Operator.WithLabel(Operator.WithLabel(spec, "swarm.drain.timeout", "40s"), UpdateDeadline.Label, "20s");
        spec = isInStack ? Operator.WithLabel(spec, StackName.Label, Stack) : spec;
        return random.Next(5) == 0 ? Constrained(WithUpdates(spec)) : WithUpdates(spec);
    }

    internal ServiceSpec Scaled(ServiceSpec spec) =>
        spec.Mode == ServiceMode.Replicated ? spec with { Replicas = random.Next(8) == 0 ? 0 : (ulong)ReplicasOf(KindOf(spec)) } : spec;

    /// <summary>Returns the spec with another task, and sometimes with other settings.</summary>
    internal ServiceSpec Changed(ServiceSpec spec)
    {
        spec = spec with { Task = spec.Task with { ForceUpdate = spec.Task.ForceUpdate + 1 } };
        return random.Next(6) switch
        {
            0 => spec with { Task = spec.Task with { Reservations = RoomWorkload.Spec("any", 1, Share()).Task.Reservations } },
            1 => Constrained(spec),
            2 => WithUpdates(spec),
            3 => Scaled(spec),
            _ => spec,
        };
    }

    private static ServiceSpec WithPlacement(ServiceSpec spec, Placement placement) =>
        spec with
        {
            Task = spec.Task with { Placement = placement },
        };

    private static ServiceSpec WithVolume(ServiceSpec spec, string name) =>
        WithMount(spec, VolumeWorkload.Spec("any", 1, name).Task.Container.Mounts[0]);

    private static ServiceSpec WithMount(ServiceSpec spec, Mount mount) =>
        spec with
        {
            Task = spec.Task with { Container = spec.Task.Container with { Mounts = [mount] } },
        };

    private int Share() => random.Next(2) * random.Next(5, 45);

    private int ReplicasOf(string kind) =>
        kind switch
        {
            "db" or "report" or "agent" => 1,
            "wiki" or "files" or "job" => random.Next(1, 3),
            "ring" or "cache" => random.Next(2, 4),
            _ => random.Next(1, 7),
        };

    private ServiceSpec Constrained(ServiceSpec spec) =>
        Operator.WithConstraint(spec, $"node.labels.zone{(random.Next(2) == 0 ? "==" : "!=")}zone{random.Next(3)}");

    private ServiceSpec WithUpdates(ServiceSpec spec)
    {
        var update = new UpdateConfig
        {
            Parallelism = random.GetItems<ulong>([1, 1, 1, 2, 0], 1)[0],
            Order = random.Next(3) == 0 ? UpdateOrder.StartFirst : UpdateOrder.StopFirst,
            FailureAction = random.Next(3) == 0 ? FailureAction.Rollback : FailureAction.Pause,
            Monitor = TimeSpan.FromSeconds(1),
        };
        return spec.Mode.IsJob() ? spec : spec with { Update = update };
    }
}
