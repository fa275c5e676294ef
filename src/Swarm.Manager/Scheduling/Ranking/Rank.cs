using System.Globalization;
using System.Runtime.CompilerServices;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;

namespace Swarm.Manager.Scheduling.Ranking;

/// <summary>
/// Measures how crowded a node is for a task; lower is better. A task is added where the rank is lowest, removed where it is highest, and
/// moved only if that <see cref="SpreadsBetterThan">spreads</see> its service better. The parts count in the order of the parameters.
/// </summary>
/// <param name="OfBranches">Number of tasks of the service in each branch of its preferences that has the node, outermost first.</param>
/// <param name="OfService">Number of tasks of the service on the node.</param>
/// <param name="Seeded">The node's position in the order that a chaos run has drawn, or 0.</param>
/// <param name="Load">
/// The share of the node's CPUs or memory that is reserved, in tenths. Of the resources that the task reserves, the fuller one counts.
/// </param>
/// <param name="Active">Number of tasks of all services on the node.</param>
internal readonly record struct Rank(Doubt Doubt, int[] OfBranches, int OfService, int Seeded, int Load, int Active, string NodeId)
    : IComparable<Rank>
{
    /// <summary>A chaos run adds a last preference for such a label, so that its seed decides the layout, and not the timing.</summary>
    private const string SeededPreference = "node.labels.swarm.chaos.rank.";

    /// <summary>Returns the rank among the nodes of the same innermost branch.</summary>
    internal static Rank Of(NodeInfo node, SwarmTask task, DateTimeOffset now) =>
        new(
            node.DoubtAbout(task, now),
            [],
            node.ActiveOf(task.ServiceId),
            SeededOf(node, task),
            LoadKind.Of(task.Spec.Reservations).Of(node),
            node.Active,
            node.Id
        );

    /// <summary>Returns the rank one level further out, for a branch with that many tasks of the service.</summary>
    internal Rank Within(int tasks) => this with { OfBranches = [tasks, .. OfBranches] };

    internal bool SpreadsBetterThan(Rank other) =>
        FirstOtherBranch(other) is >= 0 and var level ? OfBranches[level] < other.OfBranches[level] : OfService < other.OfService;

    public int CompareTo(Rank other)
    {
        var (criterion, value, otherValue) = DifferenceFrom(other);
        return criterion == PlacementCriterion.Tie ? string.CompareOrdinal(NodeId, other.NodeId) : value - otherValue;
    }

    /// <summary>Returns why this rank is better than the rival's.</summary>
    internal PlacementReason Against(Rank rival)
    {
        var (criterion, value, rivalValue) = DifferenceFrom(rival);
        return new()
        {
            Criterion = criterion,
            Rival = PlacementReason.ChecksumOf(rival.NodeId),
            Value = value,
            RivalValue = rivalValue,
            Preference = criterion == PlacementCriterion.Branch ? FirstOtherBranch(rival) : 0,
        };
    }

    /// <summary>Returns the first part in which the ranks differ, with both values.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private (PlacementCriterion Criterion, int Value, int Other) DifferenceFrom(in Rank other) =>
        FirstOtherBranch(other) switch
        {
            _ when Doubt != other.Doubt => (PlacementCriterion.Health, (int)Doubt, (int)other.Doubt),
            >= 0 and var level => (PlacementCriterion.Branch, OfBranches[level], other.OfBranches[level]),
            _ when OfService != other.OfService => (PlacementCriterion.Replicas, OfService, other.OfService),
            _ when Seeded != other.Seeded => (PlacementCriterion.Seed, Seeded, other.Seeded),
            _ when Load != other.Load => (PlacementCriterion.Load, Load, other.Load),
            _ when Active != other.Active => (PlacementCriterion.Tasks, Active, other.Active),
            _ => (PlacementCriterion.Tie, 0, 0),
        };

    private int FirstOtherBranch(in Rank other)
    {
        for (var level = 0; level < OfBranches.Length; level++)
        {
            if (OfBranches[level] != other.OfBranches[level])
            {
                return level;
            }
        }

        return -1;
    }

    private static int SeededOf(NodeInfo node, SwarmTask task) =>
        task.Spec.Placement.SpreadOver is { IsDefault: false } and [.., var last]
        && last.StartsWith(SeededPreference, StringComparison.Ordinal)
        && int.TryParse(NodeBranches.ValueOf(last, node.Node), NumberStyles.None, CultureInfo.InvariantCulture, out var position)
            ? position
            : 0;
}
