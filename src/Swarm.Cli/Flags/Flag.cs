namespace Swarm.Cli.Flags;

/// <summary>A command-line flag.</summary>
/// <param name="type">Type shown in the help, such as string or list. Empty for a switch.</param>
public abstract class Flag(string name, char? shorthand, string type, string help)
{
    public string Name { get; } = name;
    public char? Shorthand { get; } = shorthand;
    public string Type { get; } = type;
    public string Help { get; } = help;

    /// <summary>Default value shown in the help, or `null`.</summary>
    public string? Default { get; init; }

    /// <summary>Accepted for compatibility, but not listed in the help.</summary>
    public bool IsHidden { get; init; }

    /// <summary>Whether the flag was given on the command line.</summary>
    public bool IsSet { get; private set; }

    public bool IsSwitch => Type.Length == 0;

    /// <summary>Names as shown in error messages: "-m, --memory".</summary>
    public string Names => Shorthand is { } letter ? $"-{letter}, --{Name}" : $"--{Name}";

    /// <exception cref="FormatException">The text is not a value of this flag.</exception>
    public void Set(string text)
    {
        Read(text);
        IsSet = true;
    }

    protected abstract void Read(string text);
}

/// <param name="read">Computes the new value from the current value and the text.</param>
public sealed class Flag<T>(string name, char? shorthand, string type, string help, T initial, Func<T, string, T> read)
    : Flag(name, shorthand, type, help)
{
    public T Value { get; private set; } = initial;

    protected override void Read(string text) => Value = read(Value, text);
}

/// <summary>Another name of a flag.</summary>
public sealed class FlagAlias(string name, Flag flag) : Flag(name, null, flag.Type, flag.Help)
{
    protected override void Read(string text) => flag.Set(text);
}
