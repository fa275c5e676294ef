using System.Security.Cryptography;
using System.Text;
using Swarm.Compose.Conversion;
using Swarm.Images.Dockerfiles;

namespace Swarm.Chaos.Stacks;

/// <summary>Names what goes into a build, so that two machines can compare theirs. The ID of a built image differs each time.</summary>
internal static class BuildSources
{
    /// <summary>Returns a digest of the Dockerfile, the build's target and arguments, and the files of its context.</summary>
    /// <param name="isOfRun">Tells the paths that chaos runs have written.</param>
    /// <exception cref="RunException">A file cannot be read.</exception>
    public static string Digest(StackBuild build, Func<string, bool> isOfRun)
    {
        var context = build.Arguments[^1];
        var dockerfile = Path.Combine(context, Values("--file=").FirstOrDefault() ?? "Dockerfile");
        try
        {
            string[] lines =
            [
                File.Exists(dockerfile) ? File.ReadAllText(dockerfile) : build.Input,
                .. Values("--target="),
                .. Values("--build-arg=").Select(name => build.Variables.TryGetValue(name, out var value) ? $"{name}={value}" : name),
                .. Directory.Exists(context) ? Files(context, dockerfile, isOfRun) : [],
            ];
            return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', lines))));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or Images.EngineException)
        {
            throw new RunException($"cannot read the sources of {build.Image}, which .dockerignore can limit: {e.Message}", e);
        }

        IEnumerable<string> Values(string flag) =>
            from argument in build.Arguments
            where argument.StartsWith(flag, StringComparison.Ordinal)
            select argument[flag.Length..];
    }

    private static IEnumerable<string> Files(string context, string dockerfile, Func<string, bool> isOfRun)
    {
        var ignored = IgnoreList.Parse(IgnoreList.TextOf(context, dockerfile) ?? "");
        return Below(new DirectoryInfo(context)).Order(StringComparer.Ordinal);

        IEnumerable<string> Below(DirectoryInfo folder) => folder.EnumerateFileSystemInfos().Where(Counts).SelectMany(Lines);

        // Two clones of one commit differ in .git.
        bool Counts(FileSystemInfo entry) =>
            entry.Name != ".git" && !isOfRun(entry.FullName) && !ignored.Skips(Encoding.UTF8.GetBytes(Name(entry)), entry is DirectoryInfo);

        IEnumerable<string> Lines(FileSystemInfo entry) =>
            entry switch
            {
                { LinkTarget: { } target } => [$"{Name(entry)} -> {target}"],
                FileInfo file => [$"{Name(file)} {file.UnixFileMode & UnixFileMode.UserExecute} {Content(file)}"],
                _ => Below((DirectoryInfo)entry),
            };

        string Name(FileSystemInfo entry) => Path.GetRelativePath(context, entry.FullName);
    }

    /// <summary>Sockets and pipes have no length, and cannot be read.</summary>
    private static string Content(FileInfo file)
    {
        using var stream = file.Length == 0 ? Stream.Null : file.OpenRead();
        return Convert.ToHexStringLower(SHA256.HashData(stream));
    }
}
