using Swarm.Api.Wire;
using Swarm.Cli.Backups;

namespace Swarm.Cli.OwnCommands.Backups;

/// <summary>Decides on which node a restore puts each path and local volume of a set, or why on none.</summary>
/// <param name="awaited">The data for which the tasks of the set's state will wait, as NAME@HOST.</param>
/// <param name="hosts">The host names of this cluster.</param>
/// <param name="spareNode">Gets the data of other hosts.</param>
internal sealed class SetPlaces(
    IReadOnlyList<SetMember> members,
    IReadOnlyList<string> awaited,
    IReadOnlySet<string?> hosts,
    string? spareNode
)
{
    /// <summary>The members that get a node, and the tasks' volumes, which may be of the same moments.</summary>
    public IEnumerable<SetMember> Needed => members.Where(member => OmissionOf(member) is null);

    /// <summary>Sentences about the saved data that no task needs.</summary>
    public IEnumerable<string> Skipped =>
        from member in members
        where member is { File.Length: > 0, VolumeId: null }
        let omission = OmissionOf(member)
        where omission is not null
        select $"Skipped volume {member.Name}, {omission.Reason}. If you need its backup: {CommandFor(member)} {omission.Flag}";

    /// <summary>The data of nodes for which this cluster has no node.</summary>
    public IEnumerable<SetMember> Homeless => Needed.Where(member => member.VolumeId is null && NodeOf(member) is null);

    public static string CommandFor(SetMember member) => $"swarm restore LOCATION --name {member.File}";

    public string? NodeOf(SetMember member) => hosts.Contains(member.Node) ? member.Node : spareNode;

    /// <summary>Says why the set cannot be restored beside these copies, or returns <c>null</c>.</summary>
    public string? RefusalBeside(IReadOnlyList<ClusterVolume> copies)
    {
        var stale = members.FirstOrDefault(member => IsNamesake(member) && IsOnlySurvivor(member));
        return stale is null
            ? null
            : $"volume {stale.Name} on node {stale.Node} was not its service's data when the set was made, but may be taken for it now. "
                + "Back it up and remove it on that node, and run this again";

        bool IsOnlySurvivor(SetMember member) =>
            copies.Where(copy => copy.Name == member.Name && copy.State == "local").ToList() is [var only] && only.Node == member.Node;
    }

    /// <summary>Says which other host's data gets the member's place, and would count as its own, or returns <c>null</c>.</summary>
    public string? ClashOf(SetMember member)
    {
        var node = NodeOf(member);
        var rivals = Needed.Where(other => other.VolumeId is null && other.Name == member.Name && NodeOf(other) == node).ToList();
        var first = rivals.Find(other => other.Node == node) ?? rivals.FirstOrDefault();
        return rivals.Contains(member) && first!.Node != member.Node
            ? $"{member.Name} of {member.Node} and of {first.Node} would share one place on node {node}: "
                + $"choose another node with {CommandFor(member)} --node NODE"
            : null;
    }

    /// <summary>Returns whether it is a node's own volume with the name of a task's: a diverged copy, or that of another service.</summary>
    public bool IsNamesake(SetMember member) =>
        member.VolumeId is null && members.Any(other => other.VolumeId is not null && other.Name == member.Name);

    private Omission? OmissionOf(SetMember member) =>
        member switch
        {
            { IsAnonymous: true } => new("which ended with its task", "--as NAME"),
            { IsUnwritten: true } => new("to which no task had written", "--as NAME"),

            // A file server keeps its data, but a task waits for a device that may have been lost with its node.
            { HasDriverOptions: true } when !awaited.Contains(member.Reference) => new(
                "which has driver options, and for whose data no task waits",
                "--node NODE"
            ),
            _ => null,
        };

    /// <param name="Flag">What the command needs that restores the member anyway.</param>
    private sealed record Omission(string Reason, string Flag);
}
