using System.Security.Cryptography;
using System.Text;
using Swarm.Api.Client;
using Swarm.Engine.Archives;
using static Swarm.Engine.Archives.DirectoryCalls;

namespace Swarm.Compose.Mounts;

/// <summary>A source of bind mounts on the client, with the names that stand for it in the cluster.</summary>
/// <param name="Folder">The project's directory.</param>
/// <param name="Full">The absolute path, without a trailing slash.</param>
internal sealed record ProjectPath(string Stack, string Folder, string Full)
{
    /// <summary>The 64 characters of a secret's name, less those of its version.</summary>
    private const int MaxName = 58;

    private const int HashDigits = 8,
        TarBlock = 512;

    internal bool IsFile => File.Exists(Full);

    internal bool Exists => IsFile || Directory.Exists(Full);

    internal bool HasContent
    {
        get
        {
            try
            {
                return IsFile ? new FileInfo(Real).Length > 0 : Exists && Directory.EnumerateFileSystemEntries(Full).Any();
            }
            catch (UnauthorizedAccessException)
            {
                return true; // a database has taken it over
            }
        }
    }

    /// <summary>Whether it has nothing but empty files, such as .gitkeep.</summary>
    internal bool IsPlaceholder =>
        !HasContent
        || (
            !IsFile
            && new DirectoryInfo(Full)
                .EnumerateFileSystemInfos("*", new EnumerationOptions { AttributesToSkip = 0 })
                .All(entry => entry is FileInfo { Length: 0 })
        );

    /// <summary>The path, or its target if it is a link.</summary>
    internal string Real => Exists && File.ResolveLinkTarget(Full, returnFinalTarget: true) is { } target ? target.FullName : Full;

    internal bool IsInProject => (this with { Full = Folder }).Contains(Full);

    internal string SecretName => NameOf("files");

    internal string FolderVolume => NameOf("dir");

    internal string FileVolume => NameOf("file");

    /// <summary>The directories above it, nearest first, up to one that has the whole project.</summary>
    internal IEnumerable<ProjectPath> Parents
    {
        get
        {
            for (var path = this; !path.Contains(Folder); )
            {
                yield return path = this with { Full = Path.GetDirectoryName(path.Full)! };
            }
        }
    }

    private string Relative => Path.GetRelativePath(Folder, Full);

    public override string ToString() => Relative.Split('/')[0] is "." or ".." ? Relative : "./" + Relative;

    /// <summary>Returns the path that is spelled so in the same project.</summary>
    internal ProjectPath At(string spelling) => this with { Full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(spelling, Folder)) };

    /// <summary>Returns the path of something inside this directory, relative to it.</summary>
    internal string To(ProjectPath inner) => Path.GetRelativePath(Full, inner.Full);

    internal bool Contains(string path) => Model.MountPaths.Contains(Full, path);

    /// <summary>Returns a tar archive with modes and owners. It has no times, so that a new checkout of the project is no change.</summary>
    /// <param name="omitted">Absolute paths to leave out, beside those of Git.</param>
    /// <exception cref="IOException">A file cannot be read, or the content is too large.</exception>
    internal byte[] Pack(IReadOnlyCollection<string> omitted)
    {
        using var archive = new MemoryStream();
        var real = Real;
        var isFile = IsFile;
        using var folder = OpenRoot(isFile ? Path.GetDirectoryName(real)! : real);
        var name = Encoding.UTF8.GetBytes(isFile ? Path.GetFileName(real) : ".");
        if (!TryStat(folder, name, out var stat) || stat.Kind is not (S_IFREG or S_IFDIR))
        {
            throw new IOException("it is neither a file nor a directory");
        }

        TreeArchiver.WriteOne(folder, name, new TarWriter(archive) { Edit = Edit }, Skips);
        return archive.ToArray();

        bool Skips(byte[] member, bool isFolder) =>
            !isFile
            && Path.GetFullPath(Encoding.UTF8.GetString(member), Full) is var path
            && path != Full
            && (Path.GetFileName(path) == ".git" || omitted.Contains(path));

        TarEntry Edit(TarEntry entry)
        {
            if (archive.Length + entry.Size + TarBlock > Model.ProjectLabels.MaxArchiveBytes)
            {
                throw new IOException($"it is larger than {HumanSize.Format(Model.ProjectLabels.MaxArchiveBytes)}");
            }

            var own = isFile ? Encoding.UTF8.GetBytes(Path.GetFileName(Full)) : entry.Name;
            return entry with { Name = own, Modified = default, ExtendedAttributes = [] };
        }
    }

    /// <summary>The name leads to stored data, so it must never change. A hash separates the paths that it cannot spell.</summary>
    private string NameOf(string kind)
    {
        var path = Relative;
        var name = $"{Stack}_{kind}_" + string.Concat(path.Select(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' ? c : '_'));
        var isExact = path.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '/') && char.IsAsciiLetter(path[^1]);
        if (isExact && name.Length <= MaxName)
        {
            return name;
        }

        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{Stack}/{kind}/{path}")))[..HashDigits];
        return $"{name[..Math.Min(name.Length, MaxName - HashDigits - 1)]}-{hash}";
    }
}
