using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Swarm.Builder.Mounts;
using Swarm.Images;
using Swarm.Linux;
using Swarm.Registry;

namespace Swarm.Builder.Remotes;

/// <summary>Runs git(1) without this host's configuration, but with the HTTP secrets and SSH agent of the build's client.</summary>
internal sealed partial class GitProgram : IDisposable
{
    private const string DefaultAgent = "default";

    private static readonly string[] Paths = ["/usr/bin/git", "/usr/local/bin/git", "/bin/git"];

    /// <summary>Host keys are not verified, like in BuildKit. Builds must not use the SSH keys of this host.</summary>
    private const string Ssh =
        "ssh -F /dev/null -o BatchMode=yes -o IdentityFile=none -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null "
        + "-o LogLevel=ERROR";

    /// <summary>Maximum length of a message and of a list of files, in characters.</summary>
    private const int MaxText = 64 << 10,
        MaxList = 64 << 20;

    private readonly string _program;
    private readonly AgentSocket? _agent;
    private readonly List<string> _environment;
    private (Uri Server, string Header)? _authorization;

    private GitProgram(string program, AgentSocket? agent, List<string> environment) =>
        (_program, _agent, _environment) = (program, agent, environment);

    /// <param name="agentFolder">Directory for the agent's socket, created if there is an agent and deleted on disposal.</param>
    /// <exception cref="EngineException">501: git is not installed.</exception>
    public static async Task<GitProgram> FindAsync(
        GitAddress address,
        string agentFolder,
        ProxySettings proxies,
        IClientCredentials? credentials,
        CancellationToken cancellation
    )
    {
        var program = Paths.FirstOrDefault(File.Exists)
            ?? throw EngineException.NotImplemented("git is not installed on this host: install it to build from git repositories");
        var environment = new List<string>
        {
            "PATH=/usr/local/bin:/usr/bin:/bin",
            "HOME=/",
            "LC_ALL=C",
            "GIT_CONFIG_NOSYSTEM=1",
            "GIT_CONFIG_GLOBAL=/dev/null",
            "GIT_TERMINAL_PROMPT=0",
            "GIT_ALLOW_PROTOCOL=http:https:git:ssh",
            $"GIT_SSH_COMMAND={Ssh}",
            $"http_proxy={proxies.Http}",
            $"https_proxy={proxies.Https}",
            $"no_proxy={proxies.Except}",
        };
        if (Uri.TryCreate(address.Repository, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https")
        {
            if (await AuthorizationAsync(address, uri.Authority, credentials, cancellation) is { } authorization)
            {
                // Passed in the environment, which only root can read; any user can read arguments.
                environment.AddRange([
                    "GIT_CONFIG_COUNT=1",
                    $"GIT_CONFIG_KEY_0=http.{uri.Scheme}://{uri.Authority}/.extraHeader",
                    $"GIT_CONFIG_VALUE_0=Authorization: {authorization}",
                ]);
                return new GitProgram(program, null, environment) { _authorization = (uri, authorization) };
            }

            return new GitProgram(program, null, environment);
        }

        var agent =
            credentials is not null && await credentials.HasAgentAsync(DefaultAgent, cancellation)
                ? new AgentSocket(agentFolder, default, mode: 0b110_000_000, (stream, stepEnded) =>
                    credentials.ForwardAgentAsync(DefaultAgent, stream, stepEnded)
                )
                : null;
        if (agent is not null)
        {
            environment.Add("SSH_AUTH_SOCK=" + agent.Path);
        }

        return new GitProgram(program, agent, environment);
    }

    /// <summary>Runs git and returns its output.</summary>
    /// <param name="folder">Working directory.</param>
    /// <exception cref="EngineException">400: git failed.</exception>
    public async Task<string> RunAsync(string folder, CancellationToken cancellation, params IReadOnlyList<string> arguments)
    {
        var (succeeded, text) = await TryAsync(folder, cancellation, arguments);
        return succeeded ? text : throw EngineException.BadRequest($"git {arguments[0]}: {text}");
    }

    public async Task<(bool Succeeded, string Text)> TryAsync(
        string folder,
        CancellationToken cancellation,
        params IReadOnlyList<string> arguments
    )
    {
        var (status, text) = await StartAsync(_program, ["git", "-C", folder, .. arguments], MaxText, cancellation);
        return (status == 0, text);
    }

    /// <summary>Returns the paths in the index of a repository that match a pathspec.</summary>
    /// <exception cref="EngineException">400: git failed, or there are too many files.</exception>
    public async Task<string[]> ListFilesAsync(string folder, string pathspec, CancellationToken cancellation)
    {
        // The tag before each path tells it from a warning, and keeps white space at its start.
        var (status, text) = await StartAsync(
            _program,
            ["git", "-C", folder, "ls-files", "-t", "-z", "--", pathspec],
            MaxList,
            cancellation
        );
        return status != 0 ? throw EngineException.BadRequest($"git ls-files: {text}")
            : text.Length >= MaxList ? throw EngineException.BadRequest($"git ls-files: the list has more than {MaxList} characters")
            : [.. ListedPath().Matches(text).Select(match => match.Groups[1].Value)];
    }

    /// <summary>Runs a command on the server of an ssh:// URL, as git does. Returns its exit status and output.</summary>
    public Task<(int? Status, string Text)> SshAsync(Uri server, string command, CancellationToken cancellation) =>
        StartAsync(
            "/usr/bin/env",
            [
                "env",
                .. Ssh.Split(' '),
                .. server.Port > 0 ? ["-p", server.Port.ToString(CultureInfo.InvariantCulture)] : Array.Empty<string>(),
                .. server.UserInfo.Length > 0 ? ["-l", server.UserInfo.Split(':')[0]] : Array.Empty<string>(),
                "--",
                server.IdnHost,
                command,
            ],
            MaxText,
            cancellation
        );

    /// <summary>Returns the client's Authorization header if a URL is on the repository's server; <c>null</c> otherwise.</summary>
    public string? AuthorizationFor(Uri url) =>
        _authorization is var (server, header) && LfsServer.IsSameServer(server, url) ? header : null;

    /// <summary>
    /// Fetches a single commit without history. Fetches the full history if the server does not support shallow clones,
    /// as with plain HTTP servers.
    /// </summary>
    /// <exception cref="EngineException">400: git failed.</exception>
    public async Task RunShallowAsync(string folder, CancellationToken cancellation, params IReadOnlyList<string> arguments)
    {
        if (!(await TryAsync(folder, cancellation, [.. arguments, "--depth=1"])).Succeeded)
        {
            await RunAsync(folder, cancellation, arguments);
        }
    }

    public void Dispose() => _agent?.Dispose();

    private async Task<(int? Status, string Text)> StartAsync(
        string program,
        IReadOnlyList<string> arguments,
        int maxText,
        CancellationToken cancellation
    )
    {
        var (status, text) = await ChildOutput.CollectAsync(
            output =>
                Task.Run(
                    () => ChildProcess.Start(program, arguments, _environment, [new(output, 1), new(output, 2)], newSession: true),
                    CancellationToken.None
                ),
            cancellation,
            maxText
        );
        return (status.ExitCode, text);
    }

    /// <summary>
    /// Returns the Authorization header from the client's secrets (same names as in buildx and BuildKit, for one host
    /// or all hosts), or else from the URL.
    /// </summary>
    private static async Task<string?> AuthorizationAsync(
        GitAddress address,
        string host,
        IClientCredentials? credentials,
        CancellationToken cancellation
    )
    {
        if (credentials is not null)
        {
            foreach (var suffix in new[] { "." + host, "" })
            {
                if (await credentials.SecretAsync("GIT_AUTH_HEADER" + suffix, cancellation) is { } header)
                {
                    return Encoding.UTF8.GetString(header).Trim();
                }

                if (await credentials.SecretAsync("GIT_AUTH_TOKEN" + suffix, cancellation) is { } token)
                {
                    return Basic("x-access-token:" + Encoding.UTF8.GetString(token).Trim());
                }
            }
        }

        return address.Credentials.Length > 0 ? Basic(address.Credentials) : null;
    }

    /// <summary>Returns the Authorization header for USER:PASSWORD.</summary>
    public static string Basic(string login) => "basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes(login));

    [GeneratedRegex(@"(?<=^|\x00|\n)H ([^\x00]+)\x00")]
    private static partial Regex ListedPath();
}
