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
internal sealed class SetDataRestore(CliContext cli, EngineClient client, OpenBackups backups, SetPlaces places)
{
    private readonly NodeRestore _nodes = new(cli, client);
    private readonly List<(SetMember Member, string Node)> _placed = [];

    /// <summary>The members that are not restored and have not survived. The volume of a task among them must not be restored.</summary>
    public List<SetMember> Failed { get; } = [];

    /// <summary>The places that were filled with other data than that of the task's volume of the same name.</summary>
    public HashSet<(string Name, string Node)> Namesakes { get; } = [];

    public async Task RestoreAsync(CancellationToken cancellation)
    {
        var freezes = places.Needed.GroupBy(member => member.Freeze).Where(same => same.Any(member => member.VolumeId is null)).ToList();
        if (freezes.Count == 0)
        {
            return;
        }

        var copies = (await client.ClusterVolumesAsync(withSizes: false, cancellation)).Volumes;
        List<(SetMember Member, string Node)> lost = [];
        foreach (var freeze in freezes)
        {
            await TryAsync([.. freeze], async () => lost.AddRange(await PlanAsync([.. freeze], copies, cancellation)));
        }

        foreach (var (member, node) in lost.OrderBy(pair => pair.Member.Name.Length))
        {
            await TryAsync([member], async () =>
            {
                var backup = await backups.OpenMemberAsync(member.File, cancellation);
                if (places.IsNamesake(member))
                {
                    // With the identity of a diverged copy, the managers would take it for the task's surviving data.
                    backup = backup with { Info = backup.Info with { DataId = null } };
                    Namesakes.Add((member.Name, node));
                }

                await _nodes.FillAsync(member.Name, node, backup, cancellation);
                _placed.Add((member, node));
            });
        }
    }

    /// <summary>Lets the tasks of the restored state start that wait for this data.</summary>
    public async Task ReleaseAsync(CancellationToken cancellation)
    {
        foreach (var (member, node) in _placed)
        {
            await client.RecordRestoreAsync(member.Reference, node, cancellation);
        }
    }

    /// <summary>Returns the members of one freeze that are to be filled.</summary>
    private async Task<IEnumerable<(SetMember, string)>> PlanAsync(
        List<SetMember> freeze,
        IReadOnlyList<ClusterVolume> copies,
        CancellationToken cancellation
    )
    {
        if (places.NodeOf(freeze[0]) is not { } node)
        {
            throw new CommandException($"no node is called {freeze[0].Node}: add a machine with that name, or choose a node with --node");
        }

        foreach (var member in freeze.Where(member => member.File.Length > 0))
        {
            if (places.ClashOf(member) is { } clash && await HasFilesAsync(member, cancellation))
            {
                throw new CommandException(clash);
            }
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
            else if (!isOfNode && copies.Any(copy => copy.Name == member.Name && copy.State != "missing"))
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
                    $"{SetPlaces.CommandFor(other)} --alone {(other.VolumeId is null ? $"--node {node}" : "--replace")}"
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
}
