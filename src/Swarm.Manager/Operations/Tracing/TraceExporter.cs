using System.Net;
using System.Net.Http.Headers;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Operations.Tracing;

/// <summary>
/// Sends the traces of services to an OTLP/HTTP receiver. Every manager follows the commits, but only the leader sends, so a
/// trace continues after a change of the leader. A slow or absent receiver costs spans and never delays the cluster.
/// </summary>
public sealed partial class TraceExporter(IObjectStore store, OtlpSettings settings, TimeProvider time, ILogger<TraceExporter> logger)
{
    /// <summary>Maximum number of spans that wait for the receiver. The oldest are dropped.</summary>
    private const int MaxQueued = 16_384;

    private const int MaxBatch = 512,
        MaxAttempts = 4;

    /// <summary>Time for which spans are collected before a request. It doubles before each further attempt.</summary>
    internal static readonly TimeSpan BatchDelay = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan ExpiryInterval = TimeSpan.FromMinutes(1);

    private readonly Channel<TraceSpan> _queue = Channel.CreateBounded<TraceSpan>(
        new BoundedChannelOptions(MaxQueued) { FullMode = BoundedChannelFullMode.DropOldest }
    );

    public ConditionBoard Conditions { get; init; } = new(time);

    /// <summary>Derives spans from commits until cancelled.</summary>
    public async Task CollectAsync(CancellationToken cancellation)
    {
        using var feed = new StoreFeed(store);
        var traces = new ServiceTraces(span =>
        {
            if (store.Leadership.IsLeader)
            {
                var start = store.View.TimeOfDay(span.Start);
                _queue.Writer.TryWrite(span with { Start = start, End = start + (span.End - span.Start) });
            }
        });
        while (true)
        {
            await feed.WaitAsync(cancellation);
            do
            {
                await ObserveAsync(feed, traces, cancellation);
                traces.Expire(store.View, store.View.Now);
            } while (!traces.IsIdle);
        }
    }

    /// <summary>Sends the spans until cancelled.</summary>
    public async Task SendAsync(CancellationToken cancellation)
    {
        // A redirect would take the headers to another host.
        using var http = new HttpClient(OutgoingHttp.NewHandler(HttpClient.DefaultProxy, followsRedirects: false))
        {
            Timeout = settings.Timeout,
        };
        var isFailing = false;
        while (await _queue.Reader.WaitToReadAsync(cancellation))
        {
            if (_queue.Reader.Count < MaxBatch)
            {
                await Task.Delay(BatchDelay, time, cancellation);
            }

            List<TraceSpan> batch = [];
            while (batch.Count < MaxBatch && _queue.Reader.TryRead(out var span))
            {
                batch.Add(span);
            }

            var message = OtlpMessage.Encode(settings.Resource, batch);
            var failure = await PostAsync(http, message, cancellation);
            for (var attempt = 1; failure is { IsTemporary: true } && attempt < MaxAttempts; attempt++)
            {
                await Task.Delay(BatchDelay * (1 << attempt), time, cancellation);
                failure = await PostAsync(http, message, cancellation);
            }

            if (failure is not null && !isFailing)
            {
                LogDropping(settings.Endpoint.Authority, failure.Reason);
            }

            isFailing = failure is not null;
            Report(failure);
        }
    }

    /// <summary>A loss is an incident, because an idle cluster or a former leader sends nothing that could clear it.</summary>
    private void Report(Failure? failure)
    {
        var receiver = settings.Endpoint.Authority;
        if (failure is null)
        {
            Conditions.Clear("traces", receiver);
            return;
        }

        var message = $"traces are lost, because {receiver} does not accept them: {failure.Reason}";
        Conditions.RaiseIncident(Condition.Warning("traces", receiver, message, "check the receiver, and the daemon's OTEL_ variables"));
    }

    /// <summary>Passes commits on for one <see cref="ExpiryInterval"/>.</summary>
    private async Task ObserveAsync(StoreFeed feed, ServiceTraces traces, CancellationToken cancellation)
    {
        using var interval = new CancellationTokenSource(ExpiryInterval, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(interval.Token, cancellation);
        try
        {
            await feed.FollowAsync(traces.Observe, traces.Resume, either.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // The interval is over.
        }
    }

    private async Task<Failure?> PostAsync(HttpClient http, byte[] message, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, settings.Endpoint) { Content = new ByteArrayContent(message) };
        request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/x-protobuf");
        foreach (var (name, value) in settings.Headers)
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        try
        {
            using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);

            // OTLP allows another attempt only after these.
            var isTemporary =
                response.StatusCode
                is HttpStatusCode.TooManyRequests
                    or HttpStatusCode.BadGateway
                    or HttpStatusCode.ServiceUnavailable
                    or HttpStatusCode.GatewayTimeout;
            return response.IsSuccessStatusCode ? null : new Failure($"status {(int)response.StatusCode}", isTemporary);
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return new Failure(e.Message, IsTemporary: true);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "Dropping traces until {Receiver} accepts them: {Reason}")]
    private partial void LogDropping(string receiver, string reason);

    private sealed record Failure(string Reason, bool IsTemporary);
}
