using Swarm.Lab.Processes;
using Swarm.Linux;

namespace Swarm.Lab.Disks;

/// <summary>
/// Manages a node's virtual disk: an ext4 file system in a sparse file, mounted at the node's data root while the node
/// is on.
/// </summary>
internal sealed class NodeDisk(LabPaths paths, long bytes, TimeProvider time)
{
    /// <summary>A smaller disk has no room for the journal and a runtime's images.</summary>
    public const long MinBytes = 64L << 20;
    public const long MaxBytes = 64L << 30;

    /// <summary>Maximum number of disks, and therefore of loop devices, per lab.</summary>
    public const int MaxPerLab = 16;

    private const string FillerName = ".lab-filler";

    /// <summary>
    /// The kernel releases a file system within this time after its last process and mount, unless a process outside
    /// the lab uses it.
    /// </summary>
    private static readonly TimeSpan ReleaseLimit = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan ReleasePoll = TimeSpan.FromMilliseconds(5);

    private string Image => Path.Combine(paths.Home, "disk.img");

    private string Filler => Path.Combine(paths.Data, FillerName);

    public bool Mounted
    {
        get
        {
            // Only the parent is resolved, because a broken disk cannot be opened.
            var data = Path.Combine(MountTable.RealPath(paths.Home), Path.GetFileName(paths.Data));
            return MountInfo.Read().Any(m => m.Target == data && m.Type == "ext4");
        }
    }

    public DiskState State =>
        !Mounted ? DiskState.Off
        : !Ext4.Syncs(paths.Data) ? DiskState.Broken
        : File.Exists(Filler) ? DiskState.Full
        : DiskState.Sound;

    /// <summary>Creates the disk if it does not exist, and mounts it if it is not mounted. Idempotent.</summary>
    /// <exception cref="LabException">
    /// Creating or mounting the file system fails, or a process outside the lab still uses the disk from before.
    /// </exception>
    public void Attach()
    {
        if (Mounted)
        {
            return;
        }

        Directory.CreateDirectory(paths.Data);
        if (!File.Exists(Image))
        {
            // Rename the image once it is complete, so that a crash does not leave an image without a file system.
            Ext4.Make(Image + ".new", bytes);
            File.Move(Image + ".new", Image, overwrite: true);
        }

        // The image contains the node's whole data root.
        File.SetUnixFileMode(Image, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        RequireReleased();
        MakeHomeShared();
        try
        {
            var (device, descriptor) = LoopDevice.Attach(Image);
            try
            {
                Ext4.Mount(device, paths.Data);
            }
            finally
            {
                FileDescriptors.Close(descriptor);
            }
        }
        catch (IOException error)
        {
            throw new LabException($"cannot mount the disk of {paths.Namespace}: {error.Message}", error);
        }
    }

    /// <exception cref="LabException">A process outside the lab still uses the disk, although it is unmounted.</exception>
    public void RequireReleased()
    {
        if (!Release(ReleaseLimit))
        {
            var devices = LoopDevice.Over(Image);
            var users = ProcFs.All().Where(p => ProcFs.HasMounted(p.Identity.Pid, devices)).Select(p => p.Identity.Pid).ToList();
            throw new LabException(
                $"the disk of {paths.Namespace} ({string.Join(", ", devices)}) is still in use by "
                    + (users.Count == 0 ? "a process outside the lab" : $"processes outside the lab: {string.Join(", ", users)}")
            );
        }
    }

    /// <summary>Makes the kernel release the unmounted disk, and waits. Until then, mounting it again would destroy its data.</summary>
    /// <returns>False if it is still in use after the limit.</returns>
    public bool Release(TimeSpan limit)
    {
        // An unmount does not reach a private copy of the mounts, but the removal of the mount point does (mount_namespaces(7)).
        if (Directory.Exists(paths.Data) && !Directory.EnumerateFileSystemEntries(paths.Data).Any())
        {
            Directory.Delete(paths.Data);
            Directory.CreateDirectory(paths.Data);
        }

        var start = time.GetTimestamp();
        while (LoopDevice.Over(Image).Count > 0)
        {
            if (time.GetElapsedTime(start) > limit)
            {
                return false;
            }

            // Poll, because the kernel drops the last reference asynchronously and sends no notification.
            Task.Delay(ReleasePoll, time).GetAwaiter().GetResult();
        }

        return true;
    }

    /// <exception cref="LabException">The node is off, or its disk is broken.</exception>
    public void Fill()
    {
        RequireMounted("filled");
        WrapErrors(() => Ext4.FillWith(Filler, bytes), "fill");
    }

    /// <summary>Deletes the filler file, if there is one.</summary>
    /// <exception cref="LabException">The node is off, or its disk is broken.</exception>
    public void Free()
    {
        RequireMounted("freed");
        WrapErrors(
            () =>
            {
                File.Delete(Filler);

                // Freed blocks can be reused only after the next journal commit.
                if (!Ext4.Syncs(paths.Data))
                {
                    throw new IOException("sync failed");
                }
            },
            "free"
        );
    }

    /// <summary>Makes every write fail; see <see cref="Ext4.ShutDown"/>.</summary>
    public void Break()
    {
        RequireMounted("broken");
        WrapErrors(() => OnRoot(Ext4.ShutDown), "break");
    }

    /// <summary>A process that writes to a frozen disk cannot be killed.</summary>
    public void Thaw()
    {
        try
        {
            if (Directory.Exists(paths.Home) && Mounted)
            {
                OnRoot(Ext4.Thaw);
            }
        }
        catch (IOException e) when (e.HResult == Ext4.InputOutput)
        {
            // A broken disk fails each write at once.
        }
    }

    public void Flush()
    {
        RequireMounted("flushed");
        WrapErrors(() => OnRoot(Ext4.Flush), "flush");
    }

    /// <summary>Deletes the disk. The node must be off.</summary>
    public void Discard() => File.Delete(Image);

    /// <summary>
    /// Makes the node's directory a shared mount. Engines copy all mounts of the machine into their own mount
    /// namespaces, and an unmount propagates to those copies only below a shared mount. Otherwise, every other node
    /// would keep this node's disk busy.
    /// </summary>
    private void MakeHomeShared()
    {
        if (!MountTable.IsMountPoint(paths.Home))
        {
            MountNamespace.MakeShared(paths.Home);
        }
    }

    private void OnRoot(Action<int> action)
    {
        var root = Ext4.OpenRoot(paths.Data);
        try
        {
            action(root);
        }
        finally
        {
            FileDescriptors.Close(root);
        }
    }

    private void RequireMounted(string what)
    {
        if (!Mounted)
        {
            throw new LabException($"the disk of {Path.GetFileName(paths.Home)} cannot be {what}: the node is off");
        }
    }

    private void WrapErrors(Action action, string what)
    {
        try
        {
            action();
        }
        catch (IOException error)
        {
            throw new LabException($"cannot {what} the disk of {Path.GetFileName(paths.Home)}: {error.Message}", error);
        }
    }
}
