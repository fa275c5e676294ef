using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Swarm.Images;

namespace Swarm.Builder.Remotes;

/// <summary>The file that a repository has in place of a Git LFS object (Git LFS specification, "The Pointer").</summary>
/// <param name="Oid">SHA-256 of the content, in hexadecimal.</param>
internal sealed partial record LfsPointer(string Oid, long Size)
{
    public const int MaxSize = 1024;

    /// <summary>Returns <c>null</c> if the content is no pointer: the file was committed without Git LFS.</summary>
    /// <exception cref="EngineException">501: the object was transformed by an extension.</exception>
    public static LfsPointer? Parse(ReadOnlySpan<byte> content, string path) =>
        Format().Match(Encoding.Latin1.GetString(content)) is not { Success: true } match ? null
        : match.Groups["extension"].Success
            ? throw EngineException.NotImplemented($"{path} needs an extension of Git LFS, and these are not supported")
        : new LfsPointer(match.Groups["oid"].Value, long.Parse(match.Groups["size"].Value, CultureInfo.InvariantCulture));

    [GeneratedRegex(
        @"\Aversion https://(?:git-lfs|hawser)\.github\.com/spec/v1\r?\n(?<extension>ext-.*\n)*"
            + @"oid sha256:(?<oid>[0-9a-f]{64})\r?\nsize (?<size>[0-9]{1,15})\s*\z"
    )]
    private static partial Regex Format();
}
