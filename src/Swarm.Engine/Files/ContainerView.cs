using System.Runtime.ExceptionServices;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Swarm.Engine.Records;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Linux;

namespace Swarm.Engine.Files;

/// <summary>
/// A container's files as seen by `docker cp`, whether it is running or not: the root with volumes and bind mounts, but
/// without mounts private to its processes (tmpfs, /proc). The view is a separate mount namespace, accessible only
/// through descriptors. All paths are resolved with openat2(2) below <see cref="Root"/>, so that links created by the
/// container never lead to the host.
/// </summary>
internal sealed class ContainerView : IDisposable
{
    private readonly SafeFileHandle _namespace;

    private ContainerView(SafeFileHandle root, SafeFileHandle mounts) => (Root, _namespace) = (root, mounts);

    public SafeFileHandle Root { get; }

    /// <param name="rootfs">The mounted root file system. It must stay mounted until the view is disposed.</param>
    /// <exception cref="EngineException">400: a mount point exists in the container but is not a directory.</exception>
    /// <exception cref="IOException">A mount failed.</exception>
    public static ContainerView Open(string rootfs, bool readOnlyRoot, IReadOnlyList<MountPoint> mounts)
    {
        ContainerView? view = null;
        ExceptionDispatchInfo? failure = null;

        // A thread that has unshared its mount namespace cannot be reused, so use a dedicated one.
        var thread = new Thread(() =>
        {
            try
            {
                view = Make(rootfs, readOnlyRoot, mounts);
            }
            catch (Exception e)
            {
                failure = ExceptionDispatchInfo.Capture(e);
            }
        })
        {
            IsBackground = true,
            Name = "container view",
        };
        thread.Start();
        thread.Join();
        failure?.Throw();
        return view!;
    }

    public void Dispose()
    {
        Root.Dispose();
        _namespace.Dispose();
    }

    private static ContainerView Make(string rootfs, bool readOnlyRoot, IReadOnlyList<MountPoint> mounts)
    {
        MountNamespace.EnterIsolated();
        ReleaseOtherRoots(rootfs, [rootfs, .. mounts.Select(mount => mount.Source)]);
        var root = DirectoryCalls.OpenRoot(rootfs);
        try
        {
            if (readOnlyRoot)
            {
                // Only a mount can be made read-only, so bind the root to itself first.
                MountNamespace.BindOver(rootfs, root);
                root.Dispose();
                root = DirectoryCalls.OpenRoot(rootfs);
            }

            foreach (
                var mount in mounts
                    .Where(m => m.Kind != MountKind.Tmpfs && Path.Exists(m.Source))
                    .OrderBy(m => m.Destination.Count(c => c == '/'))
            )
            {
                try
                {
                    Bind(root, mount);
                }
                catch (IOException e) when (e.HResult == DirectoryCalls.ENOTDIR)
                {
                    throw new EngineException(
                        400,
                        $"cannot access the files mounted at {mount.Destination}: the container has a file in place of one "
                            + "of its directories",
                        e
                    );
                }
            }

            if (readOnlyRoot)
            {
                MountNamespace.MakeReadOnly(root);
            }

            return new ContainerView(
                root,
                new SafeFileHandle(FileDescriptors.Open("/proc/thread-self/ns/mnt", FileDescriptors.ReadOnly), ownsHandle: true)
            );
        }
        catch
        {
            root.Dispose();
            throw;
        }
    }

    private static void Bind(SafeFileHandle root, MountPoint mount)
    {
        var path = Encoding.UTF8.GetBytes(mount.Destination);
        using var part = mount.Subpath.Length == 0 ? null : RootedPath.Open(mount.Source, mount.Subpath, FileDescriptors.PathOnly);
        if (mount.Subpath.Length > 0 && part is null)
        {
            return;
        }

        var source = part is null ? mount.Source : $"/proc/self/fd/{part.DangerousGetHandle()}";
        using (var target = RootedDirectories.OpenOrCreate(root, path, isFolder: Directory.Exists(source)))
        {
            MountNamespace.BindOver(source, target);
        }

        if (mount.ReadOnly)
        {
            using var top = DirectoryCalls.OpenInRoot(root, path, DirectoryCalls.O_PATH, out var errno)
                ?? throw DirectoryCalls.Failure("open", path, errno);
            MountNamespace.MakeReadOnly(top);
        }
    }

    /// <summary>
    /// Detaches the root file systems of other containers. This copy of the mount table would keep them busy, although
    /// they may be restarted in the meantime.
    /// </summary>
    private static void ReleaseOtherRoots(string rootfs, HashSet<string> own)
    {
        foreach (var path in MountInfo.ReadOfThread().Where(mount => mount.Type == "overlay").Select(mount => mount.Target))
        {
            if (!own.Contains(path) && path != "/" && Path.GetFileName(path) == Path.GetFileName(rootfs))
            {
                MountNamespace.DetachLazy(path);
            }
        }
    }
}
