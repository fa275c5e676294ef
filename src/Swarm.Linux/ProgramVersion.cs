using System.Text;

namespace Swarm.Linux;

/// <summary>
/// The version of this program. The build appends it to the finished file as a last line, so that a commit recompiles
/// nothing (docs/decisions/0085-version-stamp.md).
/// </summary>
/// <param name="Text">A semantic version, such as 1.2.0 or 1.2.0+5.g1a2b3c4d.</param>
/// <param name="CommitTime">In the format of RFC 3339. Empty if the program has no stamp.</param>
public sealed record ProgramVersion(string Text, string Commit, string CommitTime)
{
    /// <summary>Length of the stamp in bytes, with its padding. eng/version.sh writes it.</summary>
    private const int StampBytes = 256;

    private static readonly ProgramVersion Unstamped = new("1.0.0-dev", "unknown", "");

    /// <summary>The link leads to the file that runs, even after an upgrade has replaced it.</summary>
    public static ProgramVersion Current { get; } = Read("/proc/self/exe");

    public static ProgramVersion Read(string program)
    {
        try
        {
            using var file = File.OpenHandle(program, share: FileShare.ReadWrite);
            Span<byte> tail = stackalloc byte[StampBytes];
            var length = RandomAccess.Read(file, tail, Math.Max(0, RandomAccess.GetLength(file) - StampBytes));
            return Encoding.ASCII.GetString(tail[..length]).Trim().Split(' ') is ["swarm-version", var text, var commit, var time]
                ? new ProgramVersion(text, commit, time)
                : Unstamped;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A program can run without /proc, or without the right to read its file.
            return Unstamped;
        }
    }
}
