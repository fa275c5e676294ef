using System.Text;
using Microsoft.Win32.SafeHandles;
using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Builder.Mounts;

/// <summary>
/// Mount points that the runtime creates for the mounts of a step because the image lacks them. They are not part of
/// the step's changes, so empty ones are removed afterwards.
/// </summary>
internal sealed class MountPoints
{
    private const int Permissions = 0b111_111_111_111,
        FolderMode = 0b111_101_101;

    /// <summary>crun creates directories with the sticky bit. One that stays in the image must not keep it.</summary>
    private const int CrunMode = 0b001_111_101_101;

    private readonly List<(byte[] Above, List<byte[]> Missing)> _created = [];

    /// <param name="root">The mounted root of the image.</param>
    /// <param name="targets">Absolute paths in the container.</param>
    public MountPoints(string root, IEnumerable<string> targets)
    {
        using var top = OpenRoot(root);
        foreach (var target in targets.OrderByDescending(target => target.Length))
        {
            var parts = target.Split('/', StringSplitOptions.RemoveEmptyEntries);
            for (var existing = parts.Length; existing >= 0; existing--)
            {
                using var above = OpenInRoot(top, Encoding.UTF8.GetBytes(string.Join('/', parts.Take(existing))), O_PATH, out _);
                if (above is not null)
                {
                    // Resolve links on the way to the target.
                    var real = File.ResolveLinkTarget(DescriptorPath(above), returnFinalTarget: false)!.FullName;
                    _created.Add(
                        (Encoding.UTF8.GetBytes(real[root.Length..].Trim('/')), [.. parts.Skip(existing).Select(Encoding.UTF8.GetBytes)])
                    );
                    break;
                }
            }
        }
    }

    /// <param name="changes">The upper directory of the step's overlay, which must be unmounted.</param>
    public void Clean(string changes)
    {
        using var top = OpenRoot(changes);
        foreach (var (above, missing) in _created)
        {
            var folder = OpenInRoot(top, above, O_DIRECTORY, out _);
            if (folder is not null)
            {
                Clean(folder, missing);
            }
        }
    }

    private static void Clean(SafeFileHandle folder, IEnumerable<byte[]> missing)
    {
        using (folder)
        {
            if (missing.FirstOrDefault() is not { } name || !TryStat(folder, name, out var stat))
            {
                return;
            }

            if (stat.Kind == S_IFDIR)
            {
                if ((stat.Mode & Permissions) == CrunMode)
                {
                    ChangeModeAt(folder, name, FolderMode);
                }

                Clean(OpenAt(folder, name, O_DIRECTORY, out var errno) ?? throw Failure("open", name, errno), missing.Skip(1));
                Unlink(folder, name, directory: true); // fails if the step created files in it
            }
            else if (stat.Kind == S_IFREG && stat.Size == 0)
            {
                Unlink(folder, name, directory: false);
            }
        }
    }
}
