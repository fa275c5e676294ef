using System.Text.RegularExpressions;

namespace Swarm.Chaos.Stores;

/// <summary>Finds the variables of a member, and the logins that the official images take in other ways.</summary>
internal static partial class MemberSettings
{
    private const string Requirepass = "--requirepass";
    private static readonly string[] InFiles = ["POSTGRES_USER", "POSTGRES_PASSWORD", "POSTGRES_DB", "REDIS_PASSWORD"];

    /// <param name="read">Prints a file of the member's container. If it fails, the client's login names what is missing.</param>
    public static async Task<Dictionary<string, string>> ReadAsync(
        IEnumerable<string> variables,
        IEnumerable<string> arguments,
        Func<string, Task<(int Status, string Output)>> read
    )
    {
        var settings = new Dictionary<string, string>();
        foreach (var parts in variables.Select(variable => variable.Split('=', 2)))
        {
            settings[parts[0]] = parts[^1];
        }

        foreach (var name in InFiles)
        {
            if (settings.TryGetValue(name + "_FILE", out var path) && await read(path) is (0, var content))
            {
                settings.TryAdd(name, content.TrimEnd('\n'));
            }
        }

        if (RedisPassword([.. arguments], settings) is { } password)
        {
            settings.TryAdd("REDIS_PASSWORD", password);
        }

        return settings;
    }

    private static string? RedisPassword(List<string> arguments, Dictionary<string, string> variables)
    {
        if (arguments.IndexOf(Requirepass) is >= 0 and var position)
        {
            return arguments.ElementAtOrDefault(position + 1);
        }

        return InShellLine().Match(string.Join(' ', arguments)).Groups["word"].Value switch
        {
            "" => null,
            ['$', .. var name] => variables.GetValueOrDefault(name.Trim('{', '}')),
            var word => word,
        };
    }

    [GeneratedRegex(Requirepass + """\s+(?:"(?<word>[^"]*)"|'(?<word>[^']*)'|(?<word>[^\s;]+))""")]
    private static partial Regex InShellLine();
}
