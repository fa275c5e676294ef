using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Dependencies;
using Swarm.Manager.History;
using Swarm.Manager.Loops;
using Swarm.Manager.Migrations;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Features.Sites;

/// <summary>Restarts the services that mount a certificate from ACME with its successor (docs/reference/sites.md).</summary>
internal sealed class CertificateFollower : ControlLoop
{
    private const string Author = "certificate renewal";

    /// <summary>The end of a deployment, an owner's consent and the start of a certificate do not change the service itself.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    internal override string Name => "mounted certificates";

    protected override void Begin(StoreView view) => Mark(CertificateMounts.PossibleUsers(view).Select(service => service.Id));

    internal override void Observe(StoreCommit commit)
    {
        if (commit.Changes.Any(change => change.New is Secret secret && CertificateMounts.IsIssued(secret)))
        {
            Begin(commit.View);
        }

        Mark(commit.Changes.Select(change => change.New).OfType<Service>().Where(CertificateMounts.MayUse).Select(service => service.Id));
    }

    protected override void Decide(string key, StoreView view, ChangeBatch batch, DateTimeOffset now)
    {
        if (view.Services.Find(key) is not { } found || !CertificateMounts.MayUse(found) || !CertificateMounts.Of(view, found.Spec).Any())
        {
            return;
        }

        MarkWithin(key, Interval);
        var service = OlderServices.Adopted(found);
        if (!IsBusy(view, service) && CertificateMounts.Successors(view, service.Spec) is { Count: > 0 } successors)
        {
            batch.Update(Restarted(Exchanged(service, successors), now));
        }
    }

    /// <summary>A restart would put a release into service that is on trial, has failed, or was never admitted.</summary>
    private static bool IsBusy(StoreView view, Service service) =>
        view.RunningDeploymentOf(service) is not null
        || (service.Job is null && (RollingUpdate.Unfinished(service) ?? DependencyGate.Reason(view, service)) is not null);

    /// <summary>All revisions change, so that they differ from each other as before, and none leads back to the old certificate.</summary>
    private static Service Exchanged(Service service, Dictionary<string, Secret> successors) =>
        service with
        {
            Spec = CertificateMounts.With(service.Spec, successors),
            PreviousSpec = service.PreviousSpec is { } previous ? CertificateMounts.With(previous, successors) : null,
            History = RevisionArchive.Rewrite(service, (revision, spec) =>
                revision with
                {
                    Spec = Codec.Serialize(CertificateMounts.With(spec, successors)),
                }
            ),
        };

    /// <summary>A job only gets a new version of its spec.</summary>
    private static Service Restarted(Service service, DateTimeOffset now)
    {
        if (service.Job is not null)
        {
            return Revisions.Change(service, service.Spec, Author, now);
        }

        return DependencyGate.Admitted(Revisions.Restart(service, Author, now));
    }
}
