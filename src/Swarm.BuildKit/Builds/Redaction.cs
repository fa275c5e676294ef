using System.Text.RegularExpressions;

namespace Swarm.BuildKit.Builds;

/// <summary>
/// Removes credentials from what outlives a build: its provenance and its history. The values of `--secret` never get here.
/// This covers those that users put into addresses and build arguments.
/// </summary>
internal static partial class Redaction
{
    private const string Hidden = "REDACTED",
        SecretWords =
            "secret|token|passw|passphrase|credential|signature|api_?key|auth(?!ors?(?![a-z]))"
            + "|(?<![a-z])(?:key|pass|pwd|pat|sig)(?![a-z])";

    /// <summary>Options that only concern the connection to the client. The sources of caches may have tokens.</summary>
    private static readonly string[] Internal = ["cache-imports", "input-metadata:", "local-sessionid:", "sharedkey:"];

    /// <summary>Hides the user information of URLs, and the parameters of their queries that are named like secrets.</summary>
    public static string Text(string text) => SecretParameter().Replace(UserInformation().Replace(text, Hidden), Hidden);

    /// <summary>Returns the options of a frontend or an output without credentials, sorted by name.</summary>
    public static Dictionary<string, string> Options(IEnumerable<KeyValuePair<string, string>> options) =>
        options
            .Where(option => !Internal.Any(prefix => option.Key.StartsWith(prefix, StringComparison.Ordinal)))
            .OrderBy(option => option.Key, StringComparer.Ordinal)
            .ToDictionary(option => option.Key, option => IsSecret(option.Key, option.Value) ? Hidden : Text(option.Value));

    /// <summary>The address of a proxy may have a password without being a URL.</summary>
    private static bool IsSecret(string name, string value) =>
        name.StartsWith("build-arg:", StringComparison.Ordinal)
        && (SecretName().IsMatch(name) || (name.EndsWith("_proxy", StringComparison.OrdinalIgnoreCase) && value.Contains('@')));

    [GeneratedRegex(SecretWords, RegexOptions.IgnoreCase)]
    private static partial Regex SecretName();

    [GeneratedRegex(@"(?<=://)(?!git@)[^/\s""']+(?=@(?!sha256:))")]
    private static partial Regex UserInformation();

    [GeneratedRegex(@"(?<=[?&][\w.-]{0,40}(?:" + SecretWords + @")[\w.-]{0,40}=)[^&#\s""']+", RegexOptions.IgnoreCase)]
    private static partial Regex SecretParameter();
}
