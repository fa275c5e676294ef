using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Swarm.Linux;

/// <summary>
/// Writes files that are complete or absent after a crash. .NET swallows the error of a failed fsync
/// (docs/architecture/engine.md), so fsync(2) is called directly. A failure is an <see cref="IOException"/>, and the
/// caller must treat the file as lost.
/// </summary>
public static partial class DurableFile
{
    /// <summary>
    /// Writes a temporary file next to <paramref name="path"/>, syncs it, renames it and syncs the directory.
    /// </summary>
    /// <param name="mode">Permission bits of the file, set before any content is written.</param>
    public static void Write(string path, ReadOnlySpan<byte> content, UnixFileMode mode = UnixFileMode.UserRead | UnixFileMode.UserWrite)
    {
        try
        {
            Replace(WriteBeside(path, content, mode, syncs: true), path);
        }
        catch (UnauthorizedAccessException denied)
        {
            // .NET reports EPERM and EACCES apart from other errors. Root gets them too, as from an immutable directory.
            throw new IOException(denied.Message, denied);
        }
    }

    /// <summary>Replaces a file that must survive a killed process whole, but means nothing after a power cut.</summary>
    public static void WriteUnsynced(string path, ReadOnlySpan<byte> content) =>
        File.Move(WriteBeside(path, content, UnixFileMode.UserRead | UnixFileMode.UserWrite, syncs: false), path, overwrite: true);

    private static string WriteBeside(string path, ReadOnlySpan<byte> content, UnixFileMode mode, bool syncs)
    {
        var temporary = path + ".tmp";
        File.Delete(temporary);
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
            BufferSize = 0,
            UnixCreateMode = mode,
        };
        try
        {
            using (var file = new FileStream(temporary, options))
            {
                file.Write(content);
                if (syncs)
                {
                    Sync(file.SafeFileHandle);
                }
            }
        }
        catch
        {
            File.Delete(temporary); // frees the space on a full disk
            throw;
        }

        return temporary;
    }

    /// <summary>Renames a synced file to <paramref name="path"/>, replacing it, and syncs the directory.</summary>
    public static void Replace(string synced, string path)
    {
        File.Move(synced, path, overwrite: true);
        SyncDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
    }

    /// <summary>Calls fsync(2).</summary>
    /// <exception cref="IOException">The sync failed: everything written since the last sync may be lost.</exception>
    public static void Sync(SafeFileHandle file)
    {
        if (fsync(file) != 0)
        {
            throw Failure("fsync");
        }
    }

    /// <summary>Calls fdatasync(2), which syncs the data and the size but not the timestamps.</summary>
    /// <inheritdoc cref="Sync"/>
    public static void SyncData(SafeFileHandle file)
    {
        if (fdatasync(file) != 0)
        {
            throw Failure("fdatasync");
        }
    }

    /// <summary>Makes the entries of a directory durable.</summary>
    /// <inheritdoc cref="Sync"/>
    public static void SyncDirectory(string directory)
    {
        var readOnlyDirectoryCloseOnExec = FileDescriptors.Directory | FileDescriptors.CloseOnExec;
        using var handle = open(directory, readOnlyDirectoryCloseOnExec);
        if (handle.IsInvalid)
        {
            throw Failure("open " + directory);
        }

        Sync(handle);
    }

    private static IOException Failure(string what) =>
        new($"{what}: {Marshal.GetLastPInvokeErrorMessage()}", Marshal.GetLastPInvokeError());

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fsync(SafeFileHandle fd);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fdatasync(SafeFileHandle fd);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial SafeFileHandle open(string path, int flags);
}
