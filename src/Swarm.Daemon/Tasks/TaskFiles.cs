using System.Globalization;
using Swarm.Agent;
using Swarm.Daemon.Host;
using Swarm.Daemon.Projects;
using Swarm.Engine.Records;
using Swarm.Model;
using Swarm.Model.Templates;

namespace Swarm.Daemon.Tasks;

/// <summary>Stores each task's secrets and configs as files, from before its container is created until it has exited.</summary>
internal sealed class TaskFiles(PrivateFolders folders)
{
    private const string SecretsFolder = "/run/secrets";

    /// <summary>Removes the files of tasks without a container. Tasks that still need them get them again.</summary>
    internal void Sweep(IReadOnlySet<string> withContainer) => folders.Sweep(withContainer);

    /// <summary>Replaces the task's files and returns where to mount them.</summary>
    /// <exception cref="TemplateException">A template in a secret or config is invalid.</exception>
    /// <exception cref="TaskRejectedException">A file's owner is not a number, or outside the containers' ID range.</exception>
    internal IReadOnlyList<PrivateFile> Write(SwarmTask task, TaskSecrets values, TaskTemplate template)
    {
        var container = task.Spec.Container;
        IReadOnlyList<PrivateContent> files =
        [
            .. container
                .Secrets.Where(one => !ProjectFiles.IsArchive(values.Secrets[one.Id]))
                .Select(one => Content(one, SecretsFolder, template.ExpandPayload(values.Secrets[one.Id], values.Secrets, values.Configs))),
            .. container.Configs.Select(one =>
                Content(one, "/", template.ExpandPayload(values.Configs[one.Id], values.Secrets, values.Configs))
            ),
        ];
        try
        {
            return folders.Write(task.Id, files);
        }
        catch (InvalidDataException e)
        {
            throw new TaskRejectedException(e.Message);
        }
    }

    /// <summary>Removes the files of a task that no longer runs. Can be repeated.</summary>
    internal void Remove(string taskId) => folders.Remove(taskId);

    private static PrivateContent Content(FileReference reference, string folder, byte[] content) =>
        new(
            Path.GetFullPath(Path.Combine(folder, reference.TargetPath)),
            content,
            Number(reference, reference.Uid),
            Number(reference, reference.Gid),
            (int)reference.Mode
        );

    private static uint Number(FileReference reference, string owner) =>
        uint.TryParse(owner, NumberStyles.None, CultureInfo.InvariantCulture, out var id)
            ? id
            : throw new TaskRejectedException(
                $"{reference.Name}: owner \"{owner}\" of {reference.TargetPath} must be numeric: names are not looked up in the image"
            );
}
