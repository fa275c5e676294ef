using Microsoft.Extensions.Logging;
using Swarm.Engine.Files;
using Swarm.Engine.Volumes;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Images.Layers;
using Swarm.Images.UserNamespaces;

namespace Swarm.Engine.Containers;

/// <summary>Gives clients access to the files of containers, running or not.</summary>
public sealed partial class ContainerFileAccess
{
    private const int NotFound = 404;

    private readonly IdMap _ids;
    private readonly IRootfsStore _rootfs;
    private readonly VolumeMounts _volumes;
    private readonly ImageMounts _images;
    private readonly EtcFiles _etcFiles;
    private readonly ContainerEvents _events;
    private readonly ILogger _logger;

    internal ContainerFileAccess(
        IdMap ids,
        IRootfsStore rootfs,
        VolumeMounts volumes,
        ImageMounts images,
        EtcFiles etcFiles,
        ContainerEvents events,
        ILogger logger
    ) => (_ids, _rootfs, _volumes, _images, _etcFiles, _events, _logger) = (ids, rootfs, volumes, images, etcFiles, events, logger);

    /// <summary>Opens the container's files, including its volumes. Dispose the result.</summary>
    /// <param name="named">The container as the client named it, for error messages.</param>
    /// <exception cref="EngineException">409: the container is being removed.</exception>
    public Task<ContainerFiles> OpenAsync(Container container, string named) => ReadAsync(container, named, async () =>
        {
            var root = await LeaseRootAsync(container);
            var user = "files-" + Guid.NewGuid().ToString("N");
            try
            {
                var record = container.Record;
                _volumes.Require(RunResources.VolumesOf(record));
                _volumes.Acquire(user, RunResources.VolumesOf(record));
                (uint, uint)? owner = null;
                if (!string.IsNullOrEmpty(record.Config.User))
                {
                    var account = ContainerUser.Resolve(root.Path, record.Config.User, groups: null);
                    owner = (account.Uid, account.Gid);
                }

                var view = await Task.Run(() =>
                    ContainerView.Open(
                        root.Path,
                        record.HostConfig.ReadonlyRootfs,
                        [.. _etcFiles.VisibleIn(record), .. _images.Mount(record)]
                    )
                );
                return new ContainerFiles(view, named, owner, _ids, () =>
                {
                    root.Dispose();
                    _volumes.Release(user);
                });
            }
            catch
            {
                root.Dispose();
                _volumes.Release(user);
                throw;
            }
        });

    /// <summary>Reads files of a container that may be removed at the same time.</summary>
    /// <param name="named">The container as the client named it.</param>
    /// <exception cref="EngineException">404: the container is being removed.</exception>
    public static Task ReadAsync(Container container, string named, Func<Task> read) => ReadAsync(container, named, async () =>
        {
            await read();
            return true;
        });

    /// <inheritdoc cref="ReadAsync(Container, string, Func{Task})"/>
    public static async Task<T> ReadAsync<T>(Container container, string named, Func<Task<T>> read)
    {
        try
        {
            return await read();
        }
        catch (Exception e) when (e is IOException or EngineException { Status: 500 } && container.Removing)
        {
            throw new EngineException(NotFound, $"No such container: {named}", e);
        }
    }

    /// <summary>Writes the container's root, without volumes, as a tar archive. Blocking.</summary>
    public void Export(Container container, RootLease root, Stream output)
    {
        _events.Publish(container, "export");
        TreeArchiver.Write(root.Path, output, ids: _ids);
    }

    /// <summary>Returns what the container changed in its root, as `docker diff` lists it.</summary>
    /// <exception cref="EngineException">404: the container is being removed.</exception>
    public Task<IReadOnlyList<FileSystemChange>> ChangesAsync(Container container, string named) =>
        ReadAsync(container, named, () => Task.Run(() => FileSystemChanges.Of(_rootfs.Folders(container.Id))));

    /// <summary>
    /// Keeps the container's root mounted until the result is disposed, even if the container stops meanwhile.
    /// </summary>
    public Task<RootLease> LeaseRootAsync(Container container) =>
        container.Mailbox.RunAsync(() =>
        {
            if (container.Removing)
            {
                throw EngineException.Conflict($"container {container.Id} is marked for removal");
            }

            var path = _rootfs.Mount(container.Id);
            container.RootLeases++;
            return Task.FromResult(new RootLease(path, () => _ = ReleaseRootAsync(container)));
        });

    private async Task ReleaseRootAsync(Container container)
    {
        try
        {
            await container.Mailbox.RunAsync(() =>
            {
                if (--container.RootLeases == 0 && !container.State.IsRunning && !container.Removing)
                {
                    _rootfs.Unmount(container.Id);
                }

                return Task.CompletedTask;
            });
        }
        catch (EngineException e) when (e.Status == NotFound)
        {
            // The container was removed, and its root with it.
        }
        catch (IOException e)
        {
            RootNotReleased(e, container.Id);
        }
    }
}

/// <param name="Path">Path of the mounted root.</param>
public sealed record RootLease(string Path, Action Release) : IDisposable
{
    private int _released;

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _released, 1) == 0)
        {
            Release();
        }
    }
}
