using Microsoft.AspNetCore.Http;
using Swarm.Proxy.Visitors;
using Swarm.Rpc;
using Swarm.Rpc.Images;
using Swarm.Security.Strangers;

namespace Swarm.Proxy.Forwarding;

/// <summary>Passes the webhooks of automatic updates to a manager (docs/reference/automatic-updates.md). Thread-safe.</summary>
internal sealed class HookHandler(IUpdateHooks managers) : IDisposable
{
    /// <summary>The name of the service follows.</summary>
    private const string Path = "/.well-known/swarm/update/";

    private const string Bearer = "Bearer ";

    /// <summary>Anybody can call, so only a few calls at a time may reach the managers.</summary>
    private readonly Turns _turns = new(perClient: 4, total: 16);

    /// <summary>A request with this path may carry a token, so it never goes to a task. A redirect to HTTPS is left to the site.</summary>
    internal static bool IsHook(HttpRequest request, RouteTable routes) =>
        request.Path.Value is { } path
        && path.StartsWith(Path, StringComparison.Ordinal)
        && (request.IsHttps || routes.Find(HostNames.Of(request), path) is { Address.IsPlain: true });

    internal async Task RespondAsync(HttpContext context)
    {
        var answer = await AnswerAsync(context);
        (context.Response.StatusCode, context.Response.ContentType) = (answer.Status, "text/plain; charset=utf-8");
        await context.Response.WriteAsync(answer.Text + "\n", context.RequestAborted);
    }

    public void Dispose() => _turns.Dispose();

    private async Task<UpdateHookResponse> AnswerAsync(HttpContext context)
    {
        var (request, address) = (context.Request, context.Connection.RemoteIpAddress);
        if (request is not { IsHttps: true, Method: "POST" })
        {
            context.Response.Headers.Allow = "POST";
            return new() { Status = StatusCodes.Status405MethodNotAllowed, Text = "call a webhook with POST, over HTTPS" };
        }

        var header = request.Headers.Authorization.ToString();
        var call = new UpdateHookRequest
        {
            Service = request.Path.Value![Path.Length..],
            Token = header.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase) ? header[Bearer.Length..] : $"{request.Query["token"]}",
            Address = ClientAddress.Text(address),
        };
        try
        {
            return await _turns.RunAsync(address, () => managers.CallHookAsync(call, context.RequestAborted), context.RequestAborted);
        }
        catch (RpcFault)
        {
            // The message of the fault names the managers' addresses.
            return new() { Status = StatusCodes.Status503ServiceUnavailable, Text = "no manager responds" };
        }
    }
}
