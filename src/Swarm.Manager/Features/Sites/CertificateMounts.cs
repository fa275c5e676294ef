using Swarm.Manager.Control.Requests;
using Swarm.Manager.History;
using Swarm.Model;
using Swarm.Security.Certificates;
using Swarm.Store;

namespace Swarm.Manager.Features.Sites;

/// <summary>Finds the certificates from ACME that services mount as secrets, and those that replace them.</summary>
internal static class CertificateMounts
{
    private static readonly TableIndex<Service> WithSecrets = TableIndex<Service>.Where(MayUse);

    internal static IEnumerable<Service> PossibleUsers(StoreView view) => view.Services.In(WithSecrets);

    /// <summary>A command of `service run` cannot be updated.</summary>
    internal static bool MayUse(Service service) =>
        service is { PendingDelete: false, Run: null, Spec.Task.Container.Secrets.IsDefaultOrEmpty: false };

    internal static IEnumerable<Secret> Of(StoreView view, ServiceSpec spec) =>
        spec.Task.Container.Secrets.Select(used => view.Secrets.Find(used.Id)).OfType<Secret>().Where(IsIssued);

    /// <summary>Returns the secrets of a task that runs.</summary>
    internal static IEnumerable<FileReference> HeldBy(SwarmTask? task) =>
        task is { Status.State: TaskState.Running } ? task.Spec.Container.Secrets : [];

    internal static bool IsIssued(Secret secret) =>
        SiteCertificate.IsLabelled(secret) && secret.Annotations.Labels.ContainsKey(SiteCertificate.DirectoryLabel);

    /// <summary>Returns the successors of a spec's certificates, by the ids of those. Without consent, a service gets no new key.</summary>
    internal static Dictionary<string, Secret> Successors(StoreView view, ServiceSpec spec)
    {
        Dictionary<string, Secret> successors = [];
        foreach (var mounted in SiteCertificate.Read(Of(view, spec)))
        {
            var host = mounted.Secret.Annotations.Labels[SiteCertificate.Label];
            var issued = view.Secrets.Where(secret => IsIssued(secret) && secret.Annotations.Labels[SiteCertificate.Label] == host);
            var best = SiteCertificate.Best(
                SiteCertificate.Read(issued),
                host,
                view.TimeOfDay(view.Now),
                SiteCatalog.SettingsOf(view).AcmeDirectory
            );
            if (best is not null && best.Secret.Id != mounted.Secret.Id)
            {
                successors[mounted.Secret.Id] = best.Secret;
            }
        }

        return successors.Count == 0 || SiteConsent.AllowsKeys(view, With(spec, successors)) ? successors : [];
    }

    /// <summary>Returns a requested spec with the current certificates, so that a client which names another one takes none back.</summary>
    /// <param name="before">What the service mounts already is left to <see cref="CertificateFollower"/>.</param>
    internal static ServiceSpec Resolve(StoreView view, ServiceSpec spec, ServiceSpec? before)
    {
        var successors = Successors(view, spec);
        foreach (var kept in before?.Task.Container.Secrets ?? [])
        {
            successors.Remove(kept.Id);
        }

        return successors.Count == 0 ? spec : With(spec, successors);
    }

    internal static ServiceSpec With(ServiceSpec spec, Dictionary<string, Secret> successors)
    {
        var secrets = spec.Task.Container.Secrets.Select(used =>
            successors.TryGetValue(used.Id, out var next) ? used with { Id = next.Id, Name = next.Annotations.Name } : used
        );
        return spec with { Task = spec.Task with { Container = spec.Task.Container with { Secrets = [.. secrets] } } };
    }

    /// <summary>Returns the ids of all secrets that a task has, or that a rollback or a deployment may give to one.</summary>
    internal static HashSet<string> NeededSecrets(StoreView view)
    {
        var ofServices = view.Services.SelectMany(SpecsOf).Concat(view.StagedServices().Select(staged => staged.Spec));
        var tasks = view.Tasks.Where(task => task.DesiredState <= TaskState.Running || !task.Status.State.IsTerminal());
        var specs = ofServices.OfType<ServiceSpec>().Select(spec => spec.Task).Concat(tasks.Select(task => task.Spec));
        return [.. specs.SelectMany(spec => spec.Container.Secrets).Select(used => used.Id)];

        static IEnumerable<ServiceSpec?> SpecsOf(Service service) =>
            [service.Spec, service.PreviousSpec, .. service.History.Revisions.Select(RevisionArchive.Read)];
    }
}
