using System.Collections.Immutable;
using System.Text;
using System.Text.RegularExpressions;
using Swarm.Linux;
using Swarm.Model;

namespace Swarm.Manager.Features.Sites;

/// <summary>Reads the secret of a private site, which has lines of `name:password`. No message quotes any of it.</summary>
internal static partial class UsersFile
{
    internal const int MaxUsers = 200;

    private const int MaxLineLength = 512;

    /// <summary>Returns why a secret cannot protect a site, or <c>null</c> if it can.</summary>
    internal static string? ProblemOf(Secret? secret, string name)
    {
        if (secret is null)
        {
            return $"secret not found: {name}";
        }

        try
        {
            Read(secret);
            return null;
        }
        catch (TextFileException e)
        {
            return $"secret {name}: {e.Detail}";
        }
    }

    /// <summary>
    /// Returns why a secret that can be read probably says something else than was meant, or <c>null</c>. A site that has it already
    /// stays in service.
    /// </summary>
    internal static string? DoubtOf(Secret secret) =>
        ProblemOf(secret, secret.Annotations.Name) is null && Read(secret).Doubts is [var first, ..]
            ? $"secret {secret.Annotations.Name}: {first}"
            : null;

    /// <summary>Returns the users with their hashes, or none if the secret has a problem.</summary>
    internal static ImmutableArray<SiteUser> Hash(Secret secret)
    {
        if (ProblemOf(secret, secret.Annotations.Name) is not null)
        {
            return [];
        }

        return
        [
            .. from user in Read(secret).Users
            select new SiteUser { Name = user.Key, Hash = SiteUser.HashOf(secret.Id, user.Key, Encoding.UTF8.GetBytes(user.Value)) },
        ];
    }

    /// <summary>Returns the password of each name.</summary>
    private static (SortedDictionary<string, string> Users, List<string> Doubts) Read(Secret secret)
    {
        var (file, users) = (secret.Annotations.Name, new SortedDictionary<string, string>(StringComparer.Ordinal));
        if (secret.Templating is not null)
        {
            throw new TextFileException(file, line: null, "it is a template, which only tasks can expand");
        }

        using var content = new MemoryStream(secret.Data);
        var lines = ComposedText.Of(TextFile.Read(content, file)).ReplaceLineEndings("\n").Split('\n');
        var (doubts, headings) = (new List<string>(), new List<string>());

        // Files that were joined each bring their byte order mark.
        foreach (var (index, line) in lines.Select(line => line.TrimStart('\uFEFF')).Index())
        {
            if (line.Trim() is "" or ['#', ..])
            {
                continue;
            }

            var parts = line.Split(':', 2, StringSplitOptions.TrimEntries);
            var problem = parts switch
            {
                _ when line.Length > MaxLineLength => $"it is longer than {MaxLineLength} characters",
                not [[_, ..], [_, ..]] => "expected name:password",
                [var name, _] when users.ContainsKey(name) => "an earlier line has the same name",
                [_, var password] when OtherHash().IsMatch(password) =>
                    "the password looks like a hash of htpasswd: write the password itself",
                [_, var password] when CryptHash().IsMatch(password) =>
                    "the password has the 13 characters of a hash of htpasswd -d: write the password itself, or choose a longer one",
                _ => null,
            };
            if (problem is not null)
            {
                throw new TextFileException(file, index + 1, problem);
            }

            users.Add(parts[0], parts[1]);
            if (Heading().IsMatch(line))
            {
                headings.Add(parts[0]);
            }

            if (DoubtOf(line, parts[0], parts[1]) is { } doubt)
            {
                doubts.Add($"line {index + 1}: {doubt}");
            }
        }

        // Anybody can guess such a login.
        if (headings.Count < users.Count)
        {
            headings.ForEach(name => users.Remove(name));
        }

        if (users.Count is 0 or > MaxUsers)
        {
            throw new TextFileException(file, line: null, $"expected 1 to {MaxUsers} lines of name:password");
        }

        return (users, doubts);
    }

    private static string? DoubtOf(string line, string name, string password) =>
        line switch
        {
            _ when Heading().IsMatch(line) => "it looks like a heading: remove it, or begin it with #",
            _ when new[] { line.Trim(), name, password }.Any(Quoted().IsMatch) => "quotes would be part of the login: remove them",
            _ when Comment().IsMatch(password) => "a comment would be part of the password: give it a line of its own",
            _ when Invisible().IsMatch(name + password) => "it has an invisible character: type the line again",
            _ => null,
        };

    [GeneratedRegex(@"^\W*(user|login|(user|login)?[ _-]?name)s?\W*:\W*(pass(word|wd|phrase)?|pwd?)s?\W*\z", RegexOptions.IgnoreCase)]
    private static partial Regex Heading();

    [GeneratedRegex(@"^[""'`„\p{Pi}].*[""'`\p{Pi}\p{Pf}][,;]?\z")]
    private static partial Regex Quoted();

    [GeneratedRegex(@"\s(#|//)")]
    private static partial Regex Comment();

    /// <summary>Some scripts need the two joiners.</summary>
    [GeneratedRegex(@"[\p{Cc}\p{Cf}\u00A0-[\u200C\u200D]]")]
    private static partial Regex Invisible();

    /// <summary>
    /// The forms $ID$ of crypt(5), also with the doubled signs of compose files; {SCHEME} of RFC 2307; and REALM:MD5 of htdigest.
    /// </summary>
    [GeneratedRegex(@"^(\$+(apr1|2[abxy]?|[1567]|y|gy|argon2(i|d|id)|sha1|md5)\$|\{[A-Z0-9-]+\}|[^:]+:[0-9a-f]{32}\z)")]
    private static partial Regex OtherHash();

    /// <summary>DES of crypt(5), whose last character has only four bits. Apache ignores a comment after a second colon.</summary>
    [GeneratedRegex(@"^[./0-9A-Za-z]{12}[.26AEIMQUYcgkosw](:|\z)")]
    private static partial Regex CryptHash();
}
