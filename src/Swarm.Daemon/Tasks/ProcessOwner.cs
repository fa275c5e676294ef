using Swarm.Engine.Containers;
using Swarm.Linux;

namespace Swarm.Daemon.Tasks;

/// <summary>Names the task or container that has a process. The cgroup of a container has its id as a name.</summary>
internal static class ProcessOwner
{
    private const int IdLength = 64;

    /// <summary>The outermost container counts, because one that can create cgroups may give them any name.</summary>
    internal static string? Of(ContainerEngine engine, long pid)
    {
        var owners =
            from id in ProcessFile.Text(pid, "cgroup")?.Split('/', '\n') ?? []
            where id.Length == IdLength
            from container in engine.Containers
            where container.Id == id
            let kind = TaskContainer.TaskIdOf(container.Record) is null ? "container" : "task"
            select $"{kind} {container.Record.Name.TrimStart('/')}";
        return owners.FirstOrDefault();
    }
}
