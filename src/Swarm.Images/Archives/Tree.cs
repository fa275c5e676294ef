using System.Globalization;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Swarm.Linux;
using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Images.Archives;

/// <summary>
/// Deletes and links untrusted trees through descriptors: never follows a symbolic link and handles any depth. A deletion
/// fails at a mount point and leaves the mounted files alone.
/// </summary>
public static class Tree
{
    /// <summary>
    /// Maximum number of open directories, one for each level. Deeper ones are moved to the top and deleted from there.
    /// </summary>
    private const int MaxDepth = 64;

    /// <summary>Deletes a directory and its content. Does nothing if it does not exist.</summary>
    public static void Delete(string path)
    {
        var full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        if (!Directory.Exists(Path.GetDirectoryName(full)))
        {
            return;
        }

        using var parent = OpenRoot(Path.GetDirectoryName(full)!);
        Delete(parent, Encoding.UTF8.GetBytes(Path.GetFileName(full)));
    }

    /// <summary>Recreates a directory tree with hard links to all its files. New directories get the default mode.</summary>
    /// <param name="to">Created if it does not exist.</param>
    public static void Link(string from, string to)
    {
        Directory.CreateDirectory(to, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        using var source = OpenRoot(from);
        using var target = OpenRoot(to);
        Link(source, target);
    }

    /// <summary>Deletes a file, or a directory with its content.</summary>
    public static void Delete(SafeFileHandle folder, ReadOnlySpan<byte> name)
    {
        if (!TryStat(folder, name, out var stat))
        {
            return;
        }

        if (stat.Kind != S_IFDIR)
        {
            Expect(Unlink(folder, name, directory: false), name);
            return;
        }

        using (var top = OpenUnmounted(folder, name))
        {
            var moved = 0;
            Empty(top, top, 1, ref moved);
            while (moved > 0)
            {
                moved = 0;
                using var again = OpenUnmounted(folder, name);
                Empty(again, again, 1, ref moved);
            }
        }

        Expect(Unlink(folder, name, directory: true), name);
    }

    private static void Link(SafeFileHandle from, SafeFileHandle to)
    {
        foreach (var name in Names(from))
        {
            if (OpenAt(from, name, O_DIRECTORY | O_NOFOLLOW, out _) is not { } folder)
            {
                Expect(MakeHardLink(from, name, to, name), name);
                continue;
            }

            using (folder)
            {
                Expect(MakeDirectory(to, name), name);
                using var made = OpenAt(to, name, O_DIRECTORY, out var errno) ?? throw Failure("open", name, errno);
                Link(folder, made);
            }
        }
    }

    private static void Empty(SafeFileHandle folder, SafeFileHandle top, int depth, ref int moved)
    {
        foreach (var name in Names(folder))
        {
            var result = Unlink(folder, name, directory: false);
            if (result != EISDIR)
            {
                Expect(result, name);
                continue;
            }

            if (depth == MaxDepth)
            {
                var suffix = Guid.NewGuid().ToString("N", CultureInfo.InvariantCulture);
                Rename(folder, name, top, Encoding.ASCII.GetBytes(suffix));
                moved++;
                continue;
            }

            using (var child = OpenUnmounted(folder, name))
            {
                Empty(child, top, depth + 1, ref moved);
            }

            Expect(Unlink(folder, name, directory: true), name);
        }
    }

    /// <exception cref="IOException">The directory is a mount point.</exception>
    private static SafeFileHandle OpenUnmounted(SafeFileHandle parent, ReadOnlySpan<byte> name)
    {
        var folder = OpenAt(parent, name, O_DIRECTORY, out var errno) ?? throw Failure("open", name, errno);
        if (StatOf(folder).MountId != StatOf(parent).MountId)
        {
            folder.Dispose();
            throw Failure("unlink", name, LinuxError.Busy);
        }

        return folder;
    }

    private static void Expect(int errno, ReadOnlySpan<byte> name)
    {
        if (errno is not (0 or ENOENT))
        {
            throw Failure("unlink", name, errno);
        }
    }
}
