using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Swarm.Api.Http;
using Swarm.Images;

namespace Swarm.Api.Authorization;

/// <summary>
/// Asks every plugin, in order, before a request is handled and again before its response is sent. One refusal rejects the
/// request, and so does a plugin that does not respond. Streams and responses larger than
/// <see cref="BufferedResponse.Limit"/> are already on their way when the plugins see them.
/// </summary>
internal sealed class AuthorizationGate(IReadOnlyList<AuthorizationPlugin> plugins)
{
    private static readonly string[] SecretHeaders = ["X-Registry-Auth", "X-Registry-Config", "Authorization"];

    internal async Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        var authRequest = await ReadRequestAsync(context);
        foreach (var plugin in plugins)
        {
            await AuthorizeAsync(plugin, isResponse: false, authRequest, context.RequestAborted);
        }

        var original = context.Features.GetRequiredFeature<IHttpResponseBodyFeature>();
        await using var buffered = new BufferedResponse(context.Response, original.Stream);
        context.Features.Set<IHttpResponseBodyFeature>(new StreamResponseBodyFeature(buffered, original));
        try
        {
            await next(context);
        }
        finally
        {
            context.Features.Set(original);
        }

        if (context.Features.Get<Http.HijackConnection>() is { IsTaken: true })
        {
            return;
        }

        authRequest = authRequest with
        {
            ResponseStatusCode = context.Response.StatusCode,
            ResponseHeaders = context.Response.Headers.ToDictionary(header => header.Key, header => header.Value.ToString()),
            ResponseBody = buffered.Held.Length > 0 ? buffered.Held.ToArray() : null,
        };
        foreach (var plugin in plugins)
        {
            try
            {
                await AuthorizeAsync(plugin, isResponse: true, authRequest, context.RequestAborted);
            }
            catch when (!context.Response.HasStarted)
            {
                context.Response.Clear();
                throw;
            }
        }

        await buffered.ReleaseAsync(context.RequestAborted);
    }

    private static async Task AuthorizeAsync(
        AuthorizationPlugin plugin,
        bool isResponse,
        AuthorizationRequest authRequest,
        CancellationToken cancellation
    )
    {
        AuthorizationVerdict verdict;
        try
        {
            verdict = await plugin.AuthorizeAsync(isResponse, authRequest, cancellation);
        }
        catch (IOException e)
        {
            throw new EngineException(StatusCodes.Status500InternalServerError, e.Message, e);
        }

        if (verdict.Err is { Length: > 0 } error)
        {
            throw new EngineException(StatusCodes.Status500InternalServerError, $"plugin {plugin.Name} failed with error: {error}");
        }

        if (!verdict.Allow)
        {
            throw new EngineException(StatusCodes.Status403Forbidden, $"authorization denied by plugin {plugin.Name}: {verdict.Msg}");
        }
    }

    private static async Task<AuthorizationRequest> ReadRequestAsync(HttpContext context)
    {
        var request = context.Request;
        byte[]? body = null;

        // A plugin must see every body that a handler can read as JSON, whatever its size and its framing are.
        if (JsonBody.HasBody(request) && JsonBody.IsJson(request))
        {
            body = (await JsonBody.ReadAllAsync(context)).ToArray();
            request.Body = new MemoryStream(body);
        }

        var client = context.Connection.ClientCertificate;
        return new AuthorizationRequest
        {
            User = client?.GetNameInfo(System.Security.Cryptography.X509Certificates.X509NameType.SimpleName, forIssuer: false) ?? "",
            UserAuthNMethod = client is null ? "" : "TLS",
            RequestMethod = request.Method,
            RequestUri = request.Path + request.QueryString.Value,
            RequestHeaders = request
                .Headers.Where(header => !SecretHeaders.Contains(header.Key, StringComparer.OrdinalIgnoreCase))
                .ToDictionary(header => header.Key, header => header.Value.ToString()),
            RequestBody = body,
        };
    }
}
