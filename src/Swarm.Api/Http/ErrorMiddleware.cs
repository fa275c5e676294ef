using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Swarm.Images;
using Swarm.Linux;
using Swarm.Manager.Control.Requests;
using Swarm.Store;

namespace Swarm.Api.Http;

/// <summary>
/// Converts exceptions of the endpoints to Docker's error response, {"message": ...}, with the matching status.
/// </summary>
internal sealed partial class ErrorMiddleware(ILogger<ErrorMiddleware> logger)
{
    internal async Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        try
        {
            await next(context);
        }
        catch (Exception e) when (context.Features.Get<HijackConnection>() is { IsTaken: true })
        {
            // A hijacked connection has no HTTP response. It belongs to the session and ends with it.
            if (e is IOException or OperationCanceledException)
            {
                ClientLeft(e, context.Request.Method, context.Request.Path);
            }
            else
            {
                BrokenOff(e, context.Request.Method, context.Request.Path);
            }
        }
        catch (Exception e) when (context.RequestAborted.IsCancellationRequested)
        {
            ClientLeft(e, context.Request.Method, context.Request.Path);
        }
        catch (Exception e)
        {
            var status = StatusOf(e);
            if (e is EngineException or ControlException || LinuxError.IsNoSpace(e))
            {
                Rejected(context.Request.Method, context.Request.Path, status, MessageOf(e));
            }
            else if (status == StatusCodes.Status500InternalServerError)
            {
                Failed(e, context.Request.Method, context.Request.Path);
            }

            if (context.Response.HasStarted)
            {
                // The status has already been sent. Only a broken connection tells the client that the stream is incomplete.
                BrokenOff(e, context.Request.Method, context.Request.Path);
                context.Abort();
                return;
            }

            await context.SendErrorAsync(status, MessageOf(e));
        }
    }

    private static int StatusOf(Exception e) =>
        e switch
        {
            EngineException engine => engine.Status,
            ControlException control => control.Status,
            NoLeaderException => StatusCodes.Status503ServiceUnavailable,
            BadHttpRequestException bad => bad.StatusCode,

            // Kestrel throws this for a chunk with an invalid size.
            IOException { InnerException: OverflowException } => StatusCodes.Status400BadRequest,
            _ => StatusCodes.Status500InternalServerError,
        };

    private static string MessageOf(Exception e) =>
        e switch
        {
            NoLeaderException => $"rpc error: code = Unknown desc = {e.Message}",
            _ => DiskFull.Text(e),
        };
}
