using Swarm.Engine.Configuration;

namespace Swarm.Cli.Containers;

/// <summary>The files of --env-file and --label-file: a KEY=value on each line, taken as it is, and comments after #.</summary>
internal static class VariableFiles
{
    /// <summary>
    /// Returns the variables of the files, then those of the flags. A name alone takes its value from this process. If that
    /// lacks it, a file's name is left out, and a flag's stays, which unsets the image's variable.
    /// </summary>
    /// <exception cref="CommandException">A file cannot be read, or has a line without a name.</exception>
    public static List<string> Environment(IEnumerable<string> files, IEnumerable<string> variables) =>
        [.. files.SelectMany(Lines).Select(Resolve).Where(variable => variable.Contains('=')), .. variables.Select(Resolve)];

    /// <inheritdoc cref="Environment"/>
    public static IEnumerable<string> Lines(string file)
    {
        try
        {
            return VariableFile.Parse(Linux.TextFile.Read(file), file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(Failures.OfFile(e));
        }
    }

    private static string Resolve(string variable) =>
        !variable.Contains('=') && System.Environment.GetEnvironmentVariable(variable) is { } value ? $"{variable}={value}" : variable;
}
