using System.Security.Cryptography;
using System.Text;

namespace Swarm.Compose.Mounts;

/// <summary>A source of bind mounts on the client, with the names that stand for it in the cluster.</summary>
/// <param name="Folder">The project's directory.</param>
/// <param name="Full">The absolute path, without a trailing slash.</param>
internal sealed record ProjectPath(string Stack, string Folder, string Full)
{
    /// <summary>The 64 characters of a secret's name, less those of its version.</summary>
    private const int MaxName = 58;

    private const int HashDigits = 8;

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
