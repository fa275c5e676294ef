using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging.Abstractions;
using Swarm.Api.Client;
using Swarm.BuildKit.Connections;
using Swarm.BuildKit.Protocol;
using Swarm.BuildKit.Protocol.Gateway;
using Swarm.BuildKit.Services;
using Swarm.BuildKit.Sessions;
using SolveRequest = Swarm.BuildKit.Protocol.SolveRequest;
using SolveResponse = Swarm.BuildKit.Protocol.SolveResponse;

namespace Swarm.BuildKit.Client;

/// <summary>
/// Builds Dockerfiles on an engine. One connection carries the calls to the engine; on the other one, the engine calls the
/// client for files, secrets and logins.
/// </summary>
public sealed class BuildClient : IAsyncDisposable
{
    private const string Dockerfiles = "dockerfile.v0";

    /// <summary>Maximum wait for the rest of the progress after the end of a build.</summary>
    private static readonly TimeSpan LastProgress = TimeSpan.FromSeconds(3);

    private readonly string _session;
    private readonly TimeProvider _time;
    private readonly GrpcServer _services;
    private readonly UpgradedConnection _sessionConnection;
    private readonly Task _serving;
    private readonly GrpcChannel _engine;

    private BuildClient(string session, TimeProvider time, GrpcServer services, UpgradedConnection offered, UpgradedConnection calls)
    {
        (_session, _time, _services, _sessionConnection) = (session, time, services, offered);
        _serving = services.ServeAsync(offered.Stream, CancellationToken.None);
        _engine = GrpcLink.Over(calls.Stream);
    }

    /// <exception cref="EngineClientException">The engine does not speak BuildKit's protocol.</exception>
    /// <exception cref="EngineUnreachableException">There is no connection to the engine.</exception>
    public static async Task<BuildClient> ConnectAsync(
        EngineClient engine,
        ClientResources resources,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        var session = Guid.NewGuid().ToString("N");
        var services = await GrpcServer.StartAsync(
            routes =>
            {
                routes.MapGrpcService(Health.BindService(new HealthService()));
                routes.MapGrpcService(Auth.BindService(new LoginService(resources.Login)));
                routes.MapGrpcService(FileSync.BindService(new FolderService(resources.Folders)));
                routes.MapGrpcService(Secrets.BindService(new SecretService(resources.Secrets)));
                routes.MapGrpcService(SSH.BindService(new AgentService(resources.Agents)));
                routes.MapGrpcService(Upload.BindService(new InputService(resources.Input)));
                routes.MapGrpcService(OutputService.Of(resources.Outputs));
                routes.MapGrpcService(Content.BindService(new ContentService(resources.CacheSources, resources.CacheTargets)));
            },
            NullLoggerFactory.Instance
        );
        UpgradedConnection? offered = null;
        try
        {
            offered = await engine.UpgradeAsync("/session", null, cancellation, "h2c", Headers(session, resources.SharedKey));
            var calls = await engine.UpgradeAsync("/grpc", null, cancellation, "h2c");
            return new BuildClient(session, time, services, offered, calls);
        }
        catch
        {
            await (offered?.DisposeAsync() ?? ValueTask.CompletedTask);
            await services.DisposeAsync();
            throw;
        }
    }

    /// <summary>
    /// Builds a Dockerfile. Returns the engine's information about the outputs, such as the digest of the image.
    /// </summary>
    /// <param name="options">Options of the Dockerfile frontend.</param>
    /// <param name="allowed">Privileges that the steps may use, such as network.host.</param>
    /// <param name="show">Receives the progress.</param>
    /// <exception cref="BuildException">The build failed.</exception>
    public Task<IReadOnlyDictionary<string, string>> BuildAsync(
        IReadOnlyDictionary<string, string> options,
        IEnumerable<Exporter> outputs,
        CacheOptions caches,
        IEnumerable<string> allowed,
        Action<StatusResponse> show,
        CancellationToken cancellation
    ) =>
        RunAsync<IReadOnlyDictionary<string, string>>(
            async (control, build) =>
            {
                var request = new SolveRequest
                {
                    Ref = build,
                    Session = _session,
                    Frontend = Dockerfiles,
                    FrontendAttrs = { options.ToDictionary() },
                    Exporters = { outputs },
                    Cache = caches,
                    Entitlements = { allowed },
                };
                return (await control.SolveAsync(request, cancellationToken: cancellation)).ExporterResponse;
            },
            show,
            cancellation
        );

