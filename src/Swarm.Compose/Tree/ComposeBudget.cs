namespace Swarm.Compose.Tree;

/// <summary>
/// Bounds what a project grows to. Aliases, variables, `include`, `extends` and port ranges each let a few bytes stand for
/// many, so whatever they make counts as if it had been written out. All methods throw a <see cref="ComposeException"/> that names
/// the limit.
/// </summary>
public sealed class ComposeBudget
{
    private const int MaxValues = 400_000;
    private const int MaxText = 24 << 20;

    /// <summary>A step copies or compares one entry while files are merged.</summary>
    private const int MaxSteps = 4_000_000;

    private const int CharactersPerStep = 32;

    /// <summary>A file takes at least as long to open as this many steps.</summary>
    private const int StepsOfFile = 400;

    private long _values;
    private long _text;
    private long _steps;

    /// <param name="limit">The limit with its unit.</param>
    internal static ComposeException Exceeded(Origin at, string limit) =>
        new($"{at}: nested too deeply, or too large after resolving aliases, variables and includes (limit: {limit})");

    internal void AddValues(int count, Origin at) => Spend(ref _values, count, MaxValues, "values in all files", at);

    internal void AddText(long characters, Origin at) => Spend(ref _text, characters, MaxText, "characters", at);

    internal void Step(long count, Origin at) => Spend(ref _steps, count, MaxSteps, "steps", at);

    /// <summary>Pays for searching or hashing characters.</summary>
    internal void Read(long characters, Origin at) => Step(1 + (characters / CharactersPerStep), at);

    /// <summary>Pays for opening a file, whose content is paid for separately.</summary>
    internal void Open(Origin at) => Spend(ref _steps, StepsOfFile, MaxSteps, $"steps, or {MaxSteps / StepsOfFile} files read", at);

    /// <summary>Pays for another use of a value and of all that it contains.</summary>
    internal void Add(ComposeValue value, Origin at)
    {
        AddValues(1, at);
        switch (value)
        {
            case ComposeScalar scalar:
                AddText(scalar.Text.Length, at);
                break;
            case ComposeList list:
                foreach (var item in list.Items)
                {
                    Add(item, at);
                }

                break;
            case ComposeMap map:
                foreach (var (key, item) in map.Entries)
                {
                    AddText(key.Length, at);
                    Add(item, at);
                }

                break;
        }
    }

    private static void Spend(ref long spent, long amount, int limit, string unit, Origin at)
    {
        if ((spent += amount) > limit)
        {
            throw Exceeded(at, $"{limit} {unit}");
        }
    }
}
