using System.Text.RegularExpressions;
using Swarm.Images;

namespace Swarm.Builder.Remotes;

/// <summary>A git reference of a build: URL#REF:DIRECTORY, or URL?ref=REF&amp;subdir=DIRECTORY.</summary>
/// <param name="Repository">URL without credentials if it is an HTTP(S) URL.</param>
internal sealed partial record GitAddress(string Repository)
{
    private const string GitHub = "github.com/",
        Suffix = ".git",
        Default = "HEAD";

    /// <summary>Number of hexadecimal digits of SHA-1 and SHA-256 hashes.</summary>
    private static readonly int[] HashLengths = [40, 64];

    /// <summary>Branch, tag, commit or refs/...; defaults to the HEAD of the server.</summary>
    public string Reference { get; init; } = Default;

    /// <summary>Subdirectory; empty for the whole repository.</summary>
    public string Folder { get; init; } = "";

    /// <summary>Required prefix of the commit hash.</summary>
    public string Commit { get; init; } = "";

    /// <summary>The reference to fetch from the server.</summary>
    public string ReferenceToFetch => Reference == Default && IsHash(Commit) ? Commit : Reference;

    public bool WithSubmodules { get; init; } = true;

    /// <summary>Keeps the .git directory.</summary>
    public bool WithHistory { get; init; }

    /// <summary>USER:PASSWORD from the URL, a secret; empty if there is none.</summary>
    public string Credentials { get; private init; } = "";

    /// <summary>Returns whether a text is a git URL without a scheme. Outside of build contexts it is treated as a path.</summary>
    public static bool IsPath(string text) => text.StartsWith(GitHub, StringComparison.Ordinal);

    /// <summary>Returns whether a reference is a full commit hash.</summary>
    public static bool IsHash(string reference) => HashLengths.Contains(reference.Length) && reference.All(char.IsAsciiHexDigitLower);

    /// <summary>Returns <c>null</c> if the text is not the URL of a git repository.</summary>
    /// <exception cref="EngineException">400: invalid git URL.</exception>
    public static GitAddress? TryParse(string text)
    {
        var (address, fragment) = SplitAt(IsPath(text) ? "https://" + text : text, '#');
        if (ScpSyntax().IsMatch(address))
        {
            return new GitAddress(address).Fragment(fragment);
        }

        var (location, query) = SplitAt(address, '?');
        if (
            !Uri.TryCreate(location, UriKind.Absolute, out var uri)
            || !(
                uri.Scheme is "git" or "ssh"
                || (uri.Scheme is "http" or "https" && (location.EndsWith(Suffix, StringComparison.Ordinal) || IsPath(text)))
            )
        )
        {
            return null;
        }

        var isWeb = uri.Scheme is "http" or "https";
        var plain =
            isWeb && uri.UserInfo.Length > 0
                ? new UriBuilder(uri) { UserName = "", Password = "" }
                    .Uri
                    .AbsoluteUri
                : location;
        return query
            .Split('&', StringSplitOptions.RemoveEmptyEntries)
            .Aggregate(new GitAddress(plain) { Credentials = isWeb ? Uri.UnescapeDataString(uri.UserInfo) : "" }, static (git, pair) =>
                git.Query(pair)
            )
            .Fragment(fragment);
    }

    /// <summary>Returns the URL without credentials, for display.</summary>
    public override string ToString() =>
        Repository
        + (
            Reference == Default && Folder.Length == 0
                ? ""
                : $"#{(Reference == Default ? "" : Reference)}{(Folder.Length == 0 ? "" : ":" + Folder)}"
        );

    private static (string Before, string After) SplitAt(string text, char at) =>
        text.IndexOf(at) is >= 0 and var index ? (text[..index], text[(index + 1)..]) : (text, "");

    private GitAddress Fragment(string fragment)
    {
        var (reference, folder) = SplitAt(fragment, ':');
        return WithReference(reference) with { Folder = folder.Length > 0 ? folder : Folder };
    }

    private GitAddress Query(string pair)
    {
        var (name, value) = SplitAt(pair, '=');
        value = Uri.UnescapeDataString(value);
        return name switch
        {
            "ref" => WithReference(value),
            "branch" => WithReference("refs/heads/" + value),
            "tag" => WithReference("refs/tags/" + value),
            "subdir" => this with { Folder = value },
            "checksum" or "commit" => this with { Commit = value },
            "submodules" => this with { WithSubmodules = IsOn(name, value) },
            "keep-git-dir" => this with { WithHistory = IsOn(name, value) },
            _ => throw EngineException.BadRequest($"unexpected query \"{name}\""),
        };
    }

    private GitAddress WithReference(string reference) =>
        reference.Length == 0 || reference == Reference ? this
        : reference[0] == '-' ? throw EngineException.BadRequest($"invalid git reference \"{reference}\"")
        : Reference == Default ? this with { Reference = reference }
        : throw EngineException.BadRequest($"ref conflicts: \"{Reference}\" and \"{reference}\"");

    private static bool IsOn(string name, string value) =>
        value switch
        {
            "" or "1" or "true" => true,
            "0" or "false" => false,
            _ => throw EngineException.BadRequest($"invalid {name} value: \"{value}\""),
        };

    /// <summary>Matches USER@HOST:PATH.</summary>
    [GeneratedRegex(@"^\w[\w-]*@[\w.-]+:.+\z")]
    private static partial Regex ScpSyntax();
}
