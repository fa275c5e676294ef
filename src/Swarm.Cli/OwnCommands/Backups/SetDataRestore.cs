using System.Net;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Cli.Backups;
using Swarm.Engine.Volumes;
using Swarm.Images.Archives;

namespace Swarm.Cli.OwnCommands.Backups;

/// <summary>
/// Restores the paths and volumes of a set that belong to nodes. They come before the state, so that no task finds them empty.
/// Data that has survived is never replaced, and one failure does not hold up the other services.
/// </summary>
/// <param name="spareNode">Gets the data of hosts that this cluster lacks.</param>
/// <param name="forecast">The warnings of a dry run with the set's state.</param>
internal sealed class SetDataRestore(
    CliContext cli,
    EngineClient client,
    OpenBackups backups,
    string? spareNode,
    IReadOnlyList<string> forecast
)
{
    private readonly NodeRestore _nodes = new(cli, client);
    private readonly List<(SetMember Member, string Node)> _placed = [];

    /// <summary>The members that are not restored and have not survived. The volume of a task among them must not be restored.</summary>
    public List<SetMember> Failed { get; } = [];

    public async Task RestoreAsync(IReadOnlyList<SetMember> members, CancellationToken cancellation)
    {
        if (members.All(member => member.VolumeId is not null))
        {
            return;
        }

        var omissions = members.ToLookup(member => OmissionOf(member, members));
        foreach (var omitted in omissions.Where(group => group.Key is not null))
        {
            foreach (var member in omitted.Where(member => member is { File.Length: > 0, VolumeId: null }))
            {
                var (reason, flag) = omitted.Key!;
                await cli.Out.WriteLineAsync(
                    $"Skipped volume {member.Name}, {reason}. If you need its backup: {CommandFor(member)} {flag}"
                );
            }
        }

        var hosts = (await client.NodesAsync(cancellation)).Select(node => node.Description?.Hostname).ToHashSet();
        var copies = (await client.ClusterVolumesAsync(withSizes: false, cancellation)).Volumes;
        RefuseStaleSurvivors(members, copies);
        var surviving = copies.Where(copy => copy.State != "missing").Select(copy => copy.Name).ToHashSet();
        List<(SetMember Member, string Node)> lost = [];
        foreach (var freeze in omissions[null].GroupBy(member => member.Freeze).Where(same => same.Any(member => member.VolumeId is null)))
        {
            await TryAsync([.. freeze], async () =>
            {
                RefuseSharedPlaces(freeze, omissions[null], NodeOf);
                lost.AddRange(await PlanAsync([.. freeze], NodeOf(freeze.First()), surviving, cancellation));
            });
        }

        foreach (var (member, node) in lost.OrderBy(pair => pair.Member.Name.Length))
        {
            await TryAsync([member], async () =>
            {
                await _nodes.FillAsync(member.Name, node, await backups.OpenMemberAsync(member.File, cancellation), cancellation);
                _placed.Add((member, node));
            });
        }

        string? NodeOf(SetMember member) => hosts.Contains(member.Node) ? member.Node : spareNode;
    }

    /// <summary>Lets the tasks of the restored state start that wait for this data.</summary>
    public async Task ReleaseAsync(CancellationToken cancellation)
    {
        foreach (var (member, node) in _placed)
        {
            await client.RecordRestoreAsync($"{member.Name}@{member.Node}", node, cancellation);
        }

        _placed.Clear();
    }

    private static string CommandFor(SetMember member) => $"swarm restore LOCATION --name {member.File}";

    /// <summary>If such a copy is the only one that has survived, the managers may take it for the data.</summary>
    private static void RefuseStaleSurvivors(IReadOnlyList<SetMember> members, IReadOnlyList<ClusterVolume> copies)
    {
        foreach (var member in members.Where(member => member.IsNamesakeIn(members)))
        {
            if (copies.Where(copy => copy.Name == member.Name && copy.State == "local").ToList() is [var only] && only.Node == member.Node)
            {
                throw new CommandException(
                    $"volume {member.Name} on node {member.Node} was not its service's data when the set was made, but may be taken for "
                        + "it now. Back it up and remove it on that node, and run this again"
                );
            }
        }
    }

    /// <summary>The files of one host would count as surviving data of the other.</summary>
    private static void RefuseSharedPlaces(IEnumerable<SetMember> freeze, IEnumerable<SetMember> all, Func<SetMember, string?> nodeOf)
    {
        var clashes =
            from member in freeze
            let node = nodeOf(member)
            where member.VolumeId is null && node is not null && node != member.Node
            from other in all
            where other.Name == member.Name && other.Node != member.Node && nodeOf(other) == node
            select $"{member.Name} of {member.Node} and of {other.Node} would share one place on node {node}: "
                + $"choose another node with {CommandFor(member)} --node NODE";
        if (clashes.FirstOrDefault() is { } clash)
        {
            throw new CommandException(clash);
        }
    }

    /// <summary>Says why a member gets no place on a node, or returns <c>null</c>.</summary>
    private Omission? OmissionOf(SetMember member, IReadOnlyList<SetMember> all) =>
        member switch
        {
            { IsAnonymous: true } => new("which ended with its task", "--as NAME"),
            { IsUnwritten: true } => new("to which no task had written", "--as NAME"),

            // A file server keeps its data, but a task waits for a device that may have been lost with its node.
            { HasDriverOptions: true } when !forecast.Any(member.IsAwaitedIn) => new(
                "which has driver options, and for whose data no task waits",
                "--node NODE"
            ),

            // The managers would take this copy for data that has survived, and the service would continue with it.
            _ when member.IsNamesakeIn(all) => new($"of which node {member.Node} had another copy than its service's", "--as NAME"),
            _ => null,
        };

    /// <summary>Returns the members of one freeze that are to be filled.</summary>
    /// <param name="surviving">The names of the volumes of which any node has a copy.</param>
    private async Task<IEnumerable<(SetMember, string)>> PlanAsync(
        List<SetMember> freeze,
        string? node,
        HashSet<string> surviving,
        CancellationToken cancellation
    )
    {
        if (node is null)
        {
            throw new CommandException($"no node is called {freeze[0].Node}: add a machine with that name, or choose a node with --node");
        }

        List<SetMember> kept = [];
        foreach (var member in freeze)
        {
            var isOfNode = member.VolumeId is null;
            if (isOfNode && await IsInPlaceAsync(member, node, cancellation))
            {
                kept.Add(member);
                _placed.Add((member, node));
                await cli.Out.WriteLineAsync($"Kept {BackupInfo.SubjectOf(member.Name)}: node {node} has it");
            }
            else if (!isOfNode && surviving.Contains(member.Name))
            {
                kept.Add(member);
            }
        }

        var lost = freeze.Except(kept).ToList();
        if (lost.Exists(member => member.File.Length == 0))
        {
            throw new CommandException("the backup had failed");
        }

        foreach (var member in kept.Count > 0 ? lost : [])
        {
            if (await HasFilesAsync(member, cancellation))
            {
                var commands = lost.Select(other =>
                    $"{CommandFor(other)} --alone {(other.VolumeId is null ? $"--node {node}" : "--replace")}"
                );
                throw new CommandException(
                    $"{kept[0].Name} of the same task has survived, and may be of another moment. "
                        + $"Remove it and run this again, or combine both with: {string.Join("; ", commands)}"
                );
            }
        }

        return lost.Where(member => member.VolumeId is null).Select(member => (member, node));
    }

    private async Task<bool> IsInPlaceAsync(SetMember member, string node, CancellationToken cancellation)
    {
        try
        {
            return await _nodes.HasFilesAsync(member.Name, node, needsDevice: member.HasDriverOptions, cancellation);
        }
        catch (EngineClientException e)
            when (e.Status == HttpStatusCode.Conflict && member is { File.Length: > 0, HasDriverOptions: false })
        {
            // A repeated restore finds the task running, and its data may have been empty all along.
            if (await HasFilesAsync(member, cancellation))
            {
                throw;
            }

            return true;
        }
    }

    private async Task<bool> HasFilesAsync(SetMember member, CancellationToken cancellation)
    {
        var archive = new TarReader((await backups.OpenMemberAsync(member.File, cancellation)).Content, VolumeArchives.Limits);
        while (archive.Next() is { } entry)
        {
            if (entry.Type != TarEntryType.Directory)
            {
                return true;
            }
        }

        return false;
    }

    private async Task TryAsync(List<SetMember> members, Func<Task> restore)
    {
        try
        {
            await restore();
        }
        catch (Exception e) when (e is IOException or EngineClientException or CommandException)
        {
            var failed = members.Except(_placed.Select(pair => pair.Member)).ToList();
            Failed.AddRange(failed);
            await cli.Error.WriteLineAsync($"ERROR: not restored: {string.Join(", ", failed.Select(member => member.Name))}: {e.Message}");
        }
        finally
        {
            backups.Dispose();
        }
    }

    /// <param name="Flag">What the command needs that restores the member anyway.</param>
    private sealed record Omission(string Reason, string Flag);
}
