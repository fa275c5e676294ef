using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;
using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Images.Archives;

/// <summary>
/// Converts the whiteouts of a layer archive to overlayfs whiteouts (kernel documentation, filesystems/overlayfs.rst,
/// "whiteouts and opaque directories"): a 0,0 device hides a name, trusted.overlay.opaque=y hides the lower content of
/// a directory. Whiteouts apply only to lower layers, regardless of the order of the archive's members.
/// </summary>
public sealed class OverlayWhiteouts
{
    private static ReadOnlySpan<byte> Prefix => ".wh."u8;

    private static ReadOnlySpan<byte> MetadataPrefix => ".wh..wh."u8;

    private static ReadOnlySpan<byte> Opaque => ".wh..wh..opq"u8;

    private readonly HashSet<UInt128> _hidden = [];

    /// <summary>Returns whether a directory of an upper directory hides its lower content.</summary>
    public static bool IsOpaque(SafeFileHandle folder, bool hasFuseMarks) =>
        ExtendedAttributeCalls.GetOf(folder, ExtendedAttributeCalls.OverlayOpaque) is [(byte)'y']
        || (hasFuseMarks && FuseMarks.IsOpaque(folder));

    /// <summary>Returns true if the name was a whiteout and has been applied.</summary>
    public bool Apply(SafeFileHandle folder, byte[] folderPath, byte[] name)
    {
        if (!name.AsSpan().StartsWith(Prefix))
        {
            return false;
        }

        if (name.AsSpan().SequenceEqual(Opaque))
        {
            SetOpaque(folder, folderPath);
            return true;
        }

        // aufs metadata, still present in some old images.
        if (name.AsSpan().StartsWith(MetadataPrefix))
        {
            return true;
        }

        var hidden = name[Prefix.Length..];
        if (hidden is [] or [(byte)'.'] or [(byte)'.', (byte)'.'])
        {
            throw new InvalidDataException("invalid whiteout in a layer: the file name is missing");
        }

        if (MakeNode(folder, hidden, S_IFCHR, 0, 0) != EEXIST)
        {
            _hidden.Add(Key([.. folderPath, (byte)'/', .. hidden]));
        }
        else if (OpenAt(folder, hidden, O_DIRECTORY, out _) is { } existing)
        {
            // The layer replaces a lower directory with its own: only the layer's content may be visible.
            using (existing)
            {
                SetOpaque(existing, hidden);
            }
        }

        return true;
    }

    /// <summary>Marks a directory as opaque if it replaces a whiteout of the same layer.</summary>
    public void DirectoryCreated(SafeFileHandle folder, byte[] path)
    {
        if (_hidden.Count > 0 && _hidden.Remove(Key(path.Contains((byte)'/') ? path : [(byte)'/', .. path])))
        {
            SetOpaque(folder, path);
        }
    }

    /// <summary>A hash, because a compressed layer of a few megabytes can name gigabytes of paths.</summary>
    private static UInt128 Key(byte[] path) => BitConverter.ToUInt128(SHA256.HashData(path));

    private static void SetOpaque(SafeFileHandle folder, byte[] name)
    {
        if (ExtendedAttributeCalls.Set(folder, ExtendedAttributeCalls.OverlayOpaque, "y"u8, name) == EOPNOTSUPP)
        {
            throw Failure($"setxattr {ExtendedAttributeCalls.OverlayOpaque} on", name, EOPNOTSUPP);
        }
    }
}
