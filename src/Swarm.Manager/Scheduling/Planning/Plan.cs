using Swarm.Manager.Allocation;
using Swarm.Manager.Scheduling.Ranking;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;

namespace Swarm.Manager.Scheduling.Planning;

/// <summary>What the scheduler has decided for one transaction.</summary>
/// <param name="Admitted">The groups that are no longer due. Those that a full plan has not reached still are.</param>
internal sealed record Plan(IReadOnlyList<Decision> Decisions, IReadOnlyList<WaitingGroup> Admitted, Remainder Remainder);

/// <param name="Task">The task as it is stored.</param>
internal closed record Decision(SwarmTask Task)
{
    internal abstract bool ChangesTask { get; }

    /// <param name="Assigned">The task with its node, the reason for that, and the generic resources and data that it gets there.</param>
    /// <param name="Volumes">The records that must be written with it.</param>
    internal sealed record Assign(SwarmTask Task, SwarmTask Assigned, IReadOnlyList<ServiceVolume> Volumes) : Decision(Task)
    {
        internal override bool ChangesTask => true;
    }

    /// <param name="LosesPlace">Whether the task gives up the place that its slot has kept.</param>
    internal sealed record Wait(SwarmTask Task, WaitReason Reason, bool LosesPlace, WakeOn WakeOn) : Decision(Task)
    {
        internal override bool ChangesTask => LosesPlace || Reason.IsNewTo(Task) || LosesAddresses;

        internal bool LosesAddresses => UnplacedTasks.MustGiveBack(Task, Reason.Obstacle);
    }
}

/// <summary>What can end the wait of a task, or change its reason. Each value includes those before it.</summary>
internal enum WakeOn
{
    /// <summary>A service on which it depends changes.</summary>
    Dependency,

    /// <summary>A node changes, or gets enough room for it.</summary>
    Room,

    /// <summary>Its service or any data changes, or a task leaves a node that meets its constraints.</summary>
    SlotOrData,

    /// <summary>It has waited beside claims, which the next plan must derive again.</summary>
    NextPlan,
}

/// <summary>The work that did not fit into a plan, so that the order holds across transactions.</summary>
/// <param name="Turns">The unfinished turns, in order.</param>
internal sealed record Remainder(IReadOnlyList<Turn> Turns, CachedSpread? Spread)
{
    internal static readonly Remainder None = new([], null);
}

/// <summary>The ranks of a group that has filled a plan. The next plan uses them up, which saves it from ranking all nodes again.</summary>
/// <param name="TableVersion">The version that the table has if that plan's assignments are its only changes.</param>
internal sealed record CachedSpread(WaitingGroup Group, Spread Spread, long TableVersion);
