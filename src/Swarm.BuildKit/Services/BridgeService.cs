using Google.Protobuf;
using Grpc.Core;
using Swarm.Builder;
using Swarm.BuildKit.Builds;
using Swarm.BuildKit.Connections;
using Swarm.BuildKit.Exports;
using Swarm.BuildKit.Protocol.Gateway;
using Swarm.BuildKit.Sessions;
using Swarm.Images;
using Swarm.Images.Images;

namespace Swarm.BuildKit.Services;

/// <summary>BuildKit's gateway API. The client's gateway function uses it to run builds and to return the result.</summary>
internal sealed class BridgeService(BuildJobs jobs, DockerfileBuild dockerfiles, ImageStore images) : LLBBridge.LLBBridgeBase
{
    /// <summary>Header that contains the build id of a call.</summary>
    public const string BuildHeader = "buildkit-controlapi-buildid";

    private static readonly string[] Capabilities =
    [
        "solve.base",
        "return",
        "returnmap",
        "proto.refarray",
        "reference.output",
        "frontend.inputs",
        "gateway.evaluate",
        "frontend.caps",
        "readfile",
        "statfile",
    ];

    public override async Task<PongResponse> Ping(PingRequest request, ServerCallContext context)
    {
        var (name, job) = JobOf(context);
        try
        {
            await job.Request.WaitAsync(context.CancellationToken);
        }
        catch (OperationCanceledException)
        {
            jobs.Forget(name);
            throw;
        }

        var response = new PongResponse { Workers = { ControlService.Worker("") } };
        response.FrontendCaps.AddRange(Capabilities.Select(id => new Capability { Id = id, Enabled = true }));
        response.LlbCaps.AddRange(SourceDefinition.Capabilities.Select(id => new Capability { Id = id, Enabled = true }));
        return response;
    }

    public override Task<SolveResponse> Solve(SolveRequest request, ServerCallContext context) =>
        Failures.RunAsync(async () =>
        {
            var job = JobOf(context).Job;
            if (new FrontendOptions(request.FrontendOpt).Request.Length > 0)
            {
                var response = new Result();
                foreach (var (name, value) in await dockerfiles.RunSubrequestAsync(job, request.FrontendOpt, context.CancellationToken))
                {
                    response.Metadata[name] = UnsafeByteOperations.UnsafeWrap(value);
                }

                return new SolveResponse { Result = response };
            }

            if (request.Frontend.Length > 0)
            {
                // Invalid exports are refused before the build, not after it.
                ExportRequest.Read(await job.Request.WaitAsync(context.CancellationToken));
                ProvenanceRequest.Read(request.FrontendOpt);
                var outcome = await dockerfiles.RunAsync(
                    job,
                    request.Frontend,
                    request.FrontendOpt,
                    request.FrontendInputs,
                    context.CancellationToken
                );
                return new SolveResponse { Result = GatewayResults.Of(outcome, images) };
            }

            var source = SourceDefinition.Read(
                request.Definition ?? throw EngineException.BadRequest("the request has neither a frontend nor a definition")
            );
            if (source.Image is not { } image)
            {
                var name = job.Keep(await dockerfiles.OpenAsync(job, source, context.CancellationToken));
                return new SolveResponse
                {
                    Result = new Result
                    {
                        Ref = new Ref { Id = name, Def = request.Definition },
                    },
                };
            }

            return new SolveResponse
            {
                Result =
                    image.Length > 0 ? GatewayResults.Of(BuildOutcome.Of(image), images) : new Result { Ref = GatewayResults.RefOf(image) },
            };
        });

    public override Task<ReadFileResponse> ReadFile(ReadFileRequest request, ServerCallContext context) =>
        ReadAsync(request.Ref, context, async files =>
        {
            await using var file = files.Open(request.Path);
            file.Position = request.Range?.Offset ?? 0;
            var length = Math.Clamp(file.Length - file.Position, 0, request.Range is { Length: > 0 } range ? range.Length : long.MaxValue);
            if (length > MessageLimits.MaxSize)
            {
                throw EngineException.BadRequest($"{request.Path} is too large to be read in one call: {length} bytes");
            }

            var content = new byte[length];
            await file.ReadAtLeastAsync(content, content.Length, throwOnEndOfStream: false, context.CancellationToken);
            return new ReadFileResponse { Data = UnsafeByteOperations.UnsafeWrap(content) };
        });

    public override Task<StatFileResponse> StatFile(StatFileRequest request, ServerCallContext context) =>
        ReadAsync(request.Ref, context, files =>
            Task.FromResult(
                new StatFileResponse
                {
                    Stat = FolderSender.StatOf(
                        files.Find(request.Path) ?? throw EngineException.NotFound($"stat {request.Path}: no such file or directory")
                    ),
                }
            )
        );

    /// <summary>Does nothing, because Solve returns complete results.</summary>
    public override Task<EvaluateResponse> Evaluate(EvaluateRequest request, ServerCallContext context) =>
        Task.FromResult(new EvaluateResponse());

    public override Task<ReturnResponse> Return(ReturnRequest request, ServerCallContext context)
    {
        JobOf(context).Job.Return(request);
        return Task.FromResult(new ReturnResponse());
    }

    /// <param name="name">An image, or a reference from <see cref="BuildJob.Keep(BuildFiles)"/>.</param>
    private Task<T> ReadAsync<T>(string name, ServerCallContext context, Func<BuildFiles, Task<T>> read) =>
        Failures.RunAsync(async () =>
        {
            var job = JobOf(context).Job;
            if (job.Find(name) is { } kept)
            {
                return await read(kept);
            }

            using var files = await dockerfiles.OpenAsync(job, new NamedContext(Image: name), context.CancellationToken);
            return await read(files);
        });

    private (string Name, BuildJob Job) JobOf(ServerCallContext context) =>
        context.RequestHeaders.GetValue(BuildHeader) is { Length: > 0 } name
            ? (name, jobs.Get(name))
            : throw new RpcException(new Grpc.Core.Status(StatusCode.InvalidArgument, $"missing header {BuildHeader}"));
}
