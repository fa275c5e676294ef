namespace Swarm.Images.Archives;

/// <summary>Normalizes the names in an archive to paths relative to the extraction root.</summary>
public static class ArchivePath
{
    /// <summary>Removes ".", "..", repeated, leading and trailing slashes. Returns an empty path for the root itself.</summary>
    /// <param name="confine">Resolves ".." at the root to the root, as the kernel does, instead of rejecting it.</param>
    /// <exception cref="InvalidDataException">The name leads out of the root or contains a zero byte.</exception>
    public static byte[] Clean(ReadOnlySpan<byte> name, bool confine = false)
    {
        var clean = new byte[name.Length];
        var length = 0;
        if (name.Contains((byte)0))
        {
            throw new InvalidDataException("archive member name contains a zero byte");
        }

        foreach (var range in name.Split((byte)'/'))
        {
            var part = name[range];
            if (part.IsEmpty || part.SequenceEqual("."u8))
            {
                continue;
            }

            if (part.SequenceEqual(".."u8))
            {
                if (length == 0 && confine)
                {
                    continue;
                }

                if (length == 0)
                {
                    throw new InvalidDataException(
                        $"archive member \"{System.Text.Encoding.UTF8.GetString(name)}\" is outside the extraction root"
                    );
                }

                length = Math.Max(clean.AsSpan(0, length).LastIndexOf((byte)'/'), 0);
                continue;
            }

            if (length > 0)
            {
                clean[length++] = (byte)'/';
            }

            part.CopyTo(clean.AsSpan(length));
            length += part.Length;
        }

        return clean.AsSpan(0, length).ToArray();
    }

    public static (byte[] Folder, byte[] Name) Split(byte[] clean)
    {
        var slash = Array.LastIndexOf(clean, (byte)'/');
        return slash < 0 ? ([], clean) : (clean[..slash], clean[(slash + 1)..]);
    }
}
