using Microsoft.Extensions.Logging;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Cron;
using Swarm.Manager.Features.Rebalancing;
using Swarm.Manager.Features.Scaling;
using Swarm.Manager.Features.Sites;
using Swarm.Manager.Features.Updates;
using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Features.Volumes.Moves;
using Swarm.Manager.Features.Volumes.Switching;
using Swarm.Manager.Labels;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;

namespace Swarm.Manager.Features;

/// <summary>Lists the checks, warnings and loops for the labels of services. The README beside this file explains how to add one.</summary>
public static class LabelFeatures
{
    private static readonly Feature[] All =
    [
        new(spec => DependencyLabel.Parse(spec.Annotations.Labels.GetValueOrDefault(DependencyLabel.Name))),
        new(spec => DiscoveryLabel.Check(spec.Annotations.Labels)),
        new(spec => ConnectionsLabel.Check(spec.Annotations.Labels)),
        new(Deadlines.Check),
        new(CanaryLabel.Check) { Warn = (spec, _) => CanaryLabel.Warning(spec) },
        new(spec => RebalanceLabel.Parse(spec.Annotations.Labels.GetValueOrDefault(RebalanceLabel.Name)))
        {
            Lead = term => term.RunAsync(new RebalancingLoop()),
        },
        new(spec => CronSettings.Of(spec))
        {
            Warn = (spec, before) => before is null ? CronSettings.WarningOf(spec) : null,
            Lead = term => term.RunAsync(new CronLoop(term.Time)),
        },
        new(spec => ScaleLabels.Parse(spec))
        {
            Warn = ScaleRule.Warning,
            Lead = term => term.RunOutsideAsync("autoscaler", outside => new Autoscaler(term.Store, outside.Nodes, term.Time).RunAsync),
        },
        new(spec => UpdateSettings.Of(spec)) { Lead = UpdateImagesAsync },
        new(spec => SiteLabels.Parse(spec))
        {
            Lead = term => Task.WhenAll(RenewCertificatesAsync(term), term.RunAsync(new CertificateFollower())),
        },
        new(AccessLabels.Check),
        new(VolumeLabel.Check) { Warn = VolumeWarnings.Of, Lead = MoveVolumesAsync },
        new(StandbySettings.Check)
        {
            Lead = term =>
                term.RunAsync("standby copies", new StandbyKeeper(term.Store, term.Volumes, term.Conditions, term.Time).RunAsync),
        },
        new(SwitchSettings.Check) { Lead = SwitchToStandbysAsync },
    ];

    /// <summary>Returns the warnings for a valid spec that probably does not do what the user wants.</summary>
    /// <param name="before">The current spec, or <c>null</c> for a new service.</param>
    public static IEnumerable<string> Warnings(ServiceSpec spec, ServiceSpec? before) =>
        All.Select(feature => feature.Warn(spec, before))
            .OfType<string>()
            .Concat(SocketMounts.Warnings(spec))
            .Concat(MistypedLabels.Warnings(spec))
            .Concat(MisplacedLabels.Warnings(spec));

    /// <exception cref="ControlException">A label is invalid.</exception>
    internal static void Check(ServiceSpec spec)
    {
        try
        {
            Array.ForEach(All, feature => feature.Check(spec));
        }
        catch (FormatException e)
        {
            throw ControlException.Invalid(e.Message);
        }
    }

    internal static Task LeadAsync(LeaderTerm term) => Task.WhenAll(All.Select(feature => feature.Lead(term)));

    private static Task UpdateImagesAsync(LeaderTerm term) =>
        term.RunOutsideAsync("image updates", outside =>
            new ImageUpdateLoop(term.Store, outside.Follower, term.Time, term.Loggers.CreateLogger<ImageUpdateLoop>()).RunAsync
        );

    private static Task RenewCertificatesAsync(LeaderTerm term) =>
        term.RunOutsideAsync("site certificates", outside =>
            new CertificateLoop(term.Store, term.Time, term.Random, term.Loggers.CreateLogger<CertificateLoop>())
            {
                Proxy = outside.WebProxy,
                Conditions = term.Conditions,
            }.RunAsync
        );

    private static Task MoveVolumesAsync(LeaderTerm term)
    {
        var (store, time, nodes) = (term.Store, term.Time, term.Volumes);
        return Task.WhenAll(
            term.RunAsync(new MovePlanningLoop()),
            term.RunAsync("volume locator", new VolumeLocator(store, nodes, time).RunAsync),
            term.RunAsync("volume mover", new VolumeMover(store, nodes, term.Supervisor, time).RunAsync),
            term.RunAsync("volume installer", new CopyInstaller(store, nodes, term.Conditions, time).RunAsync),
            term.RunAsync("volume sweeper", new CopySweeper(store, nodes, term.Conditions, time).RunAsync)
        );
    }

    private static Task SwitchToStandbysAsync(LeaderTerm term)
    {
        var control = new VolumeControl(term.Store, term.Volumes, term.Time);
        return term.RunAsync("standby switcher", new StandbySwitcher(term.Store, control, term.Conditions, term.Time).RunAsync);
    }

    /// <param name="Check">Throws a <see cref="FormatException"/> for the user if a label of the feature is invalid.</param>
    private sealed record Feature(Action<ServiceSpec> Check)
    {
        /// <summary>Gets the new spec and the current one.</summary>
        public Func<ServiceSpec, ServiceSpec?, string?> Warn { get; init; } = (_, _) => null;

        /// <summary>Runs the feature's loops until the term ends.</summary>
        public Func<LeaderTerm, Task> Lead { get; init; } = _ => Task.CompletedTask;
    }
}
