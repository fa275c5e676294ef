using System.Diagnostics;
using Swarm.Manager.Scheduling.Planning;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Features.Volumes.Moves;

/// <summary>Turns the locations of one round into a transaction.</summary>
internal sealed class LocationWrites(VolumeMap map, StoreTransaction? transaction = null)
{
    /// <summary>A task may wait for several volumes, but a transaction can change it only once.</summary>
    private readonly HashSet<string> _explained = new(StringComparer.Ordinal);

    internal StoreTransaction Transaction { get; } = transaction ?? new();

    internal void Add(SwarmTask task, string name, Location location)
    {
        switch (location)
        {
            case Location.Join(var volume):
                Transaction.Update(Enter(task, volume));
                break;
            case Location.Return(var volume):
                Transaction.Update(Enter(task, volume));
                break;
            case Location.Follow(var volume):
                Transaction.Update(Enter(task, volume));
                break;
            case Location.Create(var volume):
                Transaction.Create(Enter(task, volume));
                break;
            case Location.Wait(var silent):
                Explain(task, VolumeTexts.Searching(map, name, silent));
                break;
            default:
                throw new UnreachableException();
        }
    }

    /// <summary>Takes a task from its former record, and returns its new one with it.</summary>
    private ServiceVolume Enter(SwarmTask task, ServiceVolume volume)
    {
        var others = volume.Users.Where(user =>
            user.ServiceName != task.ServiceName && map.View.Services.FindByName(user.ServiceName) is not null
        );
        var entered = volume with { Users = [.. others, new VolumeUser { ServiceName = task.ServiceName, Slot = task.Slot }] };
        if (map.Find(task, volume.Name) is not { } former || former.Id == volume.Id)
        {
            return entered;
        }

        // An unwritten volume ends with its last user.
        if (map.IsUnwritten(former) && !former.IsSwitching() && map.UsersOf(former).All(user => user.ServiceName == task.ServiceName))
        {
            Transaction.Delete(former);
            return entered with { OutdatedNodeIds = [.. entered.OutdatedNodeIds.Union([former.NodeId])] };
        }

        Transaction.Update(former with { Users = former.Users.RemoveAll(user => user.ServiceName == task.ServiceName) });
        return entered;
    }

    /// <summary>Leaves the reasons of other loops alone, which would write them again.</summary>
    private void Explain(SwarmTask task, string reason)
    {
        var hasNoOtherReason = task.Status is { Error: "" } or { Obstacle: TaskObstacle.VolumeSearch };
        if (_explained.Add(task.Id) && task.IsPending && hasNoOtherReason && task.Status.Error != reason)
        {
            Transaction.Update(new WaitReason(TaskObstacle.VolumeSearch, reason).ApplyTo(task));
        }
    }
}
