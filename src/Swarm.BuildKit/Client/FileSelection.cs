using Swarm.Builder;
using Swarm.BuildKit.Sessions;
using Swarm.Images.Dockerfiles;

namespace Swarm.BuildKit.Client;

/// <summary>Selects the files of a folder that the daemon needs. Subfolders without such files are not read.</summary>
internal sealed class FileSelection
{
    /// <summary>Maximum number of symbolic links to follow, the same as in the kernel (path_resolution(7)).</summary>
    private const int MaxLinks = 40;

    private const string Wildcards = "*?[\\";

    private readonly IgnoreList _ignored;

    /// <summary>The paths to send with all that is below them, and the folders that lead there. The empty path is the root.</summary>
    private readonly HashSet<string> _only,
        _above;

    /// <summary>Patterns that re-include ignored files, up to their first wildcard.</summary>
    private readonly List<string> _exceptions;

    /// <param name="only">
    /// Paths to send, with the targets of symbolic links. If empty, all files are sent. For a wildcard before the last name
    /// of a path, the whole folder above it is sent.
    /// </param>
    public FileSelection(string root, IReadOnlyList<string> only, IgnoreList ignored)
    {
        _ignored = ignored;
        _only = only.Count > 0 ? [.. only.SelectMany(path => Expand(root, path)).SelectMany(path => Follow(root, path))] : [""];
        _above = [.. _only.SelectMany(WithFolders)];
        _exceptions = [.. ignored.Lines.Where(line => line[0] == '!').Select(line => Literal(line[1..]))];
    }

    public IEnumerable<BuildFile> Of(BuildFiles files)
    {
        var included = new IncludedFiles<BuildFile>(_ignored);
        return files.List(Skips).SelectMany(file => included.Add(file, file.Path, file.IsFolder));
    }

    private bool Skips(BuildFile file) =>
        !(_only.Contains("") || _above.Contains(file.Path) || WithFolders(file.Path).Any(_only.Contains))
        || (_ignored.Excludes(file.Path) && !(file.IsFolder && _exceptions.Exists(path => IsRelated(path, file.Path))));

    /// <summary>Returns a path and the folders above it, except the root.</summary>
    private static IEnumerable<string> WithFolders(string path)
    {
        for (var end = path.Length; end > 0; end = path.LastIndexOf('/', end - 1))
        {
            yield return path[..end];
        }
    }

    /// <summary>Returns whether one path contains the other or is the same.</summary>
    private static bool IsRelated(string path, string other) => Contains(path, other) || Contains(other, path);

    private static bool Contains(string folder, string path) =>
        folder.Length == 0 || path == folder || path.StartsWith(folder + '/', StringComparison.Ordinal);

    /// <summary>Returns the part of a pattern before the first name with a wildcard.</summary>
    private static string Literal(string pattern) =>
        string.Join('/', pattern.Split('/').TakeWhile(name => name.AsSpan().IndexOfAny(Wildcards) < 0));

    /// <summary>Returns the paths that a wildcard in the last name matches. Another path is returned up to its first wildcard.</summary>
    private static IEnumerable<string> Expand(string root, string path)
    {
        var above = Literal(path);
        var rest = path[above.Length..].TrimStart('/');
        var folder = Path.Combine(root, Follow(root, above).Last());
        if (rest.Length == 0 || rest.Contains('/') || rest.Contains("**", StringComparison.Ordinal) || !Directory.Exists(folder))
        {
            return [above];
        }

        var pattern = IgnoreList.Parse("/" + rest);
        return new DirectoryInfo(folder)
            .EnumerateFileSystemInfos()
            .Where(file => pattern.Excludes(file.Name))
            .Select(file => $"{above}/{file.Name}")
            .Append(path); // the name of a Dockerfile may look like a pattern
    }

    /// <summary>Returns the symbolic links on a path, and the path that they lead to.</summary>
    private static IEnumerable<string> Follow(string root, string path)
    {
        var names = new Stack<string>(path.Split('/').Reverse());
        var at = "";
        for (var links = 0; links <= MaxLinks && names.TryPop(out var name); )
        {
            if (name is "" or ".")
            {
                continue;
            }

            if (name == "..")
            {
                at = Path.GetDirectoryName(at) ?? "";
                continue;
            }

            var next = at.Length > 0 ? $"{at}/{name}" : name;
            if (new FileInfo(Path.Combine(root, next)).LinkTarget is not { } target)
            {
                at = next;
                continue;
            }

            yield return next;
            links++;
            at = target.StartsWith('/') ? "" : at;
            foreach (var part in target.Split('/').Reverse())
            {
                names.Push(part);
            }
        }

        yield return at;
    }
}
