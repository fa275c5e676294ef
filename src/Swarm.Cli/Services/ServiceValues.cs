using System.Globalization;
using System.Text;
using Swarm.Api.Wire;

namespace Swarm.Cli.Services;

/// <summary>Parses structured values of service flags.</summary>
internal static class ServiceValues
{
    public static IReadOnlyList<string> Variable(string text)
    {
        Checks.Variable(text);
        return Containers.VariableFiles.Environment([], [text]);
    }

    /// <summary>Returns nanoseconds.</summary>
    public static long PositiveDuration(string text)
    {
        var time = Values.Duration(text);
        Checks.Require(time >= TimeSpan.Zero, "duration cannot be negative");
        return time.Ticks * TimeSpan.NanosecondsPerTick;
    }

    /// <summary>Splits a command at spaces, with quotes as in a shell.</summary>
    public static List<string> Words(string text)
    {
        var words = new List<string>();
        var (word, quote, isOpen) = (new StringBuilder(), '\0', false);
        for (var i = 0; i < text.Length; i++)
        {
            var character = text[i];
            if (character == '\\' && quote != '\'' && i + 1 < text.Length)
            {
                word.Append(text[++i]);
                isOpen = true;
            }
            else if (quote != '\0' ? character == quote : character is '"' or '\'')
            {
                quote = quote == '\0' ? character : '\0';
                isOpen = true;
            }
            else if (quote == '\0' && char.IsWhiteSpace(character))
            {
                if (isOpen)
                {
                    words.Add(word.ToString());
                }

                word.Clear();
                isOpen = false;
            }
            else
            {
                word.Append(character);
                isOpen = true;
            }
        }

        Checks.Require(quote == '\0', "EOF found when expecting closing quote");
        return isOpen ? [.. words, word.ToString()] : words;
    }

    /// <summary>Converts NAME:IP to a line of the hosts file.</summary>
    public static string HostEntry(string text)
    {
        var (name, address) = Values.Host(text);
        return $"{address} {name}";
    }

    /// <summary>Removes NAME, or NAME:IP, from the lines of a hosts file. A line may have several names.</summary>
    public static IReadOnlyList<string> WithoutHost(IReadOnlyList<string> lines, string text)
    {
        var pair = text.Split(text.Contains('=') ? '=' : ':', 2);
        var (name, address) = (pair[0], pair.ElementAtOrDefault(1)?.Trim('[', ']'));
        var rest = lines
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Select(words => words.Where((word, at) => at == 0 || word != name || (address is { Length: > 0 } && address != words[0])));
        return [.. rest.Where(words => words.Count() > 1).Select(words => string.Join(' ', words))];
    }

    public static Ulimit Limit(string text)
    {
        var (name, soft, hard) = Values.Ulimit(text);
        return new Ulimit
        {
            Name = name,
            Soft = soft,
            Hard = hard,
        };
    }

    public static GenericResource GenericResource(string text)
    {
        var pair = text.Split('=', 2);
        return pair.Length < 2 || pair[0].Length == 0
                ? throw new FormatException($"invalid generic-resource request `{text}`, expected KIND=VALUE")
            : long.TryParse(pair[1], out var count)
                ? new GenericResource
                {
                    DiscreteResourceSpec = new DiscreteGenericResource { Kind = pair[0], Value = count },
                }
            : throw new FormatException(
                $"invalid generic-resource request `{text}`, Named Generic Resources is not supported for service create or update"
            );
    }

    public static string? KindOf(GenericResource resource) => resource.DiscreteResourceSpec?.Kind ?? resource.NamedResourceSpec?.Kind;

    public static IReadOnlyList<GenericResource> WithoutResource(IReadOnlyList<GenericResource> resources, string kind)
    {
        Checks.Require(resources.Any(resource => KindOf(resource) == kind), $"could not find generic-resource `{kind}` to remove it");
        return [.. resources.Where(resource => KindOf(resource) != kind)];
    }

    public static PlacementPreference Preference(string text) =>
        text.Split('=', 2) is ["spread", { Length: > 0 } by]
            ? new PlacementPreference { Spread = new SpreadOver { SpreadDescriptor = by } }
            : throw new FormatException($"unsupported placement preference \"{text}\": use spread=node.labels.KEY");

    public static double Ratio(string text)
    {
        var isNumber = double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var ratio) && double.IsFinite(ratio);
        Checks.Require(isNumber, $"strconv.ParseFloat: parsing \"{text}\": invalid syntax");
        return ratio;
    }
}
