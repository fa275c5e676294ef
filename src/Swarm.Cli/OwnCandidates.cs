namespace Swarm.Cli;

/// <summary>Completes the subcommands, flags and values of an <see cref="OwnCommand"/>.</summary>
internal static class OwnCandidates
{
    /// <param name="words">The words from the command's name on. The last is the one to complete, and may be empty.</param>
    /// <param name="objects">Completes the names of the engine's objects.</param>
    public static async Task<IReadOnlyList<(string Text, string Description)>> FindAsync(
        OwnCommand own,
        IReadOnlyList<string> words,
        Candidates objects,
        CancellationToken cancellation
    )
    {
        var command = own.Manual!();
        foreach (var word in words.Skip(1).SkipLast(1))
        {
            command = command.Commands.FirstOrDefault(inner => inner.Name == word) ?? command;
        }

        var last = words[^1];
        if (!last.StartsWith('-') && command.Arguments.Contains("SERVICE", StringComparison.Ordinal))
        {
            return await objects.FindAsync(["service", "ps", last], cancellation);
        }

        IEnumerable<(string Text, string Description)> found = last.StartsWith('-')
            ? command.Options.Select(option => (LongName(option.Name), option.Text))
            : ValuesOr(command.Commands.Select(inner => (inner.Name, inner.Summary)));
        return
        [
            .. found
                .Where(candidate => candidate.Text.StartsWith(last, StringComparison.Ordinal))
                .OrderBy(candidate => candidate.Text, StringComparer.Ordinal),
        ];

        IEnumerable<(string, string)> ValuesOr(IEnumerable<(string, string)> commands) =>
            own.Values([.. words.SkipLast(1)]).Select(value => (value, "")).ToList() is [_, ..] values ? values : commands;
    }

    /// <summary>Returns --workers for "-w, --workers int".</summary>
    private static string LongName(string option) =>
        option.Split([' ', ',']).FirstOrDefault(word => word.StartsWith("--", StringComparison.Ordinal)) ?? option;
}
