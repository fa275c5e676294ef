using System.IO.Enumeration;
using Microsoft.Win32.SafeHandles;
using Swarm.Linux;

namespace Swarm.Chaos.Faults;

/// <summary>Chooses a file of a volume, and damages it as a disk does.</summary>
internal static class FileDamage
{
    private const int Block = 64 * 1024;

    /// <summary>A symbolic link of a container would lead to a file of this machine.</summary>
    private static readonly EnumerationOptions WithoutLinks = new()
    {
        RecurseSubdirectories = true,
        AttributesToSkip = FileAttributes.ReparsePoint,
    };

    /// <summary>Returns the matching file that was written last, with its paths on this machine and in the container.</summary>
    /// <param name="pattern">The end of the path in the container. <c>*</c> stands for any characters.</param>
    public static (string Path, string Shown)? Choose(IEnumerable<(string Source, string Destination)> volumes, string? pattern)
    {
        var files =
            from volume in volumes
            let root = RealPath(volume.Source)
            from file in new DirectoryInfo(root).EnumerateFiles("*", WithoutLinks)
            let shown = Path.Join(volume.Destination, Path.GetRelativePath(root, file.FullName))
            where
                file is { Exists: true, Length: > 0 }
                && FileSystemName.MatchesSimpleExpression("*/" + (pattern ?? "*").TrimStart('/'), shown, ignoreCase: false)
            orderby file.LastWriteTimeUtc descending
            select ((string, string)?)(file.FullName, shown);
        return files.FirstOrDefault();
    }

    /// <summary>Opens a file whatever locks the application holds.</summary>
    /// <exception cref="IOException">The file is gone, or the container has put a link into its path.</exception>
    public static SafeFileHandle Open(string path)
    {
        var file = new SafeFileHandle(FileDescriptors.Open(path, FileDescriptors.ReadWrite), ownsHandle: true);
        if (PathOf(file) != path)
        {
            file.Dispose();
            throw new IOException($"{path} was replaced meanwhile");
        }

        return file;
    }

    public static string FlipBit(SafeFileHandle file, SeededRandom dice)
    {
        var (offset, bit) = (Position(file, dice), dice.Next(8));
        Span<byte> one = stackalloc byte[1];
        RandomAccess.Read(file, one, offset);
        one[0] ^= (byte)(1 << bit);
        RandomAccess.Write(file, one, offset);
        return $"has bit {bit} of byte {offset} flipped";
    }

    public static string Truncate(SafeFileHandle file, SeededRandom dice)
    {
        var (before, after) = (RandomAccess.GetLength(file), Position(file, dice));
        RandomAccess.SetLength(file, after);
        return $"cut from {before} to {after} bytes";
    }

    /// <summary>Draws a position before the zeros at the end, which are most of a log that was allocated in advance.</summary>
    private static long Position(SafeFileHandle file, SeededRandom dice)
    {
        var buffer = new byte[Block];
        for (var start = RandomAccess.GetLength(file) / Block * Block; start >= 0; start -= Block)
        {
            if (buffer.AsSpan(0, RandomAccess.Read(file, buffer, start)).LastIndexOfAnyExcept((byte)0) is >= 0 and var last)
            {
                return (long)dice.Between(0, start + last + 1);
            }
        }

        return 0;
    }

    private static string RealPath(string directory)
    {
        using var handle = new SafeFileHandle(
            FileDescriptors.Open(directory, FileDescriptors.ReadOnly | FileDescriptors.Directory),
            ownsHandle: true
        );
        return PathOf(handle);
    }

    private static string PathOf(SafeFileHandle file) => new FileInfo($"/proc/self/fd/{file.DangerousGetHandle()}").LinkTarget!;
}
