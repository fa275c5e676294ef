using Swarm.Api.Client;
using Swarm.Linux;

namespace Swarm.Cli.Sessions;

/// <summary>
/// Finds the engine for a command line: by --host, --context, the environment, or the current context.
/// </summary>
internal static class EngineConnection
{
    private const string DockerSocket = "unix:///var/run/docker.sock",
        DockerTlsAddress = "tcp://localhost:2376";

    /// <summary>The name of the context in use.</summary>
    public static string CurrentContext(Session session) =>
        session.Options switch
        {
            { Context: not null, Host: not null } => throw new CommandException(
                "conflicting options: cannot specify both --host and --context"
            ),
            { HasSeveralHosts: true } when session.IsDocker => throw new CommandException(
                "Failed to initialize: unable to resolve docker endpoint: Specify only one -H"
            ),
            { Context: { } named } => named,
            { Host: not null } => ContextStore.Default,
            _ when GlobalOptions.Variable("DOCKER_HOST") is not null => ContextStore.Default,
            _ => GlobalOptions.Variable("DOCKER_CONTEXT") ?? session.Configuration.CurrentContext ?? ContextStore.Default,
        };

    /// <summary>The address of the default context.</summary>
    public static string DefaultHost(Session session)
    {
        var (options, socket) = (session.Options, session.IsDocker ? DockerSocket : EngineEndpoint.Default);
        if ((options.Host ?? GlobalOptions.Variable("DOCKER_HOST")) is { } named)
        {
            return EngineEndpoint.Complete(named, socket, options.UsesTls);
        }

        return session.IsDocker && options.RequestsTls ? DockerTlsAddress : socket;
    }

    /// <exception cref="CommandException">The context does not exist, or the address or the TLS files cannot be used.</exception>
    public static EngineClient Open(Session session)
    {
        var name = CurrentContext(session);
        if (name == ContextStore.Default)
        {
            // Missing files are an error even if the connection needs none, as in docker's client.
            var options = session.Options;
            return Open(session, DefaultHost(session), options.UsesTls ? options.TlsPaths : null, options.VerifiesTls);
        }

        var store = new ContextStore(session.Configuration.Folder);
        var context = store.Find(name)
            ?? throw new CommandException(
                $"context \"{UrlPasswords.MaskAddress(name)}\" not found: "
                    + $"choose one with '{session.Program} context use', or create it with "
                    + $"'{session.Program} context create'"
            );
        var folder = store.TlsFolder(name);
        var usesTls = context.SkipsTlsVerification || Directory.Exists(folder);
        return Open(session, context.Host, usesTls ? TlsPaths.In(folder) : null, !context.SkipsTlsVerification);
    }

    private static EngineClient Open(Session session, string host, TlsPaths? tls, bool verifiesTls)
    {
        EngineEndpoint endpoint;
        try
        {
            endpoint = EngineEndpoint.Parse(host, isTls: tls is not null);
        }
        catch (FormatException e)
        {
            throw new CommandException(e.Message);
        }

        // Sockets of this machine and ssh have neither TLS nor a proxy, whatever the environment says.
        if (!host.StartsWith("tcp://", StringComparison.Ordinal))
        {
            return NewClient(session, endpoint, EngineTransport.For(endpoint));
        }

        if (session.RefuseEndpoint(endpoint) is { } reason)
        {
            throw new CommandException(reason);
        }

        var files = tls is null ? null : TlsFiles.Load(tls, verifiesTls);
        var transport = files is null ? EngineTransport.For(endpoint) : new TlsTransport(endpoint, files);
        return NewClient(session, endpoint, ProxiedTransport.Find(endpoint, transport, files, GlobalOptions.Variable) ?? transport);
    }

    private static EngineClient NewClient(Session session, EngineEndpoint endpoint, EngineTransport transport)
    {
        var headers = HeadersOf(session);
        var version = GlobalOptions.Variable("DOCKER_API_VERSION")?.TrimStart('v') ?? ClientVersion.Api;
        return new(endpoint, transport)
        {
            ApiVersion = version,
            Headers = headers,
            PrefersBlocking = headers.Count == 0,
        };
    }

    /// <summary>The variable replaces the headers of config.json, as for docker's client. Neither can change the user agent.</summary>
    private static Dictionary<string, string> HeadersOf(Session session)
    {
        var given = GlobalOptions.Variable("DOCKER_CUSTOM_HEADERS") is { } list ? Csv.Fields(list) : session.ReadableConfiguration?.Headers;
        var headers = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var header in given ?? [])
        {
            if (header.Split('=', 2, StringSplitOptions.TrimEntries) is not [{ Length: > 0 } name, var value] || header.Any(char.IsControl))
            {
                throw new CommandException("each header in DOCKER_CUSTOM_HEADERS or HttpHeaders needs a name, and a value of one line");
            }

            headers[name] = value;
        }

        headers.Remove("User-Agent");
        return headers;
    }
}
