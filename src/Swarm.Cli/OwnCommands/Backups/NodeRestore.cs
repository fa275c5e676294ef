using Swarm.Api.Client;
using Swarm.Cli.Backups;

namespace Swarm.Cli.OwnCommands.Backups;

/// <summary>Fills paths and volumes of any node through a manager. It overwrites no file.</summary>
internal sealed class NodeRestore(CliContext cli, EngineClient client)
{
    private readonly List<(string Node, string Name)> _filled = [];

    /// <param name="needsDevice">Whether only a volume with driver options may take the backup.</param>
    public async Task<bool> HasFilesAsync(string name, string node, bool needsDevice, CancellationToken cancellation) =>
        !await client.TryImportDataAsync(TargetOf(name, node).Add("device", needsDevice), archive: null, cancellation);

    /// <summary>A path must come before those below it.</summary>
    public async Task FillAsync(string name, string node, OpenBackup backup, CancellationToken cancellation)
    {
        var target = TargetOf(name, node)
            .Add("data", name == backup.Info.Volume ? backup.Info.DataId : null)
            .AddEach("label", (backup.Info.Labels ?? []).Select(label => $"{label.Key}={label.Value}"));

        // The archive of a path has the paths below it, unless links lead there.
        var isEnclosed = _filled.Exists(outer => outer.Node == node && outer.Name != name && Model.MountPaths.Contains(outer.Name, name));
        if (!await client.TryImportDataAsync(target, backup.Content, cancellation) && !isEnclosed)
        {
            throw new CommandException($"{BackupInfo.SubjectOf(name)} on node {node} has got other files meanwhile");
        }

        _filled.Add((node, name));
        await cli.Out.WriteLineAsync($"Restored {BackupInfo.SubjectOf(name)} on node {node}");
    }

    private static QueryString TargetOf(string name, string node) => new QueryString().Add("name", name).Add("node", node);
}
