using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Swarm.Linux;
using Swarm.Model;

namespace Swarm.Manager.Operations.Alerts;

/// <param name="Reason">Continues a sentence about the receiver. It quotes neither the URL nor the response, which may have it.</param>
internal sealed record Refusal(string Reason, TimeSpan RetryAfter = default)
{
    /// <summary>Whether the receiver forbids further attempts.</summary>
    internal bool IsFinal { get; init; }
}

/// <summary>Makes one request to a receiver.</summary>
public sealed class AlertSender(Func<HttpMessageHandler> newHandler, TimeProvider time)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public static AlertSender Through(IWebProxy? proxy, TimeProvider time) =>
        new(() => OutgoingHttp.NewHandler(proxy, followsRedirects: false), time);

    /// <summary>Returns <c>null</c> if the receiver has accepted the message.</summary>
    internal async Task<Refusal?> SendAsync(AlertMessage message, CancellationToken cancellation)
    {
        using var request = message.ToRequest();
        request.Headers.UserAgent.ParseAdd("swarm");
        if (new Uri(message.Receiver.Url).UserInfo is [_, ..] login)
        {
            var pair = Uri.UnescapeDataString(login.Contains(':') ? login : login + ':');
            request.Headers.Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(pair)));
        }

        using var http = new HttpMessageInvoker(newHandler());
        using var timeout = new CancellationTokenSource(Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            using var response = await http.SendAsync(request, either.Token);
            return RefusalOf(response, message.Receiver.Kind);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return new Refusal($"does not respond within {Timeout.TotalSeconds} s");
        }
        catch (HttpRequestException e)
        {
            return new Refusal(ReasonOf(e.HttpRequestError));
        }
    }

    private static string ReasonOf(HttpRequestError error) =>
        error switch
        {
            HttpRequestError.NameResolutionError => "has a host name that cannot be resolved",
            HttpRequestError.ConnectionError => "accepts no connection",
            HttpRequestError.SecureConnectionError => "fails the TLS handshake, or has a certificate that is not trusted",
            HttpRequestError.ProxyTunnelError => "cannot be reached through the HTTP proxy",
            _ => "sends no valid HTTP response",
        };

    private Refusal? RefusalOf(HttpResponseMessage response, ReceiverKind kind)
    {
        var wait = response.Headers.RetryAfter;
        return (int)response.StatusCode switch
        {
            >= 200 and < 300 => null,
            >= 300 and < 400 => new Refusal("responds with a redirect, which is not followed"),

            // Discord blocks the addresses of clients that keep using a deleted webhook.
            404 when kind == ReceiverKind.Discord => new Refusal("responds with status 404, so its webhook was deleted") { IsFinal = true },
            var status => new Refusal($"responds with status {status}", wait?.Delta ?? (wait?.Date - time.GetUtcNow()) ?? TimeSpan.Zero),
        };
    }
}
