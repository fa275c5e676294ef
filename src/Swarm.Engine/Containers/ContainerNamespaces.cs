using Swarm.Engine.Records;
using Swarm.Images;
using Swarm.Images.UserNamespaces;
using Swarm.Linux;

namespace Swarm.Engine.Containers;

/// <summary>
/// Creates the user namespaces of containers and pins them with files. A user namespace exists before its container, so
/// that it owns the container's network namespace and the container's root may configure that network.
/// </summary>
/// <param name="folder">Folder of the files, on volatile storage.</param>
internal sealed class ContainerNamespaces(string folder, IdMap ids)
{
    /// <summary>Returns whether a container does not use the host's user namespace.</summary>
    public bool IsRemapped(ContainerRecord record) => !ids.IsNone && record.HostConfig.UsernsMode != "host";

    /// <summary>Returns the host's ids of the container's root, or `null` if they are 0.</summary>
    public (uint Uid, uint Gid)? RootOf(ContainerRecord record) => IsRemapped(record) ? ids.Root : null;

    /// <summary>
    /// Returns the host's ids of a process's user, or `null` for root. The user must own the standard streams to open them again as
    /// /dev/stdout, and crun before 1.3 does not see to that.
    /// </summary>
    public (uint Uid, uint Gid)? StreamOwner(ContainerRecord record, OciUser user)
    {
        if (IsRemapped(record))
        {
            return ids.ToHost(user.Uid, user.Gid);
        }

        return user.Uid == 0 ? null : (user.Uid, user.Gid);
    }

    /// <summary>Returns the path of the user namespace that the container joins, or "" for the host's.</summary>
    /// <exception cref="EngineException">400: the container shares a namespace with one that uses the host's user
    /// namespace.</exception>
    public string Make(ContainerRecord record, SharedNamespaces shared)
    {
        if (!IsRemapped(record))
        {
            return "";
        }

        // Shared network, PID and IPC namespaces are accessible only from the user namespace that owns them.
        var donors = new[] { shared.Network, shared.Pid, shared.Ipc }.OfType<Container>().DistinctBy(donor => donor.Id).ToList();
        if (donors.Find(donor => !IsRemapped(donor.Record)) is { } host)
        {
            throw EngineException.BadRequest(
                $"cannot share namespaces with container {host.Id}, which uses the host's user namespace: use --userns=host"
            );
        }

        if (donors.Count > 0)
        {
            return $"/proc/{donors[0].State.Pid}/ns/user";
        }

        var path = PathOf(record.Id);
        Remove(record.Id);
        UserNamespace.Create(path, ids.UidText, ids.GidText);
        return path;
    }

    /// <summary>Deletes the user namespace of a container. Idempotent.</summary>
    public void Remove(string id) => UserNamespace.Delete(PathOf(id));

    private string PathOf(string id) => Path.Combine(folder, id);
}
