using System.Collections.Concurrent;
using System.Text.Json;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Swarm.Api.Http;
using Swarm.Builder;
using Swarm.BuildKit.Builds;
using Swarm.BuildKit.Exports;
using Swarm.BuildKit.Protocol;
using Swarm.BuildKit.Sessions;
using Swarm.Images;

namespace Swarm.BuildKit.Services;

/// <summary>
/// Builds requested by POST /build with version=2, the protocol of clients without buildx. The context is in the body of
/// the request, in the body of a second request, or in the client's session.
/// </summary>
internal sealed class PostedBuilds(DockerfileBuild dockerfiles, BuildOutputs outputs, TimeProvider time)
{
    private const string UploadRequest = "upload-request";

    private readonly ConcurrentDictionary<string, PostedBuild> _builds = new();

    /// <param name="options">The options from the query.</param>
    public async Task BuildAsync(HttpContext context, BuildOptions options)
    {
        var parts = context.QueryString("buildid").Split(':', 2);
        var id = parts[^1].Length > 0 ? parts[^1] : Guid.NewGuid().ToString("N");
        var build = _builds.GetOrAdd(id, static _ => new PostedBuild());
        try
        {
            if (parts is [UploadRequest, _])
            {
                await build.ProvideBodyAsync(context.Request.Body, context.RequestAborted);
                return;
            }

            using var cancelled = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, build.Cancelled);
            var body = context.QueryString("remote") switch
            {
                "" => context.Request.Body,
                UploadRequest => await build.BodyAsync(time, cancelled.Token),
                _ => null,
            };
            await RunAsync(context, options, body, cancelled.Token);
        }
        finally
        {
            _builds.TryRemove(id, out _);
            build.End();
        }
    }

    public void Cancel(string id)
    {
        if (_builds.TryGetValue(id, out var build))
        {
            build.Cancel();
        }
    }

    private async Task RunAsync(HttpContext context, BuildOptions options, Stream? body, CancellationToken cancellation)
    {
        var job = new BuildJob(Guid.NewGuid().ToString("N"), time);
        var request = new SolveRequest { Session = context.QueryString("session"), Exporters = { Outputs(context, options.Tags) } };
        job.TryBegin(request);
        var isQuiet = context.QueryBool("q");
        var lines = await JsonLines.StartAsync(context);
        var progress = isQuiet
            ? Task.CompletedTask
            : job.Progress.ListenAsync(
                update => lines.WriteAsync(new TraceLine("moby.buildkit.trace", update.ToByteArray()), BuildKitJson.Default.TraceLine),
                cancellation
            );
        var last = new PostedLine();
        try
        {
            ExportRequest.Read(request);
            var outcome = await dockerfiles.RunAsync(
                job,
                new FrontendOptions(new Dictionary<string, string> { ["filename"] = options.Dockerfile }),
                (client, steps) =>
                    options with
                    {
                        Tags = [],
                        ForceRemove = true,
                        Session = steps,
                        RegistryAuth = request.Session.Length > 0 ? client.RegistryAuthAsync : options.RegistryAuth,
                    },
                new Dictionary<string, Definition>(),
                body is null ? null : archive => body.CopyToAsync(archive, cancellation),
                cancellation
            );
            await outputs.WriteAsync(job, request, outcome, cancellation);
            var image = outcome.Images[0].Id;
            last = isQuiet
                ? new PostedLine { Stream = image + "\n" }
                : new PostedLine { Id = "moby.image.id", Aux = new PostedImage(image) };
        }
        catch (Exception e)
            when (e is EngineException or StepFailure or IOException or InvalidDataException
                || (e is OperationCanceledException && !context.RequestAborted.IsCancellationRequested)
            )
        {
            var message = SessionBuild.Explain(e);
            last = new PostedLine { Error = message, ErrorDetail = new PostedError(message) };
        }
        finally
        {
            job.End();
            await progress.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await lines.WriteAsync(last, BuildKitJson.Default.PostedLine);
    }

    private static IEnumerable<Exporter> Outputs(HttpContext context, IReadOnlyList<string> tags)
    {
        List<PostedOutput>? requested = null;
        try
        {
            requested = context.QueryString("outputs") is { Length: > 0 } text
                ? JsonSerializer.Deserialize(text, BuildKitJson.Default.ListPostedOutput)
                : null;
        }
        catch (JsonException e)
        {
            throw new EngineException(StatusCodes.Status400BadRequest, $"invalid outputs: {e.Message}", e);
        }

        return requested is { Count: > 0 }
            ? requested.Select(output => new Exporter { Type = output.Type, Attrs = { output.Attrs ?? [] } })
            : [new Exporter { Type = "moby", Attrs = { ["name"] = string.Join(',', tags) } }];
    }

    /// <summary>The state that the requests of one build share.</summary>
    private sealed class PostedBuild
    {
        private readonly TaskCompletionSource<Stream> _body = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly CancellationTokenSource _cancelled = new();

        public CancellationToken Cancelled => _cancelled.Token;

        public void Cancel() => _cancelled.Cancel();

        public void End() => _ended.TrySetResult();

        /// <summary>Provides a request body to the build. Returns when the build has ended.</summary>
        public Task ProvideBodyAsync(Stream body, CancellationToken cancellation)
        {
            _body.TrySetResult(body);
            return _ended.Task.WaitAsync(cancellation);
        }

        public async Task<Stream> BodyAsync(TimeProvider time, CancellationToken cancellation)
        {
            await Rendezvous.WaitAsync(_body.Task, "the build context was not sent", time, cancellation);
            return await _body.Task;
        }
    }
}
