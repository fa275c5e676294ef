using System.Text.RegularExpressions;

namespace Swarm.Engine.Containers;

/// <summary>Translates what Go's regular expressions (RE2) write differently from those of .NET.</summary>
public static partial class GoPattern
{
    public static string Translate(string pattern) =>
        Token()
            .Replace(pattern, token => token.Groups["quoted"] is { Success: true } quoted ? Regex.Escape(quoted.Value) : Of(token.Value));

    private static string Of(string token) =>
        token switch
        {
            @"\_" => "_",
            "(?P<" => "(?<",
            "[:alnum:]" => "0-9A-Za-z",
            "[:alpha:]" => "A-Za-z",
            "[:ascii:]" => @"\x00-\x7F",
            "[:blank:]" => @"\t ",
            "[:cntrl:]" => @"\x00-\x1F\x7F",
            "[:digit:]" => "0-9",
            "[:graph:]" => "!-~",
            "[:lower:]" => "a-z",
            "[:print:]" => " -~",
            "[:punct:]" => @"!-/:-@\[-`{-~",
            "[:space:]" => @" \t-\r",
            "[:upper:]" => "A-Z",
            "[:word:]" => "_0-9A-Za-z",
            "[:xdigit:]" => "0-9A-Fa-f",
            _ => token,
        };

    [GeneratedRegex(@"\\Q(?<quoted>.*?)(\\E|\z)|\\.|\(\?P<|\[:[a-z]+:\]", RegexOptions.Singleline)]
    private static partial Regex Token();
}
