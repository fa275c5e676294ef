namespace Swarm.Cli.Sessions;

/// <summary>Global options, given before the command.</summary>
public sealed class GlobalOptions
{
    private readonly Flag<string> _configuration;
    private readonly Flag<string> _context;
    private readonly Flag<IReadOnlyList<string>> _hosts;
    private readonly Flag<bool> _debug;
    private readonly Flag<string> _logLevel;
    private readonly Flag<bool> _tls;
    private readonly Flag<bool> _verifiesTls;
    private readonly Flag<string> _authority;
    private readonly Flag<string> _certificate;
    private readonly Flag<string> _key;
    private readonly Flag<bool> _version;

    public GlobalOptions()
    {
        Flags = new FlagSet { StopsAtFirstArgument = true };
        _configuration = Flags.Text("config", null, "Folder of the client's configuration files", DefaultFolder());
        _context = Flags.Text("context", 'c', "Context that names the engine (overrides DOCKER_HOST and the current context)");
        _debug = Flags.Switch("debug", 'D', "Print the stack trace of an internal error");
        _hosts = Flags.List("host", 'H', "Address of the engine: unix:///PATH, tcp://HOST:PORT or ssh://USER@HOST");
        _logLevel = Flags.Text("log-level", 'l', "Level of the messages of plugins: debug, info, warn, error or fatal", "info");
        _tls = Flags.Switch("tls", null, "Use TLS; implied by --tlsverify");
        _authority = Flags.Text("tlscacert", null, "Trust only certificates that this authority signed");
        _certificate = Flags.Text("tlscert", null, "TLS certificate of the client");
        _key = Flags.Text("tlskey", null, "Private key of the client's certificate");
        _verifiesTls = Flags.Switch("tlsverify", null, "Use TLS and verify the engine's certificate");
        _version = Flags.Switch("version", 'v', "Print the version and exit");
    }

    /// <summary>Whether DOCKER_BUILDKIT asks for the classic builder.</summary>
    public static bool DisablesBuildKit => Variable("DOCKER_BUILDKIT") is "0" or "f" or "F" or "false" or "False" or "FALSE";

    /// <summary>The proxies for registries that the client asks itself.</summary>
    public static Registry.ProxySettings Proxies =>
        new(ProxyVariable("http_proxy"), ProxyVariable("https_proxy"), ProxyVariable("no_proxy"));

    public FlagSet Flags { get; }

    /// <summary>The options as they were written, for plugins, which parse them again.</summary>
    public IReadOnlyList<string> Words { get; private set; } = [];
    public string ConfigurationFolder => _configuration.Value;
    public string? Context => _context.IsSet ? _context.Value : null;
    public string? Host => _hosts.Value.LastOrDefault();
    public bool HasSeveralHosts => _hosts.Value.Count > 1;
    public bool IsDebug => _debug.Value;
    public bool ShowsVersion => _version.Value;

    public bool VerifiesTls => _verifiesTls.IsSet ? _verifiesTls.Value : Variable("DOCKER_TLS_VERIFY") is not null;

    /// <summary>Whether TLS is turned on. --tlsverify does so with any value, even false.</summary>
    public bool RequestsTls => _verifiesTls.IsSet || VerifiesTls || (_tls.IsSet ? _tls.Value : Variable("DOCKER_TLS") is not null);

    /// <summary>Whether a connection by TCP uses TLS. Naming a file is enough.</summary>
    public bool UsesTls => RequestsTls || _authority.IsSet || _certificate.IsSet || _key.IsSet;

    /// <exception cref="CommandException">A file that was named does not exist, or --tlsverify lacks the authority's.</exception>
    public TlsPaths TlsPaths =>
        new(
            FileOf(_authority, "ca.pem", isNeeded: _verifiesTls.IsSet || VerifiesTls),
            FileOf(_certificate, "cert.pem"),
            FileOf(_key, "key.pem")
        );

    /// <summary>Reads the options at the start of a command line and returns the rest.</summary>
    /// <exception cref="UsageException"/>
    /// <exception cref="CommandException">The log level does not exist.</exception>
    public IReadOnlyList<string> Parse(IReadOnlyList<string> words)
    {
        var rest = Flags.Parse(words);
        if (
            _logLevel.Value.ToLowerInvariant()
            is not ("" or "trace" or "debug" or "info" or "warn" or "warning" or "error" or "fatal" or "panic")
        )
        {
            throw new CommandException($"Unable to parse logging level: {_logLevel.Value}");
        }

        Words = [.. words.SkipLast(rest.Count).Where(word => word != "--")];
        return rest;
    }

    /// <summary>Returns an environment variable, or `null` if it is unset or empty.</summary>
    public static string? Variable(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;

    private string? FileOf(Flag<string> flag, string name, bool isNeeded = false)
    {
        var path = flag.IsSet ? flag.Value : Path.Combine(Variable("DOCKER_CERT_PATH") ?? ConfigurationFolder, name);
        return path.Length == 0 ? null
            : File.Exists(path) ? path
            : isNeeded || flag.IsSet
                ? throw new CommandException(
                    $"Failed to initialize: unable to resolve docker endpoint: open {path}: no such file or directory"
                )
            : null;
    }

    private static string ProxyVariable(string name) => Variable(name.ToUpperInvariant()) ?? Variable(name) ?? "";

    private static string DefaultFolder() =>
        Variable("DOCKER_CONFIG") ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".docker");
}
