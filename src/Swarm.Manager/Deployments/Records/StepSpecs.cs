using Swarm.Manager.History;
using Swarm.Model;

namespace Swarm.Manager.Deployments.Records;

/// <summary>Makes the steps of a deployment.</summary>
internal static class StepSpecs
{
    /// <summary>Returns whether the service has the release of this revision. A restart is no other release.</summary>
    internal static bool HasRelease(Service service, int revision) =>
        service.History.Current == revision
        || (RevisionArchive.SpecOf(service, revision) is { } given && !SpecParts.IsOtherRelease(given, service.Spec));

    /// <summary>Returns a step that leaves a service's spec as it is.</summary>
    internal static DeploymentStep Of(Service service, StepAction action) =>
        new()
        {
            Name = service.Spec.Annotations.Name,
            ServiceId = service.Id,
            Action = action,
            State = action == StepAction.None ? StepState.Done : StepState.Waiting,
            IsJob = StackJobs.IsJob(service.Spec),
            From = service.History.Current,
            To = service.History.Current,
            FromImage = service.Spec.Task.Container.Image,
            ToImage = service.Spec.Task.Container.Image,
            IsBuilt = service.Spec.Annotations.Labels.ContainsKey(ProjectLabels.Built),
        };

    /// <param name="service">Is <c>null</c> if the step creates it.</param>
    internal static DeploymentStep Applying(Service? service, ServiceSpec spec)
    {
        var hasSettings = service is not null && SpecParts.Changed(service.Spec, spec).Any(part => part.Of == PartOf.Settings);
        return new()
        {
            Name = spec.Annotations.Name,
            ServiceId = service?.Id ?? "",
            Action = StepAction.Apply,
            IsJob = StackJobs.IsJob(spec),
            From = service?.History.Current ?? 0,
            FromImage = service?.Spec.Task.Container.Image ?? "",
            ToImage = spec.Task.Container.Image,
            IsBuilt = spec.Annotations.Labels.ContainsKey(ProjectLabels.Built),
            Staged = spec,
            SettingsBefore = hasSettings ? service!.Spec with { Task = new() } : null,
            SettingsAfter = hasSettings ? spec with { Task = new() } : null,
        };
    }
}
