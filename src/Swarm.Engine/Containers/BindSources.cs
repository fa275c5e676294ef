using Swarm.Engine.Configuration;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Records;

namespace Swarm.Engine.Containers;

/// <summary>Finds the sources of bind mounts in the engine's <see cref="BindFolder"/>s and <see cref="DockerPaths"/>.</summary>
public sealed class BindSources(IReadOnlyList<BindFolder> folders, DockerPaths? docker = null)
{
    /// <summary>Replaces the sources of bind mounts that stand for other paths.</summary>
    public HostConfig Apply(HostConfig host) =>
        host with
        {
            Binds = host.Binds?.Select(Apply).ToList(),
            Mounts = host.Mounts?.Select(Apply).ToList(),
        };

    /// <summary>Adds mounts of the node's socket wherever a directory would show a socket of the lab's machine.</summary>
    public IEnumerable<MountResolution.Resolved> Cover(IReadOnlyList<MountResolution.Resolved> mounts)
    {
        var covers =
            from outer in mounts.Select(resolved => resolved.Mount).Where(mount => mount.Kind == MountKind.Bind)
            from socket in docker?.ForeignSocketsIn(BindFolder.Normal(outer.Source)) ?? []
            let cover = outer with
            {
                Source = docker!.Socket,
                Destination = $"{outer.Destination}/{socket}",
                Propagation = "rprivate",
            }
            where outer.Propagation is not ("shared" or "rshared") // the cover would also appear on the machine
            select new MountResolution.Resolved(cover, Create: null, CopyUp: false);
        return mounts.UnionBy(covers, resolved => resolved.Mount.Destination);
    }

    public string PathOf(string source) => Find(source)?.Source ?? source;

    /// <summary>Returns whether a source is in a folder that all nodes of a lab have.</summary>
    public bool IsShared(string source) => FolderOf(BindFolder.Normal(source)) is { Path: not "/" };

    public bool IsReadOnly(string source) => Find(source)?.IsReadOnly == true;

    private string Apply(string bind)
    {
        var parts = bind.Split(':', 3);
        if (Find(parts[0]) is not var (source, isReadOnly) || parts.Length < 2)
        {
            return bind;
        }

        var mode = string.Join(',', parts.Skip(2).Concat(isReadOnly ? ["ro"] : []));
        return $"{source}:{parts[1]}{(mode.Length > 0 ? ":" + mode : "")}";
    }

    private MountRequest Apply(MountRequest mount) =>
        mount.Type == "bind" && Find(mount.Source ?? "") is var (source, isReadOnly)
            ? mount with
            {
                Source = source,
                ReadOnly = mount.ReadOnly || isReadOnly,
            }
            : mount;

    private (string Source, bool IsReadOnly)? Find(string source)
    {
        if (!source.StartsWith('/') || source.Contains('\0', StringComparison.Ordinal))
        {
            return null;
        }

        var path = BindFolder.Normal(source);
        var found = FolderOf(path);
        if (found is null or { Path: "/" } && docker?.Find(path) is { } own)
        {
            return (own, false);
        }

        return found is null ? null : (found.Folder + path[found.Path.TrimEnd('/').Length..], found.IsReadOnly);
    }

    private BindFolder? FolderOf(string path) =>
        folders.Where(f => (path + "/").StartsWith(f.Path.TrimEnd('/') + "/", StringComparison.Ordinal)).MaxBy(f => f.Path.Length);
}
