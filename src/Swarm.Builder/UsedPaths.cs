using System.Buffers;
using Swarm.Builder.Mounts;
using Swarm.Images;
using Swarm.Images.Dockerfiles;

namespace Swarm.Builder;

/// <summary>Finds the paths of a context that instructions copy or mount, so that the client neither lists nor sends the rest.</summary>
internal static class UsedPaths
{
    /// <summary>Characters that mean the same in a Dockerfile and in the patterns of every client.</summary>
    private static readonly SearchValues<char> Plain = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-/@:*?"
    );

    /// <summary>Returns sorted paths without a leading slash; <c>null</c> if the instructions may need any file.</summary>
    /// <param name="isContext">Returns whether a value of "from", which may be empty, names the context.</param>
    public static IReadOnlyList<string>? Of(IEnumerable<Instruction> instructions, char escape, Func<string, bool> isContext)
    {
        var paths = new SortedSet<string>(StringComparer.Ordinal);
        try
        {
            foreach (var (from, source) in instructions.SelectMany(instruction => SourcesOf(instruction, escape)))
            {
                if (!IsPlain(from) || (isContext(from) && !TryAdd(paths, source)))
                {
                    return null;
                }
            }
        }
        catch (EngineException)
        {
            return null; // the instruction needs its variables, or its step will report the error
        }

        return paths.Count > 0 ? [.. paths] : null;
    }

    private static IEnumerable<(string From, string Source)> SourcesOf(Instruction instruction, char escape)
    {
        var from = InstructionFlags.All(instruction, "from").FirstOrDefault("");
        return instruction.Name switch
        {
            "ADD" or "COPY" => (Words.Json(instruction.Arguments) ?? HereDocumentWords.Split(instruction.Arguments, escape))
                .SkipLast(1)
                .Where(word => HereDocumentWords.Parse(word) is null && !RemoteFiles.IsAddress(word))
                .Select(word => (from, word)),
            "RUN" => InstructionFlags
                .All(instruction, "mount")
                .Select(text => RunMount.Parse(text, static value => value))
                .Where(mount => mount.Kind == RunMountKind.Bind || mount.From.Length > 0)
                .Select(mount => (mount.From, mount.Source)),
            _ => [],
        };
    }

    /// <summary>Clients follow the links that a wildcard matches only if it is in the last name of a path.</summary>
    private static bool TryAdd(SortedSet<string> paths, string source)
    {
        var path = InstructionPath.Resolve("/", source)[1..];
        paths.Add(path);
        return IsPlain(source)
            && path.Length > 0
            && !Patterns.HasWildcards(path[..(path.LastIndexOf('/') + 1)])
            && !path.Contains("**", StringComparison.Ordinal);
    }

    private static bool IsPlain(string word) => !word.AsSpan().ContainsAnyExcept(Plain);
}
