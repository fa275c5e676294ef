using System.Diagnostics;
using Microsoft.Win32.SafeHandles;
using Swarm.Images.Archives;
using Swarm.Linux;
using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Images.Layers;

/// <summary>
/// Mounts overlays with fuse-overlayfs(1), which reads layers as overlayfs does, and writes <see cref="FuseMarks"/>.
/// Each mount has a process in a session of its own. It outlives the daemon, and ends with the mount.
/// </summary>
internal static class FuseOverlay
{
    /// <summary>Exit status of env(1) for a program that does not exist.</summary>
    private const int NotFound = 127;

    /// <param name="lowers">Topmost first, at least one.</param>
    public static void Mount(IReadOnlyList<string> lowers, string upper, string work, string target)
    {
        if (lowers.Append(upper).Append(work).FirstOrDefault(path => path.AsSpan().ContainsAny(",:\\")) is { } odd)
        {
            throw new IOException($"fuse-overlayfs cannot mount {odd}: choose a data directory without commas, colons and backslashes");
        }

        FuseMarks.Announce(upper);

        // With the kernel's write-back cache, a commit would miss what a container has written to a file that is still open.
        var options = $"writeback=0,lowerdir={string.Join(':', lowers)},upperdir={upper},workdir={work}";
        var start = new ProcessStartInfo("/usr/bin/env", ["fuse-overlayfs", "-o", options, target]);

        // The false clock of a lab's node would shift the times of files.
        start.Environment.Remove("LD_PRELOAD");
        if (new ProgramCall(start).Run() is { ExitCode: not 0 } result)
        {
            var reason = result.ExitCode == NotFound ? "install the package fuse-overlayfs" : result.Error.Trim().ReplaceLineEndings("; ");
            throw new IOException($"cannot mount {target} with fuse-overlayfs: {reason}");
        }
    }

    /// <summary>
    /// Leaves only those directories opaque that hide something, as overlayfs does. In a layer, a new /etc would hide the
    /// <see cref="InitLayer"/>, and the mount point of a build step would not be empty.
    /// </summary>
    /// <param name="upper">Must not be mounted.</param>
    public static void RemoveNeedlessMarks(string upper, IEnumerable<string> lowers)
    {
        using var folder = OpenRoot(upper);
        var below = new List<SafeFileHandle>();
        try
        {
            below.AddRange(lowers.Select(OpenRoot));
            RemoveNeedlessMarks(folder, below, depth: 1);
        }
        finally
        {
            below.ForEach(lower => lower.Dispose());
        }
    }

    /// <param name="lowers">The same directory in those layers that have it.</param>
    private static void RemoveNeedlessMarks(SafeFileHandle parent, List<SafeFileHandle> lowers, int depth)
    {
        // A deeper tree cannot become a layer.
        if (depth > TreeArchiver.MaxDepth)
        {
            return;
        }

        foreach (var name in Names(parent))
        {
            if (!TryStat(parent, name, out var stat) || stat.Kind != S_IFDIR)
            {
                continue;
            }

            using var folder = OpenAt(parent, name, O_DIRECTORY, out var errno) ?? throw Failure("open", name, errno);
            var below = lowers.Select(lower => OpenAt(lower, name, O_DIRECTORY, out _)).OfType<SafeFileHandle>().ToList();
            try
            {
                if (FuseMarks.IsOpaque(folder) && !lowers.Exists(lower => TryStat(lower, name, out _)))
                {
                    FuseMarks.Remove(parent, name, folder);
                }

                RemoveNeedlessMarks(folder, below, depth + 1);
            }
            finally
            {
                below.ForEach(lower => lower.Dispose());
            }
        }
    }
}
