using System.IO.Pipelines;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Swarm.Rpc.Hosting;

/// <summary>
/// Lets a request that its caller has broken off count as cancelled. Kestrel fails the body's reader at once, but cancels the request's
/// token on another thread. gRPC logs a failure that overtakes that token as an error of the server, with a stack trace.
/// </summary>
internal sealed class BrokenRequests(PipeReader body) : PipeReader, IRequestBodyPipeFeature
{
    public PipeReader Reader => this;

    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            return await body.ReadAsync(cancellationToken);
        }
        catch (IOException e) when (e is not BadHttpRequestException)
        {
            throw Cancelled(e);
        }
    }

    public override bool TryRead(out ReadResult result) => body.TryRead(out result);

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        try
        {
            body.AdvanceTo(consumed, examined);
        }
        catch (IOException e) when (e is not BadHttpRequestException)
        {
            throw Cancelled(e);
        }
    }

    public override void CancelPendingRead() => body.CancelPendingRead();

    public override void Complete(Exception? exception = null) => body.Complete(exception);

    internal static Task Cancel(HttpContext context, RequestDelegate next)
    {
        context.Features.Set<IRequestBodyPipeFeature>(new BrokenRequests(context.Request.BodyReader));
        return next(context);
    }

    private static RpcException Cancelled(IOException reset) => new(new Status(StatusCode.Cancelled, reset.Message, reset));
}
