using Microsoft.Win32.SafeHandles;
using Swarm.Linux;
using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Images.Archives;

/// <summary>
/// Describes how an upper directory of fuse-overlayfs differs from one of overlayfs. Its whiteouts are the same devices. But it marks
/// every new directory as opaque, with an attribute of its own and up to two entries.
/// </summary>
public static class FuseMarks
{
    private const string AttributePrefix = "user.fuseoverlayfs.";

    /// <summary>Whether this process can mount overlays only with fuse-overlayfs.</summary>
    public static readonly bool AreUnavoidable = OwnUserNamespace.IsNested && !OwnUserNamespace.CanHaveOverlays;

    private static ReadOnlySpan<byte> OpaqueFile => ".wh..wh..opq"u8;

    private static ReadOnlySpan<byte> OpaqueDevice => ".wh..opq"u8;

    /// <summary>Records that fuse-overlayfs writes to an upper directory, which overlayfs would misread after a kernel upgrade.</summary>
    public static void Announce(string upper)
    {
        if (!AreIn(upper))
        {
            DurableFile.Write(Announcement(upper), []);
        }
    }

    public static bool AreIn(string upper) => File.Exists(Announcement(upper));

    public static bool IsMark(byte[] name) => OpaqueFile.SequenceEqual(name) || OpaqueDevice.SequenceEqual(name);

    public static bool IsAttribute(string name) => name.StartsWith(AttributePrefix, StringComparison.Ordinal);

    public static bool IsOpaque(SafeFileHandle folder) => TryStat(folder, OpaqueFile, out _);

    /// <summary>Makes an opaque directory an ordinary one, and keeps its time.</summary>
    public static void Remove(SafeFileHandle parent, byte[] name, SafeFileHandle folder)
    {
        var modified = StatOf(folder).Modified;
        foreach (var attribute in ExtendedAttributeCalls.NamesOf(folder, name))
        {
            if (attribute == AttributePrefix + "opaque" || attribute == ExtendedAttributeCalls.OverlayOpaque)
            {
                ExtendedAttributeCalls.RemoveAt(parent, name, attribute);
            }
        }

        // The file goes last, so that the next call completes one that was interrupted.
        Unlink(folder, OpaqueDevice, directory: false);
        Unlink(folder, OpaqueFile, directory: false);
        SetTimeAt(parent, name, new TarTime(modified.Seconds, (int)modified.Nanoseconds));
    }

    private static string Announcement(string upper) => upper + ".fuse";
}
