using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Features.Volumes;

/// <summary>Gives each anonymous volume that a service keeps a record, by which it is treated like a named one from then on.</summary>
internal sealed class AnonymousVolumeLoop : ControlLoop
{
    internal override string Name => "anonymous volumes";

    internal static bool IsRecorded(VolumeMap map, Service service, AnonymousVolume seen) =>
        map.Named(seen.Name).Any() && Adopted(map, service, seen) is null;

    internal override void Observe(StoreCommit commit) =>
        Mark(commit.Changes.SelectMany(change => ServicesOf(commit.View, change)).OfType<string>());

    protected override void Begin(StoreView view) => Mark(view.Services.Select(service => service.Id));

    protected override void Decide(string key, StoreView view, ChangeBatch batch, DateTimeOffset now)
    {
        if (view.Services.Find(key) is { } service)
        {
            var map = new VolumeMap(view);
            AnonymousVolumes.KeptBy(map, service).ForEach(volume => Record(map, service, volume, batch));
        }
    }

    /// <summary>The scheduler waits for these records, so each new task counts too.</summary>
    private static IEnumerable<string?> ServicesOf(StoreView view, StoreChange change) =>
        (change.Old, change.New) switch
        {
            (null, SwarmTask task) when task.IsSingle || task.ServiceLabels.ContainsKey(StackName.Label) => [task.ServiceId],
            (_, SwarmTask { Status.Container.AnonymousMounts.Length: > 0 } task) => [task.ServiceId],
            (_, Service service) => [service.Id],
            (ServiceVolume volume, null) => volume.Users.Select(user => view.Services.FindByName(user.ServiceName)?.Id),
            _ => [],
        };

    private static void Record(VolumeMap map, Service service, AnonymousVolume seen, ChangeBatch batch)
    {
        var user = new VolumeUser { ServiceName = service.Spec.Annotations.Name, Slot = seen.Mount.Slot };
        var former = map.KeptBy(service).FirstOrDefault(volume => volume.Anonymous!.Target == seen.Mount.Target);
        var mount = seen.Mount with { Repository = RemovedService.RepositoryOf(service.Spec.Task.Container.Image) };
        var hasUser = former?.Users.Any(other => other.ServiceName == user.ServiceName) == true;
        if (former?.Name == seen.Name && !(hasUser && former.Anonymous!.Repository == mount.Repository))
        {
            // The image has changed, or an older leader has found no mount with the volume's name.
            batch.Update(former with { Users = hasUser ? former.Users : former.Users.Add(user), Anonymous = mount });
        }

        if (former is null && Adopted(map, service, seen) is { } named)
        {
            batch.Update(named with { Anonymous = mount });
        }

        if (map.Named(seen.Name).Any() || !batch.HasRoom(2))
        {
            return;
        }

        if (former is not null)
        {
            batch.Update(former with { Anonymous = null });
        }

        batch.Create(
            new ServiceVolume
            {
                Id = $"{seen.Name}~1",
                Name = seen.Name,
                NodeId = seen.NodeId,
                Users = [user],
                Anonymous = mount,
                Recoveries = map.View.Cluster?.Recoveries ?? 0,
            }
        );
    }

    /// <summary>Returns the record of a volume that a mount has come to name. A rollback needs to know that it was anonymous.</summary>
    private static ServiceVolume? Adopted(VolumeMap map, Service service, AnonymousVolume seen) =>
        map.UsedBy(service).FirstOrDefault(volume => volume.Name == seen.Name && volume.Anonymous is null);
}