    /// <summary>
    /// Runs a subrequest about a Dockerfile, such as a lint, without building it. Returns the parts of the result by
    /// name, such as result.json.
    /// </summary>
    /// <param name="options">Options of the Dockerfile frontend, including the name of the subrequest.</param>
    /// <exception cref="BuildException">The engine rejected the subrequest.</exception>
    public Task<IReadOnlyDictionary<string, ByteString>> AskAsync(
        IReadOnlyDictionary<string, string> options,
        CancellationToken cancellation
    ) =>
        RunAsync<IReadOnlyDictionary<string, ByteString>>(
            async (control, build) =>
            {
                // The response to Solve cannot contain the result, so the gateway API is used as well. The build ends
                // when this client returns a result.
                var solving = control.SolveAsync(
                    new SolveRequest
                    {
                        Ref = build,
                        Session = _session,
                        Internal = true,
                    },
                    cancellationToken: cancellation
                );
                var bridge = new LLBBridge.LLBBridgeClient(_engine);
                var headers = new Metadata { { BridgeService.BuildHeader, build } };
                await bridge.PingAsync(new PingRequest(), headers, cancellationToken: cancellation);
                try
                {
                    var response = await bridge.SolveAsync(
                        new Protocol.Gateway.SolveRequest { Frontend = Dockerfiles, FrontendOpt = { options.ToDictionary() } },
                        headers,
                        cancellationToken: cancellation
                    );
                    return response.Result.Metadata;
                }
                finally
                {
                    await bridge.ReturnAsync(new ReturnRequest { Result = new Result() }, headers, cancellationToken: cancellation);
                    await solving;
                }
            },
            static _ => { },
            cancellation
        );

    public async ValueTask DisposeAsync()
    {
        _engine.Dispose();
        await _sessionConnection.DisposeAsync();
        await _services.DisposeAsync();
        await _serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static List<string> Headers(string session, string sharedKey)
    {
        ServiceDescriptor[] offered =
        [
            Health.Descriptor,
            Auth.Descriptor,
            FileSync.Descriptor,
            FileSend.Descriptor,
            Secrets.Descriptor,
            SSH.Descriptor,
            Upload.Descriptor,
            Content.Descriptor,
        ];
        return
        [
            $"{ClientSessions.IdHeader}: {session}",
            $"{ClientSessions.KeyHeader}: {sharedKey}",
            .. offered
                .SelectMany(service => service.Methods)
                .Select(method => $"{ClientSessions.MethodHeader}: /{method.Service.FullName}/{method.Name}"),
        ];
    }

    private async Task<T> RunAsync<T>(
        Func<Control.ControlClient, string, Task<T>> run,
        Action<StatusResponse> show,
        CancellationToken cancellation
    )
    {
        var build = Guid.NewGuid().ToString("N");
        var control = new Control.ControlClient(_engine);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var progress = ShowAsync(control, build, show, ended.Token);
        try
        {
            return await run(control, build);
        }
        catch (RpcException e)
        {
            cancellation.ThrowIfCancellationRequested();
            var isLost = e.Status.DebugException is HttpRequestException or IOException;
            throw new BuildException(isLost ? "the daemon closed the connection" : e.Status.Detail, Failures.SourceOf(e), e);
        }
        finally
        {
            using var late = new CancellationTokenSource(LastProgress, _time);
            await using var stop = late.Token.UnsafeRegister(static ended => ((CancellationTokenSource)ended!).Cancel(), ended);
            await progress;
        }
    }

    /// <summary>
    /// Shows the progress until the build ends. Failures are reported by the call that requested the build.
    /// </summary>
    private static async Task ShowAsync(
        Control.ControlClient control,
        string build,
        Action<StatusResponse> show,
        CancellationToken cancellation
    )
    {
        try
        {
            using var call = control.Status(new StatusRequest { Ref = build }, cancellationToken: cancellation);
            await foreach (var update in call.ResponseStream.ReadAllAsync(cancellation))
            {
                show(update);
            }
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException)
        {
            // The connection is lost or the user cancelled, which the call for the build reports too.
        }
    }

    private sealed class HealthService : Health.HealthBase
    {
        public override Task<HealthCheckResponse> Check(HealthCheckRequest request, ServerCallContext context) =>
            Task.FromResult(new HealthCheckResponse());
    }
}

/// <summary>A build that the engine reports as failed.</summary>
/// <param name="source">The failed lines of the Dockerfile, or <c>null</c> if they are unknown.</param>
public sealed class BuildException(string message, SourceDetail? source, Exception cause) : Exception(message, cause)
{
    public SourceDetail? Lines { get; } = source;
}
