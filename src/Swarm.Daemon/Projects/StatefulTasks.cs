using Swarm.Engine.Containers;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Records;
using Swarm.Model;
using Swarm.Model.Templates;

namespace Swarm.Daemon.Projects;

/// <summary>Gives a task with data what it has under Compose: one host name, and the time to import its first data.</summary>
internal sealed class StatefulTasks(ContainerEngine engine, ProjectFiles projects, MountStorage storage)
{
    internal const string Spared =
        "the container fails its health check, but is not stopped: it began with empty data, and may still be importing";

    /// <summary>A label of the container, so that the next daemon knows it too.</summary>
    private const string BeganEmptyLabel = "swarm.task.began-empty";

    internal static bool BeganEmpty(ContainerRecord container) => container.Config.Labels?.ContainsKey(BeganEmptyLabel) == true;

    /// <summary>The image may have filled a new volume with a few files, so that only the label shows that it began empty.</summary>
    internal static bool MayProbeEarly(ContainerRecord container) =>
        container.Config.Healthcheck is not null && !BeganEmpty(container) && !EmptyData.IsMountedBy(container);

    /// <param name="request">With all mounts of the container.</param>
    /// <param name="isChecked">Whether the container has a health check.</param>
    internal ContainerCreateRequest Complete(SwarmTask task, ContainerCreateRequest request, bool isChecked)
    {
        var data = request
            .HostConfig!.Mounts!.Where((mount, index) => IsData(task, mount, task.Spec.Container.Mounts.ElementAtOrDefault(index)))
            .ToList();
        if (data.Count > 0 && MayNameHost(task, request) && HostnameOf(task) is [_, ..] hostname)
        {
            request = request with { Hostname = hostname };
        }

        if (isChecked && data.Exists(mount => IsEmpty(mount) && !projects.BringsContent(task, mount.Target!)))
        {
            request = request with { Labels = new(request.Labels!) { [BeganEmptyLabel] = "" } };
        }

        return request;
    }

    /// <summary>Older managers have left the name to the node, for the single replicas of stacks.</summary>
    private static string HostnameOf(SwarmTask task) =>
        task.DataHostname.Length == 0 && task.ServiceLabels.ContainsKey(ProjectLabels.KeepsVolumes)
            ? StackName.HostnameOf(task.ServiceName)
            : task.DataHostname;

    /// <param name="asked">The mount of the spec. A volume of the image, or a copy of sent files, has none.</param>
    private bool IsData(SwarmTask task, MountRequest mount, Mount? asked)
    {
        var isRecorded =
            task.ExclusiveVolumes.Contains(mount.Source!) || mount.VolumeOptions?.Labels?.ContainsKey(ProjectLabels.Anonymous) == true;
        var isOwned = asked is not null && MountClass.Of(task, asked) is { IsOwned: true } owned && owned.With(storage.Of(mount)).HoldsData;
        return mount.ReadOnly != true && (isRecorded || isOwned);
    }

    /// <summary>Programs that use Docker's socket look up their own container by their host name, which must then stay its id.</summary>
    private static bool MayNameHost(SwarmTask task, ContainerCreateRequest request) =>
        request is { Hostname: null or "", HostConfig.NetworkMode: not "host" }
        && !task.Spec.Container.Mounts.Any(mount => MountPaths.HasDockerSocket(mount.Source));

    /// <summary>Empty files, such as .gitkeep, are no data.</summary>
    private bool IsEmpty(MountRequest mount)
    {
        // A device is not mounted yet.
        if (mount.VolumeOptions?.DriverConfig?.Options?.Count > 0 || engine.Volumes.Find(mount.Source!) is { Options.Count: > 0 })
        {
            return false;
        }

        var root = mount.Type == "bind" ? engine.BindSources.PathOf(mount.Source!) : engine.Volumes.DataPath(mount.Source!);
        var folder = new DirectoryInfo(Path.Join(root, mount.VolumeOptions?.Subpath));
        try
        {
            return !Path.Exists(folder.FullName)
                || (
                    folder.Exists
                    && folder.EnumerateFileSystemInfos().All(entry => entry is FileInfo { Length: 0 } or { Name: "lost+found" })
                );
        }
        catch (UnauthorizedAccessException)
        {
            return false; // a file server may keep root out
        }
    }
}
