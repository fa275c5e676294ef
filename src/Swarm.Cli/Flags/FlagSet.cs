using System.Globalization;
using Swarm.Linux;

namespace Swarm.Cli.Flags;

/// <summary>
/// The options of one command, parsed as docker's users write them: -it, -p80:80, --rm=false, --name web, and -- to end
/// them.
/// </summary>
public sealed class FlagSet
{
    private readonly List<Flag> _flags = [];

    /// <summary>Flags sorted by name.</summary>
    public IEnumerable<Flag> All => _flags.OrderBy(flag => flag.Name, StringComparer.Ordinal);

    /// <summary>Whether flags end at the first argument, because the rest is a container's command line.</summary>
    public bool StopsAtFirstArgument { get; init; }

    public Flag<bool> Switch(string name, char? shorthand, string help, bool initial = false) =>
        Add(new Flag<bool>(name, shorthand, "", help, initial, (_, text) => Values.Boolean(text)) { Default = initial ? "true" : null });

    public Flag<string> Text(string name, char? shorthand, string help, string initial = "", string type = "string") =>
        Add(
            new Flag<string>(name, shorthand, type, help, initial, (_, text) => text)
            {
                Default = initial.Length > 0 ? $"\"{initial}\"" : null,
            }
        );

    /// <summary>A flag that may be given several times.</summary>
    /// <param name="check">Throws <see cref="FormatException"/> for an invalid element.</param>
    public Flag<IReadOnlyList<string>> List(
        string name,
        char? shorthand,
        string help,
        string type = "list",
        Action<string>? check = null
    ) => Add(new Flag<IReadOnlyList<string>>(name, shorthand, type, help, [], (list, text) =>
            {
                check?.Invoke(text);
                return [.. list, text];
            }));

    /// <summary>A flag that may be given several times, each with several values that commas separate.</summary>
    public Flag<IReadOnlyList<string>> Strings(string name, char? shorthand, string help) =>
        Add(
            new Flag<IReadOnlyList<string>>(name, shorthand, "strings", help, [], (list, text) =>
                text.Length == 0 ? list : [.. list, .. Csv.Fields(text)]
            )
        );

    /// <param name="type">Go's name of the range: int, uint, uint16 or uint32.</param>
    public Flag<long?> Number(string name, char? shorthand, string help, string type = "int", long? shownDefault = null) =>
        Add(
            new Flag<long?>(name, shorthand, type, help, null, (_, text) => Values.Integer(text, type))
            {
                Default = shownDefault?.ToString(CultureInfo.InvariantCulture),
            }
        );

    /// <summary>Bytes, as in 512m or 1.5g.</summary>
    /// <param name="mayBeUnlimited">Whether -1 is a value, too.</param>
    public Flag<long?> Size(string name, char? shorthand, string help, bool mayBeUnlimited = false) =>
        Add(new Flag<long?>(name, shorthand, "bytes", help, null, (_, text) => mayBeUnlimited && text == "-1" ? -1 : Values.Size(text)));

    /// <summary>A length of time such as 1m30s.</summary>
    public Flag<TimeSpan?> Duration(string name, char? shorthand, string help, string? shownDefault = null) =>
        Add(new Flag<TimeSpan?>(name, shorthand, "duration", help, null, (_, text) => Values.Duration(text)) { Default = shownDefault });

    /// <summary>Name=value conditions of a list.</summary>
    public Flag<IReadOnlyList<string>> Filter(char? shorthand = 'f', string help = "Filter the output by conditions") =>
        List("filter", shorthand, help, "filter", Values.CheckFilter);

    /// <summary>Adds an earlier name of a flag, which the help does not list.</summary>
    public void Alias(string name, Flag flag) => Add(new FlagAlias(name, flag) { IsHidden = true });

    /// <summary>Adds a flag of docker's client that is not supported. It ends the command, unless its value asks for nothing.</summary>
    /// <param name="type">Empty for a switch.</param>
    /// <param name="reason">Says why, or what to do instead.</param>
    public void Refuse(string name, string type, string reason, params string[] harmless)
    {
        Add(new Flag<bool>(name, null, type, "", false, Read) { IsHidden = true });

        bool Read(bool value, string text)
        {
            if (type.Length == 0 ? Values.Boolean(text) : !harmless.Contains(text))
            {
                throw new CommandException($"--{name} is not supported: {reason}");
            }

            return value;
        }
    }

    public T Add<T>(T flag)
        where T : Flag
    {
        _flags.Add(flag);
        return flag;
    }

    /// <summary>Sets the flags of a command line and returns its arguments.</summary>
    /// <param name="others">Additional flags to accept.</param>
    /// <exception cref="UsageException">A flag is unknown, or its value is missing or invalid.</exception>
    public IReadOnlyList<string> Parse(IReadOnlyList<string> words, FlagSet? others = null)
    {
        var known = others is null ? _flags : [.. _flags, .. others._flags];
        var arguments = new List<string>();
        for (var i = 0; i < words.Count; i++)
        {
            var word = words[i];
            if (word == "--")
            {
                return [.. arguments, .. words.Skip(i + 1)];
            }

            if (word.Length < 2 || word[0] != '-')
            {
                if (StopsAtFirstArgument)
                {
                    return [.. arguments, .. words.Skip(i)];
                }

                arguments.Add(word);
            }
            else if (word[1] == '-')
            {
                ParseLong(known, word, words, ref i);
            }
            else
            {
                ParseShort(known, word, words, ref i);
            }
        }

        return arguments;
    }

    private void ParseLong(List<Flag> known, string word, IReadOnlyList<string> words, ref int at)
    {
        var end = word.IndexOf('=', StringComparison.Ordinal);
        var name = end < 0 ? word[2..] : word[2..end];
        if (name == "help")
        {
            throw new HelpException();
        }

        var flag = known.Find(one => one.Name == name)
            ?? throw new UsageException(name is "" or ['-', ..] ? $"bad flag syntax: {word}" : $"unknown flag: --{name}{Suggest(name)}");
        var value =
            end >= 0 ? word[(end + 1)..]
            : flag.IsSwitch ? "true"
            : ++at < words.Count ? words[at]
            : throw new UsageException($"flag needs an argument: --{name}");
        Set(flag, value);
    }

    private static void ParseShort(List<Flag> known, string word, IReadOnlyList<string> words, ref int at)
    {
        for (var i = 1; i < word.Length; i++)
        {
            var letter = word[i];
            var flag = known.Find(one => one.Shorthand == letter);
            if (flag is null)
            {
                throw letter == 'h' ? new HelpException() : new UsageException($"unknown shorthand flag: '{letter}' in {word}");
            }

            if (i + 1 < word.Length && word[i + 1] == '=')
            {
                Set(flag, word[(i + 2)..]);
                return;
            }

            if (flag.IsSwitch)
            {
                Set(flag, "true");
                continue;
            }

            var value =
                i + 1 < word.Length ? word[(i + 1)..]
                : ++at < words.Count ? words[at]
                : throw new UsageException($"flag needs an argument: '{letter}' in {word}");
            Set(flag, value);
            return;
        }
    }

    private string Suggest(string name) =>
        Model.Suggestions.Nearest(name, _flags.Where(flag => !flag.IsHidden).Select(flag => flag.Name)) is { } near
            ? $" (did you mean --{near}?)"
            : "";

    private static void Set(Flag flag, string value)
    {
        try
        {
            flag.Set(value);
        }
        catch (FormatException e)
        {
            throw new UsageException(UrlPasswords.Mask($"invalid argument \"{value}\" for \"{flag.Names}\" flag: {e.Message}", value));
        }
    }
}
