using Microsoft.Win32.SafeHandles;
using Swarm.Engine.Records;
using Swarm.Images;
using Swarm.Images.Layers;
using Swarm.Linux;

namespace Swarm.Engine.Volumes;

/// <summary>
/// Mounts subdirectories of volumes (`volume-subpath`). Each is opened once, with the volume as its root, and the open
/// directory is bind-mounted for the runtime. Links created later cannot redirect it.
/// </summary>
internal static class SubpathMounts
{
    /// <returns>The mounts with the sources for the runtime to bind.</returns>
    /// <exception cref="EngineException">400: the subdirectory does not exist in the volume.</exception>
    public static IReadOnlyList<MountPoint> Make(string folder, IReadOnlyList<MountPoint> mounts)
    {
        if (!mounts.Any(m => m.Subpath.Length > 0))
        {
            return mounts;
        }

        Remove(folder);
        List<MountPoint> result = [];
        foreach (var mount in mounts)
        {
            if (mount.Subpath.Length == 0)
            {
                result.Add(mount);
                continue;
            }

            using var source = Open(mount);
            var mountPoint = Path.Combine(folder, result.Count.ToString(System.Globalization.CultureInfo.InvariantCulture));
            Directory.CreateDirectory(folder);
            if (Directory.Exists($"/proc/self/fd/{source.DangerousGetHandle()}"))
            {
                Directory.CreateDirectory(mountPoint);
            }
            else
            {
                File.WriteAllBytes(mountPoint, []);
            }

            using var target = RootedPath.Open("/", mountPoint, FileDescriptors.PathOnly)!;
            MountNamespace.BindOver($"/proc/self/fd/{source.DangerousGetHandle()}", target);
            result.Add(mount with { Source = mountPoint, Subpath = "" });
        }

        return result;
    }

    private static SafeFileHandle Open(MountPoint mount)
    {
        var path = Path.Combine(mount.Source, mount.Subpath);
        try
        {
            return RootedPath.OpenBeneath(mount.Source, mount.Subpath, FileDescriptors.PathOnly)
                ?? throw EngineException.BadRequest($"cannot access path {path}: no such file or directory");
        }
        catch (IOException e) when (e.HResult == LinuxError.CrossDevice)
        {
            throw new EngineException(400, $"path concatenation escapes the base directory: {path}", e);
        }
    }

    /// <summary>Unmounts and deletes the mount points. Idempotent.</summary>
    public static void Remove(string folder)
    {
        if (!Directory.Exists(folder))
        {
            return;
        }

        foreach (var mountPoint in Directory.EnumerateFileSystemEntries(folder))
        {
            OverlayMount.Unmount(mountPoint);
            if (Directory.Exists(mountPoint))
            {
                Directory.Delete(mountPoint);
            }
            else
            {
                File.Delete(mountPoint);
            }
        }

        Directory.Delete(folder);
    }
}
