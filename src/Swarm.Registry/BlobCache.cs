using System.Globalization;
using Swarm.Linux;

namespace Swarm.Registry;

/// <summary>
/// A folder of blobs and manifests by digest, which several processes share. A file gets the name of its digest only after it was
/// verified and synced. Only the holder of a digest's lock writes or deletes its files. Deleting the folder only fails running downloads.
/// </summary>
/// <param name="maxBytes">Size above which the files that were not used for the longest time are deleted.</param>
public sealed class BlobCache(string folder, long maxBytes, TimeProvider time)
{
    private const string PartialSuffix = ".partial";

    /// <summary>Number of a digest's digits that are the offset of its lock. An offset has 63 bits.</summary>
    private const int LockDigits = 15;

    /// <summary>Time between two looks at the work of another process, for which there is no event.</summary>
    internal static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Opens complete content and marks it as used. Returns <c>null</c> if the cache does not have it.</summary>
    internal FileStream? Open(Digest digest)
    {
        var file = TryOpen(PathOf(digest));
        if (file is not null)
        {
            File.SetLastWriteTimeUtc(file.SafeFileHandle, time.GetUtcNow().UtcDateTime);
        }

        return file;
    }

    /// <summary>Opens the content that has arrived so far. It is not verified, and it may grow or shrink.</summary>
    internal FileStream? OpenPartial(Digest digest) => TryOpen(PathOf(digest) + PartialSuffix);

    /// <summary>Adds content unless the cache has it. Waits while another process adds it.</summary>
    /// <param name="write">
    /// Completes and verifies the file at a path, which may have the start of the content. Returns false to add nothing.
    /// </param>
    /// <exception cref="IOException">The disk is full.</exception>
    internal async Task AddAsync(Digest digest, Func<string, Task<bool>> write, CancellationToken cancellation)
    {
        using var held = await LockAsync(digest, cancellation);
        var (path, partial) = (PathOf(digest), PathOf(digest) + PartialSuffix);
        if (File.Exists(path))
        {
            return;
        }

        try
        {
            if (await write(partial))
            {
                using var file = File.OpenHandle(partial, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
                DurableFile.Sync(file);
                DurableFile.Replace(partial, path);
            }
        }
        catch (IOException e) when (LinuxError.IsNoSpace(e))
        {
            File.Delete(partial);
            throw;
        }
        finally
        {
            Trim();
        }
    }

    /// <summary>Deletes the files that were not used for the longest time until the rest fits. Open files stay readable.</summary>
    private void Trim()
    {
        var files = new DirectoryInfo(folder).GetFiles().Where(file => file.Exists).OrderBy(file => file.LastWriteTimeUtc).ToList();
        var excess = files.Sum(file => file.Length) - maxBytes;
        foreach (var file in files.TakeWhile(_ => excess > 0))
        {
            using var held = Digest.TryParseHex(Path.GetFileNameWithoutExtension(file.Name), out var digest) ? TryLock(digest) : null;
            if (held is not null)
            {
                excess -= file.Length;
                file.Delete();
            }
        }
    }

    private async Task<ByteLock> LockAsync(Digest digest, CancellationToken cancellation)
    {
        while (true)
        {
            Directory.CreateDirectory(folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            if (TryLock(digest) is { } held)
            {
                return held;
            }

            await Task.Delay(PollInterval, time, cancellation);
        }
    }

    private ByteLock? TryLock(Digest digest) =>
        ByteLock.TryTake(
            Path.Combine(folder, "locks"),
            long.Parse(digest.Hex.AsSpan(0, LockDigits), NumberStyles.HexNumber, CultureInfo.InvariantCulture)
        );

    private string PathOf(Digest digest) => Path.Combine(folder, digest.Hex);

    private static FileStream? TryOpen(string path)
    {
        try
        {
            return new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }
}
