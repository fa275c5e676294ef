using System.Text.Json;
using System.Text.RegularExpressions;

namespace Swarm.Engine.Runtime;

/// <summary>Docker's error and exit code for a process that the runtime could not start.</summary>
/// <param name="Status">HTTP status.</param>
/// <param name="ExitCode">127 if the program does not exist, 126 if it cannot be executed, otherwise 128.</param>
internal sealed partial record RuntimeFailure(int Status, int ExitCode, string Message)
{
    private const string CreatePrefix = "failed to create task for container: failed to create shim task: OCI runtime create failed: ";
    private const string ExecPrefix = "OCI runtime exec failed: exec failed: ";

    internal Model.TaskObstacle Obstacle { get; init; }

    /// <summary>Translates the runtime's log to Docker's error.</summary>
    /// <param name="log">JSON lines or plain text.</param>
    /// <param name="program">The first word of the command.</param>
    public static RuntimeFailure Explain(string log, string program, bool isExec)
    {
        var said = LastMessage(log);
        var prefix = isExec ? ExecPrefix : CreatePrefix;
        var lower = said.ToLowerInvariant();
        if (lower.Contains("executable file", StringComparison.Ordinal) && lower.Contains("not found", StringComparison.Ordinal))
        {
            return new(
                400,
                127,
                prefix
                    + "unable to start container process: "
                    + (
                        program.Contains('/', StringComparison.Ordinal)
                            ? $"exec: \"{program}\": stat {program}: no such file or directory"
                            : $"exec: \"{program}\": executable file not found in $PATH"
                    )
            )
            {
                Obstacle = Model.TaskObstacle.NoProgram,
            };
        }

        // For a folder, crun reports "open executable: Operation not permitted" or "the path `/etc` is not a regular
        // file". For a file without execute permission it reports "Permission denied" or "exists but it is not
        // executable".
        if (
            (lower.Contains("open executable", StringComparison.Ordinal) && lower.Contains("not permitted", StringComparison.Ordinal))
            || lower.Contains("is not a regular file", StringComparison.Ordinal)
            || lower.Contains("is not executable", StringComparison.Ordinal)
        )
        {
            return new(400, 126, $"{prefix}unable to start container process: exec: \"{program}\": permission denied");
        }

        if (lower.Contains(program.ToLowerInvariant(), StringComparison.Ordinal) || lower.Contains("exec", StringComparison.Ordinal))
        {
            foreach (var reason in new[] { "permission denied", "is a directory" })
            {
                if (lower.Contains(reason, StringComparison.Ordinal))
                {
                    return new(400, 126, $"{prefix}unable to start container process: exec: \"{program}\": {reason}");
                }
            }
        }

        // Like Docker, also for a missing working directory.
        if (lower.Contains("no such file or directory", StringComparison.Ordinal))
        {
            return new(400, 127, $"{prefix}unable to start container process: {said}");
        }

        if (lower.Contains("not a directory", StringComparison.Ordinal))
        {
            return new(
                400,
                127,
                $"{prefix}{said}: Are you trying to mount a directory onto a file (or vice-versa)? Check if the specified "
                    + "host path exists and is the expected type"
            );
        }

        return isExec && IsNotRunning(said) ? new(409, 126, prefix + said) : new(500, 128, prefix + said);
    }

    /// <summary>Returns whether a runtime reports that the container is not running, because it has just ended.</summary>
    public static bool IsNotRunning(string said) =>
        said.Contains("is not running", StringComparison.Ordinal) // crun
        || said.Contains("container not running", StringComparison.Ordinal)
        || said.Contains("stopped container", StringComparison.Ordinal); // runc

    /// <summary>
    /// Returns the last message of a JSON log, which newer versions of crun write with line breaks, or the last line of
    /// a text.
    /// </summary>
    private static string LastMessage(string log) =>
        LoggedMessage().Match(log) is { Success: true } match
            ? JsonSerializer.Deserialize(match.Groups[1].ValueSpan, OciJson.Default.String) ?? ""
            : log.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).LastOrDefault("");

    [GeneratedRegex("\"msg\"\\s*:\\s*(\"(?:[^\"\\\\]|\\\\.)*\")", RegexOptions.RightToLeft | RegexOptions.CultureInvariant)]
    private static partial Regex LoggedMessage();
}
