using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Team;

/// <summary>The files of a <see cref="Shop"/> with the edits that let a deployment go wrong in each way.</summary>
internal sealed record TeamFiles(Shop Shop)
{
    internal const string Report = "shop_report",
        Search = "shop_search";

    /// <summary>The ports that worker and services outside the stack compete for.</summary>
    internal static readonly int[] Ports = [8080, 8081];

    private bool HasCanary { get; init; }

    private bool NeedsDisk { get; init; }

    private int? Port { get; init; }

    /// <summary>The image of a service that comes and goes.</summary>
    private string? SearchImage { get; init; }

    internal static TeamFiles Sound { get; } = new(new Shop(Version: 0));

    /// <summary>Images without a tag are built. Everybody builds them under the same names.</summary>
    internal List<ServiceSpec> Specs
    {
        get
        {
            var specs = Shop.Specs;
            var (web, worker) = (specs[2], specs[3]);
            web = HasCanary ? Operator.WithLabel(web, "swarm.update.canary", "1") : web;
            specs[2] = NeedsDisk ? Operator.WithConstraint(web, "node.labels.disk==ssd") : web;
            specs[3] = Port is { } port ? Publishing(worker, port) : worker;
            var report = Shop.Spec(Report, "image:0", dependency: null) with { Mode = ServiceMode.ReplicatedJob, TotalCompletions = 1 };
            specs.Add(Operator.WithLabel(report, CronLabel.Name, "* * * * *"));
            specs.AddRange(SearchImage is null ? [] : [Shop.Spec(Search, $"{SearchImage}:0", $"{Shop.Database}:service_healthy")]);
            return specs.ConvertAll(spec =>
                Operator.WithImage(spec, spec.Task.Container.Image.Replace(":0", "", StringComparison.Ordinal))
            );
        }
    }

    internal static TeamFiles Any(Random random)
    {
        var shop = new Shop(Version: 0)
        {
            DatabaseImage = Rarely($"{SimulatedImages.Slow}:1", "database:2", $"{SimulatedImages.Crashing}:1") ?? "database:1",
            JobImage = Pick(
                "job",
                "job",
                "job",
                SimulatedImages.LongJob,
                Rarely(SimulatedImages.FailingJob, SimulatedImages.EndlessJob) ?? "job"
            ),
            Retries = Pick(RestartCondition.OnFailure, RestartCondition.None),
            WebImage = Pick("image", "image", "image", SimulatedImages.Slow, SimulatedImages.Crashing, SimulatedImages.Unhealthy),
            OnFailure = Pick(FailureAction.Rollback, FailureAction.Rollback, FailureAction.Pause),
        };
        return new(shop)
        {
            HasCanary = random.Next(5) == 0,
            NeedsDisk = random.Next(8) == 0,
            Port = random.Next(2) == 0 ? Pick(Ports) : null,
            SearchImage = Pick(null, null, "image", SimulatedImages.Crashing),
        };

        T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];
        string? Rarely(params string[] choices) => random.Next(5) == 0 ? Pick(choices) : null;
    }

    internal static ServiceSpec Publishing(ServiceSpec spec, int port) =>
        spec with
        {
            Endpoint = new() { Ports = [new() { PublishedPort = port, TargetPort = 80 }] },
        };

    public override string ToString() => $"{Shop}, canary {HasCanary}, disk {NeedsDisk}, port {Port}, search {SearchImage}";
}
