using Swarm.Model;
using Swarm.Simulation.World;

namespace Swarm.Simulation.Checks;

/// <summary>
/// Law 18: a slot that could serve does so within a bounded time, with the revision that the user expects. It knows what a user knows: the
/// commands, Docker's fields and the images that answer. It never reads the records of revisions.
/// </summary>
internal sealed class RevisionLaw(SimulatedCluster world, string name)
{
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(5);

    /// <summary>After this long in all slots, a user takes a version for the one that works.</summary>
    private static readonly TimeSpan Trust = TimeSpan.FromSeconds(40);

    private readonly List<string> _trusted = [];

    /// <summary>The last trusted image, and those that the user has asked for since.</summary>
    private readonly HashSet<string> _expected = [];
    private string? _completed;

    /// <summary>Whether no fault can excuse a pause or a rollback.</summary>
    internal bool MustSucceed { get; set; }

    private Service Service => world.Store.View.Services.FindByName(name)!;

    private string Image => Service.Spec.Task.Container.Image;

    private List<SwarmTask> Serving => [.. world.Machines.SelectMany(machine => machine.Executor.Serving)];

    private List<SwarmTask> Live => [.. world.Store.View.Tasks.Where(task => task.DesiredState <= TaskState.Running)];

    private int Slots => Service.Spec.Mode == ServiceMode.Global ? world.Machines.Count : (int)Service.Spec.Replicas;

    internal void OnRelease()
    {
        var target = Service.PreviousSpec?.Task.Container.Image;
        Require(_expected.Count > 1 ? _trusted.Contains(target!) : target == _trusted[^1], $"a rollback would lead to {target}");
        Ask();
    }

    internal void OnRollback()
    {
        Require(_trusted.Contains(Image), $"the rollback leads to {Image}, which never worked");
        Ask();
    }

    /// <summary>Lets time pass, and checks each new state of the store.</summary>
    internal void Watch(TimeSpan time)
    {
        var seen = -1L;
        world.Run(time, () =>
        {
            if (seen != world.Store.View.Index)
            {
                seen = world.Store.View.Index;
                Check();
            }

            return false;
        });
    }

    internal void Settle()
    {
        var limit = world.Time.Elapsed + Bound;
        while (Difference() is { } difference)
        {
            Require(world.Time.Elapsed < limit, difference);
            Watch(TimeSpan.FromSeconds(1));
        }

        if (Serving.Count == Slots && Serving.TrueForAll(task => task.Spec.Container.Image == Image))
        {
            Watch(Trust);
            _trusted.Add(Image);
            _expected.Clear();
            _expected.Add(Image);
        }
    }

    private static bool IsSound(TaskSpec spec) =>
        !SimulatedImages.Bad.Contains(SimulatedImages.NameOf(spec)) && spec.Placement.Constraints.IsEmpty;

    private void Ask()
    {
        _expected.Add(Image);
        _completed = null;
    }

    private void Check()
    {
        Require(_completed is null || _completed == Image, $"the completed update to {_completed} was undone");
        _completed ??= Service.UpdateStatus?.State == UpdateState.Completed ? Image : null;
        Require(
            _expected.Count == 0 || Live.TrueForAll(task => _expected.Contains(task.Spec.Container.Image)),
            "a replaced version is back"
        );
        Require(
            Live.Where(task => task.PredecessorId.Length == 0)
                .CountBy(task => task.Slot > 0 ? $"{task.Slot}" : task.NodeId)
                .All(slot => slot.Value == 1),
            "a slot has two holders"
        );
    }

    private string? Difference()
    {
        var state = Service.UpdateStatus?.State;
        var isPaused = state is UpdateState.Paused or UpdateState.RollbackPaused;
        if (state is UpdateState.Updating or UpdateState.RollbackStarted || (MustSucceed && state != UpdateState.Completed))
        {
            return "the update has not ended";
        }

        var sound = Live.Where(task => IsSound(task.Spec)).Select(task => task.Id);
        if (Live.Count != Slots || !Serving.Select(task => task.Id).ToHashSet().SetEquals(sound))
        {
            return $"{Serving.Count} of {Slots} slots serve";
        }

        return isPaused || Live.TrueForAll(task => task.Spec.Container.Image == Image && IsSound(task.Spec))
            ? null
            : $"not all run {Image}";
    }

    private void Require(bool holds, string otherwise)
    {
        if (!holds)
        {
            var tasks = Live.Select(task => $"\n  {task.Spec.Container.Image} {Convergence.Describe(task)}");
            throw new InvariantException(
                $"law 18 at {world.Time.Elapsed}: {otherwise} ({Service.UpdateStatus?.Message}){string.Concat(tasks)}"
            );
        }
    }
}
