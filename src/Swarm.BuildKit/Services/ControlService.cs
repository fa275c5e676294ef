using System.Globalization;
using Grpc.Core;
using Swarm.BuildKit.Builds;
using Swarm.BuildKit.Connections;
using Swarm.BuildKit.Exports;
using Swarm.BuildKit.History;
using Swarm.BuildKit.Protocol;
using Swarm.BuildKit.Sessions;
using Swarm.Images;
using Swarm.Images.Images;

namespace Swarm.BuildKit.Services;

/// <summary>
/// BuildKit's control API for <c>docker build</c> with buildx: accepts builds, streams their progress and exports their results.
/// </summary>
internal sealed class ControlService(
    BuildJobs jobs,
    DockerfileBuild dockerfiles,
    ClientSessions sessions,
    BuildOutputs outputs,
    CacheRecords cache,
    BuildHistory history,
    TimeProvider time,
    string hostGateway
) : Control.ControlBase
{
    private const string Package = "github.com/moby/buildkit",
        Version = "v0.20.0";

    private const int MaxRefLength = 256;

    public override async Task<SolveResponse> Solve(SolveRequest request, ServerCallContext context)
    {
        if (request.Ref.Length > MaxRefLength)
        {
            throw new RpcException(new Status(StatusCode.InvalidArgument, $"the id of the build is longer than {MaxRefLength} characters"));
        }

        var job = jobs.Get(request.Ref);
        if (!job.TryBegin(request))
        {
            throw new RpcException(new Status(StatusCode.AlreadyExists, $"job {request.Ref} already exists"));
        }

        var (record, details) = (HistoryRecords.Started(request, job.Progress.Now), new BuildDetails());
        if (!request.Internal)
        {
            history.Start(record, job.Progress.Log);
        }

        try
        {
            return await Failures.RunAsync(async () =>
            {
                var outcome = await BuildAsync(job, request, context.CancellationToken);
                var response = await outputs.WriteAsync(job, request, outcome, context.CancellationToken);
                if (outcome is not null)
                {
                    HistoryRecords.AddResult(record, details, outcome, response);
                }

                return response;
            });
        }
        catch (Exception e)
        {
            record.Error = HistoryRecords.ErrorOf(context.CancellationToken.IsCancellationRequested ? new OperationCanceledException() : e);
            throw;
        }
        finally
        {
            var log = job.Progress.Log;
            jobs.End(request.Ref);
            if (!request.Internal)
            {
                (record.CompletedAt, details.Log) = (job.Progress.Now, log.ToMessage());
                log.Count(record);
                history.Complete(record, details);
            }
        }
    }

    /// <summary>Streams the progress to the client of a build. Anybody else gets it from the history.</summary>
    public override Task Status(StatusRequest request, IServerStreamWriter<StatusResponse> responseStream, ServerCallContext context) =>
        Failures.RunAsync(async () =>
        {
            try
            {
                var replay = jobs.Find(request.Ref) is { Progress.HadListener: false }
                    ? null
                    : history.ReplayAsync(request.Ref, responseStream.WriteAsync, context.CancellationToken);
                await (replay ?? jobs.Get(request.Ref).Progress.ListenAsync(responseStream.WriteAsync, context.CancellationToken));
                return true;
            }
            finally
            {
                jobs.Forget(request.Ref);
            }
        });

    public override Task Session(
        IAsyncStreamReader<BytesMessage> requestStream,
        IServerStreamWriter<BytesMessage> responseStream,
        ServerCallContext context
    ) =>
        Failures.RunAsync(async () =>
        {
            var headers = context
                .RequestHeaders.Where(header => !header.IsBinary)
                .Select(header => KeyValuePair.Create(header.Key, header.Value));
            await sessions.HoldAsync(headers, new MessageConnection(requestStream, responseStream), context.CancellationToken);
            return true;
        });

    public override Task<ListWorkersResponse> ListWorkers(ListWorkersRequest request, ServerCallContext context) =>
        Task.FromResult(new ListWorkersResponse { Records = { Worker(hostGateway) } });

    public override Task<InfoResponse> Info(InfoRequest request, ServerCallContext context) =>
        Task.FromResult(new InfoResponse { BuildkitVersion = OwnVersion() });

    /// <summary>Lists the build history. buildx applies its filters itself, so it gets all records if it has any.</summary>
    public override async Task ListenBuildHistory(
        BuildHistoryRequest request,
        IServerStreamWriter<BuildHistoryEvent> responseStream,
        ServerCallContext context
    )
    {
        if (!request.EarlyExit)
        {
            throw new RpcException(new Status(StatusCode.Unimplemented, "following the build history is not supported: list it again"));
        }

        // Clients compute the duration of running builds from this time.
        var now = time.GetUtcNow().UtcDateTime.ToString("O", CultureInfo.InvariantCulture);
        await context.WriteResponseHeadersAsync(new Metadata { { "buildkit-current-timestamp", now } });
        var records = history
            .List()
            .Where(record => (request.Ref.Length == 0 || record.Ref == request.Ref) && (!request.ActiveOnly || record.CompletedAt is null))
            .Take(request is { Limit: > 0, Filter.Count: 0 } ? request.Limit : int.MaxValue);
        foreach (var record in records)
        {
            var kind = record.CompletedAt is null ? BuildHistoryEvent.Types.Kind.Started : BuildHistoryEvent.Types.Kind.Complete;
            await responseStream.WriteAsync(new BuildHistoryEvent { Kind = kind, Record = record }, context.CancellationToken);
        }
    }

    /// <summary>Deletes a record. A request to finalize one needs no action, because a record is final when its build ends.</summary>
    public override Task<UpdateBuildHistoryResponse> UpdateBuildHistory(UpdateBuildHistoryRequest request, ServerCallContext context) =>
        Failures.RunAsync(() =>
        {
            if (request.Delete)
            {
                history.Delete(request.Ref);
            }
            else if (request.Pinned)
            {
                throw new RpcException(new Status(StatusCode.Unimplemented, "pinning a build record is not supported"));
            }

            return Task.FromResult(new UpdateBuildHistoryResponse());
        });

    public override async Task<DiskUsageResponse> DiskUsage(DiskUsageRequest request, ServerCallContext context) =>
        new() { Records = { await Task.Run(cache.List) } };

    public override async Task Prune(PruneRequest request, IServerStreamWriter<UsageRecord> responseStream, ServerCallContext context)
    {
        foreach (var record in await Task.Run(() => cache.Prune(request)))
        {
            await responseStream.WriteAsync(record);
        }
    }

    /// <param name="hostGateway">The address that replaces host-gateway in extra hosts, or empty if it is unknown.</param>
    public static WorkerRecord Worker(string hostGateway)
    {
        var own = ImagePlatform.Own;
        var worker = new WorkerRecord
        {
            Id = "swarm",
            BuildkitVersion = OwnVersion(),
            Platforms =
            {
                new Platform { Os = own.Os, Architecture = own.Architecture },
            },
            Labels =
            {
                ["org.mobyproject.buildkit.worker.executor"] = "oci",

                // Without this label, buildx refuses several platforms, attestations, cache exports and the outputs oci and docker.
                // With it, buildx leaves pushes to the daemon and asks for provenance by default.
                ["org.mobyproject.buildkit.worker.snapshotter"] = "overlayfs",
            },
        };
        if (hostGateway.Length > 0)
        {
            worker.Labels["org.mobyproject.buildkit.worker.moby.host-gateway-ip"] = hostGateway;
        }

        return worker;
    }

    /// <summary>
    /// Returns the BuildKit version whose protocol is implemented. Clients only use the features of this version.
    /// </summary>
    private static BuildkitVersion OwnVersion() => new() { Package = Package, Version = Version };

    /// <summary>Returns what is to be exported, or <c>null</c> if the request has no result.</summary>
    private async Task<BuildOutcome?> BuildAsync(BuildJob job, SolveRequest request, CancellationToken cancellation)
    {
        if (request is { Frontend.Length: 0, Definition: null })
        {
            return GatewayResults.Read(await job.Returned.WaitAsync(cancellation), job);
        }

        // Invalid exports are refused before the build, not after it.
        ExportRequest.Read(request);
        ProvenanceRequest.Read(request.FrontendAttrs);
        return request.Frontend.Length > 0
            ? await dockerfiles.RunAsync(job, request.Frontend, request.FrontendAttrs, request.FrontendInputs, cancellation)
            : SourceDefinition.Read(request.Definition!).Image switch
            {
                null => throw EngineException.NotImplemented(
                    "exporting a source directly is not supported: build a Dockerfile that copies it"
                ),
                "" => null,
                var image => BuildOutcome.Of(image),
            };
    }
}
