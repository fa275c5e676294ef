using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Logging;
using Swarm.Api.Http;
using Swarm.Builder;
using Swarm.BuildKit.Builds;
using Swarm.BuildKit.Connections;
using Swarm.BuildKit.History;
using Swarm.BuildKit.Protocol;
using Swarm.BuildKit.Protocol.Gateway;
using Swarm.BuildKit.Sessions;
using Swarm.Images;
using Swarm.Images.Images;

namespace Swarm.BuildKit.Services;

/// <summary>
/// The BuildKit API, used by <c>docker build</c> with the buildx plugin: gRPC on hijacked HTTP connections. On /grpc, the
/// client calls the daemon; on /session, the daemon calls the client. Older clients use POST /build with version=2.
/// </summary>
public sealed class BuildKitApi : IAsyncDisposable
{
    private readonly ClientSessions _sessions;
    private readonly BuildJobs _jobs;
    private readonly DockerfileBuild _dockerfiles;
    private readonly BuildOutputs _outputs;
    private readonly PostedBuilds _posted;
    private readonly ImageStore _images;
    private readonly string _historyFolder;
    private readonly Func<string> _hostGateway;
    private readonly TimeProvider _time;
    private readonly ILoggerFactory _loggers;
    private readonly Lock _gate = new();
    private Task<GrpcServer>? _server;

    /// <param name="hostGateway">Returns the address that replaces host-gateway in extra hosts, or an empty string if it is
    /// unknown.</param>
    public BuildKitApi(ImageBuilder builder, ImageStore images, Func<string> hostGateway, TimeProvider time, ILoggerFactory loggers)
    {
        (_images, _hostGateway, _time, _loggers) = (images, hostGateway, time, loggers);
        _sessions = new ClientSessions(time);
        _jobs = new BuildJobs(time);
        _dockerfiles = new DockerfileBuild(builder, images, _sessions, time);
        _historyFolder = builder.HistoryFolder;
        _outputs = new BuildOutputs(builder, images, _sessions);
        _posted = new PostedBuilds(_dockerfiles, _outputs, time);
    }

    public void Map(IEndpointRouteBuilder routes, BuildCache cache)
    {
        routes.MapPost("/grpc", context => ServeGrpcAsync(context, cache));
        routes.MapPost("/session", HoldSessionAsync);
        routes.MapPost("/build/cancel", context =>
        {
            _posted.Cancel(context.QueryString("id"));
            return Task.CompletedTask;
        });
    }

    /// <summary>Handles POST /build with version=2.</summary>
    public Task BuildAsync(HttpContext context, BuildOptions options) => _posted.BuildAsync(context, options);

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
        {
            await (await _server).DisposeAsync();
        }
    }

    private async Task ServeGrpcAsync(HttpContext context, BuildCache cache)
    {
        CheckUpgrade(context);
        var server = await ServerAsync(cache);
        await context.HijackAsync(Hijack.RawStream, server.ServeAsync);
    }

    private Task HoldSessionAsync(HttpContext context)
    {
        CheckUpgrade(context);
        var headers = context
            .Request.Headers.SelectMany(header => header.Value.Select(value => KeyValuePair.Create(header.Key, value ?? "")))
            .ToList();
        return context.HijackAsync(Hijack.RawStream, (stream, closed) => _sessions.HoldAsync(headers, stream, closed));
    }

    /// <summary>Starts the gRPC server with the first client, because most daemons never need it.</summary>
    private Task<GrpcServer> ServerAsync(BuildCache cache)
    {
        lock (_gate)
        {
            return _server ??= GrpcServer.StartAsync(
                routes =>
                {
                    var history = new BuildHistory(_historyFolder, _loggers.CreateLogger<BuildHistory>());
                    routes.MapGrpcService(Content.BindService(new AttachmentService(history)));
                    routes.MapGrpcService(LLBBridge.BindService(new BridgeService(_jobs, _dockerfiles, _images)));
                    routes.MapGrpcService(
                        Control.BindService(
                            new ControlService(
                                _jobs,
                                _dockerfiles,
                                _sessions,
                                _outputs,
                                new CacheRecords(cache, _time),
                                history,
                                _time,
                                _hostGateway()
                            )
                        )
                    );
                },
                _loggers
            );
        }
    }

    private static void CheckUpgrade(HttpContext context)
    {
        if (context.Request.Headers.Upgrade.ToString() is not "h2c" and var protocol)
        {
            throw EngineException.BadRequest(protocol.Length == 0 ? "no upgrade proto in request" : $"protocol {protocol} not supported");
        }
    }
}
