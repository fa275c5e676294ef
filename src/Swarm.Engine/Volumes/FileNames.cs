using System.IO.Enumeration;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;

namespace Swarm.Engine.Volumes;

/// <summary>The names of the files of a directory as short hashes, by which a node finds files that a client lacks.</summary>
public static class FileNames
{
    /// <summary>An archive of a project has no room for more, and their hashes fit into one call to a node.</summary>
    private const int MaxCount = 200_000;

    /// <summary>Lists the files and links below a directory, without those of Git. A file lists itself.</summary>
    public static IEnumerable<string> In(string path)
    {
        if (!Directory.Exists(path))
        {
            return File.Exists(path) ? [Path.GetFileName(path)] : [];
        }

        var options = new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = 0 };
        var names = new FileSystemEnumerable<string>(path, (ref entry) => Path.GetRelativePath(path, entry.ToFullPath()), options)
        {
            ShouldIncludePredicate = (ref entry) => !IsFolder(ref entry) && entry.FileName is not ".git",
            ShouldRecursePredicate = (ref entry) => IsFolder(ref entry) && entry.FileName is not ".git",
        };
        return names.Take(MaxCount);

        static bool IsFolder(ref FileSystemEntry entry) => entry.IsDirectory && !entry.Attributes.HasFlag(FileAttributes.ReparsePoint);
    }

    public static byte[] Hash(IEnumerable<string> names) => MemoryMarshal.AsBytes<long>([.. names.Select(HashOf)]).ToArray();

    /// <summary>Returns the first name that is not among the hashes.</summary>
    public static string? FirstExtra(IEnumerable<string> names, ReadOnlySpan<byte> hashes)
    {
        HashSet<long> known = [.. MemoryMarshal.Cast<byte, long>(hashes)];
        return names.FirstOrDefault(name => !known.Contains(HashOf(name)));
    }

    private static long HashOf(string name) => BitConverter.ToInt64(SHA256.HashData(Encoding.UTF8.GetBytes(name)));
}
