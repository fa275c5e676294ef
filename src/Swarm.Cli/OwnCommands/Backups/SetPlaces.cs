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
    /// <summary>What comes before the state, with the tasks' volumes that are of the same moments.</summary>
    public IEnumerable<SetMember> Early => members.Where(member => OmissionOf(member) is null && !IsNamesake(member));

    /// <summary>What comes after the tasks' volumes of the same names, because the managers would take it for their data.</summary>
    public IEnumerable<SetMember> Late => members.Where(member => OmissionOf(member) is null && IsNamesake(member));

    /// <summary>Sentences about the saved data that no task needs.</summary>
    public IEnumerable<string> Skipped =>
        from member in members
        where member is { File.Length: > 0, VolumeId: null }
        let omission = OmissionOf(member)
        where omission is not null
        select $"Skipped volume {member.Name}, {omission.Reason}. If you need its backup: {CommandFor(member)} {omission.Flag}";

    public static string CommandFor(SetMember member) => $"swarm restore LOCATION --name {member.File}";

    public string? NodeOf(SetMember member) => hosts.Contains(member.Node) ? member.Node : spareNode;

    /// <summary>Says why the set cannot be restored beside these copies, or returns <c>null</c>.</summary>
    public string? RefusalBeside(IReadOnlyList<ClusterVolume> copies)
    {
        var stale = members.FirstOrDefault(member => IsNamesake(member) && !IsAwaited(member) && IsOnlySurvivor(member));
        return stale is null
            ? null
            : $"volume {stale.Name} on node {stale.Node} was not its service's data when the set was made, but may be taken for it now. "
                + "Back it up and remove it on that node, and run this again";

        bool IsOnlySurvivor(SetMember member) =>
            copies.Where(copy => copy.Name == member.Name && copy.State == "local").ToList() is [var only] && only.Node == member.Node;
    }

    /// <summary>Says which other data has the member's place, and would count as its surviving data, or returns <c>null</c>.</summary>
    public string? ClashOf(SetMember member, IReadOnlyList<ClusterVolume> copies)
    {
        if (member.VolumeId is not null || NodeOf(member) is not { } node)
        {
            return null;
        }

        if (IsNamesake(member) && copies.Any(copy => copy.ID.Length > 0 && (copy.Name, copy.Node) == (member.Name, node)))
        {
            return $"another service has its volume {member.Name} on node {node}: move that with `swarm volume move`, and run this again";
        }

        var rivals = members.Where(other => other is { VolumeId: null } && other.Name == member.Name && OmissionOf(other) is null);
        return node != member.Node && rivals.FirstOrDefault(other => other.Node != member.Node && NodeOf(other) == node) is { } rival
            ? $"{member.Name} of {member.Node} and of {rival.Node} would share one place on node {node}: "
                + $"choose another node with {CommandFor(member)} --node NODE"
            : null;
    }

    private bool IsAwaited(SetMember member) => awaited.Contains(member.Reference);

    /// <summary>Returns whether it is a node's own volume with the name of a task's: a diverged copy, or that of another service.</summary>
    private bool IsNamesake(SetMember member) =>
        member.VolumeId is null && members.Any(other => other.VolumeId is not null && other.Name == member.Name);

    private Omission? OmissionOf(SetMember member) =>
        member switch
        {
            { IsAnonymous: true } => new("which ended with its task", "--as NAME"),
            { IsUnwritten: true } => new("to which no task had written", "--as NAME"),
            _ when IsAwaited(member) => null,
            { HasDriverOptions: true } => new("which has driver options, and for whose data no task waits", "--node NODE"),
            _ when IsNamesake(member) => new($"of which node {member.Node} had another copy than its service's", "--as NAME"),
            _ => null,
        };

    /// <param name="Flag">What the command needs that restores the member anyway.</param>
    private sealed record Omission(string Reason, string Flag);
}
