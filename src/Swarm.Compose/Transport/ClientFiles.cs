using System.IO.Enumeration;
using System.Text;
using Swarm.Contracts.Values;
using Swarm.Images.Archives;
using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Compose.Transport;

/// <summary>What the client has at a path.</summary>
/// <param name="Real">The path, or its target if it is a link.</param>
/// <param name="IsPlaceholder">Whether it has nothing but empty files, such as .gitkeep.</param>
internal sealed record ClientFiles(string Full, string Real, bool Exists, bool IsFile, bool HasContent, bool IsPlaceholder)
{
    private const int TarBlock = 512;

    internal static ClientFiles At(string path)
    {
        var (isFile, isFolder) = (File.Exists(path), Directory.Exists(path));
        var real = (isFile || isFolder) && File.ResolveLinkTarget(path, returnFinalTarget: true) is { } target ? target.FullName : path;
        var files = new ClientFiles(path, real, isFile || isFolder, isFile, HasContent: false, IsPlaceholder: true);
        try
        {
            if (!isFolder)
            {
                return isFile && new FileInfo(real).Length > 0 ? files with { HasContent = true, IsPlaceholder = false } : files;
            }

            var entries = new DirectoryInfo(path).EnumerateFileSystemInfos();
            return files with { HasContent = entries.Any(), IsPlaceholder = entries.All(entry => entry is FileInfo { Length: 0 }) };
        }
        catch (UnauthorizedAccessException)
        {
            return files with { HasContent = true, IsPlaceholder = false }; // a database has taken it over
        }
        catch (FileNotFoundException)
        {
            return files with { Exists = false, IsFile = false }; // a link without a target
        }
    }

    /// <summary>Returns a tar archive with modes and owners. It has no times, so that a new checkout of the project is no change.</summary>
    /// <param name="omitted">Absolute paths to leave out, beside those of Git.</param>
    /// <exception cref="IOException">A file cannot be read, or the content is too large.</exception>
    internal byte[] Pack(IReadOnlyCollection<string> omitted)
    {
        using var archive = new MemoryStream();
        using var folder = OpenRoot(IsFile ? Path.GetDirectoryName(Real)! : Real);
        var name = Encoding.UTF8.GetBytes(IsFile ? Path.GetFileName(Real) : ".");
        if (!TryStat(folder, name, out var stat) || stat.Kind is not (S_IFREG or S_IFDIR))
        {
            throw new IOException("it is neither a file nor a directory");
        }

        TreeArchiver.WriteOne(folder, name, new TarWriter(archive) { Edit = Edit }, Skips);
        return archive.ToArray();

        bool Skips(byte[] member, bool isFolder) =>
            !IsFile
            && Path.GetFullPath(Encoding.UTF8.GetString(member), Full) is var path
            && path != Full
            && (Path.GetFileName(path) == ".git" || omitted.Contains(path));

        TarEntry Edit(TarEntry entry)
        {
            if (archive.Length + entry.Size + TarBlock > Model.ProjectLabels.MaxArchiveBytes)
            {
                throw new IOException($"it is larger than {HumanUnits.Size(Model.ProjectLabels.MaxArchiveBytes)}");
            }

            var own = IsFile ? Encoding.UTF8.GetBytes(Path.GetFileName(Full)) : entry.Name;
            return entry with { Name = own, Modified = default, ExtendedAttributes = [] };
        }
    }

    /// <summary>Returns whether it has a file with content or a link, at any depth. So it follows no link.</summary>
    /// <param name="omitted">Absolute paths that do not count.</param>
    internal bool HasData(IReadOnlyCollection<string> omitted)
    {
        if (IsFile || IsPlaceholder)
        {
            return !IsPlaceholder;
        }

        var options = new EnumerationOptions
        {
            RecurseSubdirectories = true,
            AttributesToSkip = 0,
            IgnoreInaccessible = false,
        };
        try
        {
            return new FileSystemEnumerable<bool>(Full, IsData, options)
            {
                ShouldIncludePredicate = Counts,
                ShouldRecursePredicate = Counts,
            }.Contains(true);
        }
        catch (UnauthorizedAccessException)
        {
            return true; // a database has taken it over
        }

        bool Counts(ref FileSystemEntry entry) => !omitted.Contains(entry.ToFullPath());

        static bool IsData(ref FileSystemEntry entry) =>
            entry.Attributes.HasFlag(FileAttributes.ReparsePoint) || entry is { IsDirectory: false, Length: > 0 };
    }
}
