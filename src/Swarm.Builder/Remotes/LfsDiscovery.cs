using System.Text.Json;
using System.Text.RegularExpressions;
using Swarm.Images;

namespace Swarm.Builder.Remotes;

/// <summary>Finds the Git LFS server of a repository, and the credentials for it (Git LFS API, "Server Discovery").</summary>
internal sealed partial class LfsDiscovery(GitProgram git, HttpClient http)
{
    /// <summary>Exit status of a shell that does not find a command.</summary>
    private const int NotFound = 127;

    /// <param name="remote">URL of the repository.</param>
    /// <param name="configured">The server that its .lfsconfig names; <c>null</c> if it names none.</param>
    /// <exception cref="EngineException">400: the URL is not supported, or the SSH server refused.</exception>
    public async Task<LfsServer> FindAsync(string remote, string? configured, CancellationToken cancellation)
    {
        var (url, path) = Parse(configured ?? remote);
        var isWeb = url.Scheme is "http" or "https";
        var endpoint = isWeb ? url : new UriBuilder("https", url.Host) { Path = path }.Uri;
        if (configured is null || !isWeb)
        {
            var plain = endpoint.AbsolutePath.TrimEnd('/');
            endpoint = new Uri(endpoint, plain + (plain.EndsWith(".git", StringComparison.Ordinal) ? "" : ".git") + "/info/lfs");
        }

        if (url.Scheme == "ssh" && await AuthenticateAsync(url, path, cancellation) is { } action)
        {
            return new LfsServer(http, action.Url ?? endpoint, action.Header ?? []);
        }

        var authorization = git.AuthorizationFor(endpoint)
            ?? (isWeb && url.UserInfo.Length > 0 ? GitProgram.Basic(Uri.UnescapeDataString(url.UserInfo)) : null);
        return new LfsServer(
            http,
            endpoint,
            authorization is null ? [] : new Dictionary<string, string> { ["Authorization"] = authorization }
        );
    }

    /// <summary>Returns a URL, and its path as the server knows it.</summary>
    private static (Uri Url, string Path) Parse(string address)
    {
        var scp = ScpSyntax().Match(address);
        return
            Uri.TryCreate(scp.Success ? $"ssh://{scp.Groups["host"]}/" : address, UriKind.Absolute, out var url)
            && url is { Scheme: "http" or "https" or "ssh" or "git", Host.Length: > 0 }
            ? (url, scp.Success ? scp.Groups["path"].Value : Uri.UnescapeDataString(url.AbsolutePath))
            : throw EngineException.BadRequest("the Git LFS server of the repository has no HTTP(S) or SSH URL");
    }

    /// <summary>Asks an SSH server for credentials. Returns <c>null</c> if it lacks the command for that.</summary>
    private async Task<LfsAction?> AuthenticateAsync(Uri url, string path, CancellationToken cancellation)
    {
        // Some servers split the command themselves and know no quotes.
        var quoted = PlainPath().IsMatch(path) ? path : $"'{path.Replace("'", @"'\''", StringComparison.Ordinal)}'";
        var (status, text) = await git.SshAsync(url, $"git-lfs-authenticate {quoted} download", cancellation);
        if (
            status == NotFound
            || (
                status != 0
                && text.Contains("not found", StringComparison.Ordinal)
                && text.Contains("git-lfs-authenticate", StringComparison.Ordinal)
            )
        )
        {
            return null;
        }

        if (status != 0)
        {
            throw EngineException.BadRequest($"git-lfs-authenticate on {url.Host}: {text}");
        }

        try
        {
            // The text also contains the server's messages on standard error.
            var (start, end) = (text.IndexOf('{'), text.LastIndexOf('}'));
            return JsonSerializer.Deserialize(start >= 0 && end > start ? text[start..(end + 1)] : "", LfsJson.Default.LfsAction);
        }
        catch (JsonException)
        {
            throw EngineException.BadRequest($"git-lfs-authenticate on {url.Host}: the answer is not valid JSON");
        }
    }

    [GeneratedRegex(@"^(?<host>(?:[\w.-]+@)?[\w.-]+):(?!//)(?<path>.+)\z")]
    private static partial Regex ScpSyntax();

    [GeneratedRegex(@"^[\w./~+@][\w./~+@-]*\z")]
    private static partial Regex PlainPath();
}
