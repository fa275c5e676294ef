using System.Buffers.Text;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Swarm.Api.Client;
using Swarm.Api.Images;
using Swarm.BuildKit.Client;
using Swarm.BuildKit.Protocol;
using Swarm.BuildKit.Sessions;
using Swarm.Compose;
using Swarm.Linux;

namespace Swarm.Cli.Builds;

/// <summary>Builds with BuildKit's protocol: the engine asks for the files, secrets and logins that it needs.</summary>
internal static class BuildKitBuild
{
    /// <summary>Exit status after Ctrl-C.</summary>
    private const int Interrupted = 130;

    /// <param name="built">Receives the id of the result.</param>
    public static async Task<int> RunAsync(Invocation call, BuildFlags flags, BuildSecrets sources, Action<string>? built)
    {
        var session = call.Session;
        var dockerfileCall = DockerfileCall.Of(flags);
        var outputs = BuildOutput.Parse(flags, session.Streams);
        var secrets = sources.Parse(flags.Secrets.Value);
        var options = FrontendFlags.Read(flags, session);
        var caches = BuildCaches.Parse(flags, flags.Quiet.Value ? TextWriter.Null : session.Error);
        using var agents = BuildAgents.Open(
            flags.Ssh.Value,
            [call.Arguments[0], .. flags.Contexts.Value.Select(context => context.Split('=')[^1])]
        );
        using var inputs = await BuildInputs.OpenAsync(
            session.Streams.Input,
            call.Arguments[0],
            flags.File.Value,
            flags.Contexts.Value,
            call.Cancellation
        );
        foreach (var (name, value) in inputs.Options)
        {
            options[name] = value;
        }

        using var interrupted = CancellationTokenSource.CreateLinkedTokenSource(call.Cancellation);
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, signal =>
        {
            signal.Cancel = true;
            interrupted.Cancel();
        });
        var cancellation = interrupted.Token;
        var exporters = outputs
            .Select(output => (Output: output, Exporter: output.ToExporter()))
            .Where(pair => pair.Exporter is not null)
            .ToList();
        var resources = new ClientResources
        {
            SharedKey = KeyOf(call.Arguments[0]),
            Folders = inputs.Folders,
            Secrets = secrets,
            Agents = agents.Sockets,
            Login = host => LoginOf(session, host),
            Outputs = exporters
                .Index()
                .ToDictionary(
                    pair => pair.Index,
                    pair => (Func<Stream, Task>)(archive => pair.Item.Output.WriteAsync(archive, session.Streams, cancellation))
                ),
            CacheSources = caches.Sources,
            CacheTargets = caches.Targets,
            Input = inputs.Archive,
        };
        try
        {
            if (dockerfileCall is not null)
            {
                options["requestid"] = dockerfileCall.Request;
                await using var client = await BuildClient.ConnectAsync(session.Engine, resources, session.Time, cancellation);
                return dockerfileCall.Write(await client.AskAsync(options, cancellation), session.Out);
            }

            var result = await BuildAsync(
                session,
                flags,
                resources,
                options,
                exporters.Select(pair => pair.Exporter!),
                caches.Options,
                cancellation
            );
            caches.Finish(result);
            await BuildResult.FinishAsync(session, flags, outputs, result, cancellation);
            built?.Invoke(BuildResult.IdOf(result));
            return 0;
        }
        catch (BuildException e)
        {
            throw BuildFailure.Describe(e);
        }
        catch (OperationCanceledException)
        {
            throw new CommandException("ERROR: failed to build: canceled", Interrupted);
        }
    }

    /// <summary>Builds and shows the progress. Returns the exporter's response, such as the image's ID.</summary>
    private static async Task<IReadOnlyDictionary<string, string>> BuildAsync(
        Session session,
        BuildFlags flags,
        ClientResources resources,
        Dictionary<string, string> options,
        IEnumerable<Exporter> exporters,
        CacheOptions caches,
        CancellationToken cancellation
    )
    {
        var mode = flags.Quiet.Value ? "quiet" : flags.Progress.Value;
        var trace = new BuildTrace();
        try
        {
            await using var progress = NewProgress(mode, session, trace);
            await using var client = await BuildClient.ConnectAsync(session.Engine, resources, session.Time, cancellation);
            return await client.BuildAsync(options, exporters, caches, flags.Allowed.Value, progress.Show, cancellation);
        }
        finally
        {
            if (mode is "auto" or "plain" or "tty")
            {
                BuildFailure.WriteOutput(trace, session.RawError);
                BuildFailure.WriteWarnings(trace, session.Error);
            }
        }
    }

    private static IBuildProgress NewProgress(string mode, Session session, BuildTrace trace)
    {
        const int standardError = 2;
        var size = mode is "auto" or "tty" ? Terminal.SizeOf(standardError) : null;
        return mode switch
        {
            "quiet" or "none" => new QuietProgress(),
            "rawjson" => new RawProgress(session.Streams.Error),
            "tty" when size is null => throw new CommandException("--progress=tty needs a terminal as standard error"),
            "auto" or "tty" when size is not null => new TerminalProgress(
                trace,
                session.RawError,
                () => Terminal.SizeOf(standardError) is { Rows: > 0, Columns: > 0 } now ? (now.Rows, now.Columns) : (24, 80),
                session.Time
            ),
            "auto" or "plain" => new PlainProgress(trace, session.RawError, session.Time),
            _ => throw new CommandException($"invalid progress mode {mode}: use auto, plain, tty, quiet or rawjson"),
        };
    }

    /// <summary>Returns a key that identifies the context among the folders of all clients.</summary>
    private static string KeyOf(string source) => Uri.EscapeDataString(Environment.MachineName + ':' + Path.GetFullPath(source));

    /// <exception cref="IOException">The credentials cannot be read.</exception>
    private static ClientLogin? LoginOf(Session session, string host)
    {
        try
        {
            // Credentials are found by the name of an image.
            if (session.Configuration.Credentials.For(host == ClientSession.DockerHub ? "image" : host + "/image") is not { } encoded)
            {
                return null;
            }

            var login = JsonSerializer.Deserialize(Base64Url.DecodeFromChars(encoded), ClientJson.Of<AuthRequest>())!;
            return login.IdentityToken is { Length: > 0 } token
                ? new ClientLogin("", token)
                : new ClientLogin(login.Username ?? "", login.Password ?? "");
        }
        catch (ComposeException e)
        {
            throw new IOException(e.Message, e);
        }
    }
}
