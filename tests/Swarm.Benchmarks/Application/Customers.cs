using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Swarm.Linux;

namespace Swarm.Benchmarks.Application;

/// <param name="Failure">Is <c>null</c> if the order was acknowledged.</param>
internal sealed record Order(long Number, DateTimeOffset SentAt, DateTimeOffset EndedAt, string? Failure);

/// <summary>
/// Places orders from outside the cluster at a steady rate, whether or not earlier ones have been answered. Beside each, it asks for the
/// front page, which needs no database. Each request has a connection of its own, and is not repeated.
/// </summary>
internal sealed class Customers : IAsyncDisposable
{
    public const int OrdersPerSecond = 20;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>How long a balancer waits for a connection before it tries its next address.</summary>
    private static readonly TimeSpan ConnectLimit = TimeSpan.FromSeconds(1);

    private readonly IReadOnlyList<IPAddress> _entrances;
    private readonly NetworkNamespace _outside;
    private readonly HttpClient _client;
    private readonly ConcurrentQueue<Order> _ended = [];
    private readonly ConcurrentQueue<Order> _pages = [];
    private readonly PeriodicTimer _timer = new(TimeSpan.FromSeconds(1.0 / OrdersPerSecond));
    private readonly Task _ordering;
    private int _turn;

    /// <param name="entrances">Several addresses are used in turn, as a balancer would use them.</param>
    public Customers(Shop shop, IReadOnlyList<IPAddress> entrances)
    {
        _entrances = entrances;
        _outside = NetworkNamespace.Open(shop.Cluster.Lab.OutsideNamespace);
        _client = new(new SocketsHttpHandler { UseProxy = false, ConnectCallback = (_, cancellation) => EnterAsync(cancellation) })
        {
            Timeout = Patience,
            DefaultRequestHeaders = { ConnectionClose = true },
        };
        FirstNumber = shop.NextOrderNumber();
        _ordering = KeepOrderingAsync(shop);
    }

    public long FirstNumber { get; }

    /// <summary>The orders whose requests have ended, in the order in which they were sent.</summary>
    public List<Order> Orders => [.. _ended.OrderBy(order => order.Number)];

    /// <summary>The requests for the front page that have ended, with the numbers of the orders beside them.</summary>
    public List<Order> Pages => [.. _pages.OrderBy(page => page.Number)];

    /// <summary>Places no further order, and waits for the open requests.</summary>
    public Task StopAsync()
    {
        _timer.Dispose();
        return _ordering;
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _client.Dispose();
        _outside.Dispose();
    }

    private async Task KeepOrderingAsync(Shop shop)
    {
        List<Task> requests = [OrderAsync(FirstNumber)];
        while (await _timer.WaitForNextTickAsync())
        {
            requests.Add(OrderAsync(shop.NextOrderNumber()));
        }

        await Task.WhenAll(requests);
    }

    private async Task OrderAsync(long number)
    {
        using var form = new FormUrlEncodedContent([new("number", $"{number}")]);
        await Task.WhenAll(
            RequestAsync(number, () => _client.PostAsync(new Uri("http://shop.test/orders"), form), _ended),
            RequestAsync(number, () => _client.GetAsync(new Uri("http://shop.test/")), _pages)
        );
    }

    private static async Task RequestAsync(long number, Func<Task<HttpResponseMessage>> send, ConcurrentQueue<Order> ended)
    {
        var sentAt = TimeProvider.System.GetUtcNow();
        string? failure;
        try
        {
            using var response = await send();
            failure = response.IsSuccessStatusCode ? null : $"status {(int)response.StatusCode}";
        }
        catch (HttpRequestException error)
        {
            failure = error.GetBaseException().Message;
        }
        catch (OperationCanceledException)
        {
            failure = "no answer";
        }

        ended.Enqueue(new(number, sentAt, TimeProvider.System.GetUtcNow(), failure));
    }

    private async ValueTask<Stream> EnterAsync(CancellationToken cancellation)
    {
        var first = Interlocked.Increment(ref _turn);
        var addresses = _entrances.Select((_, index) => _entrances[(first + index) % _entrances.Count]).ToList();
        foreach (var address in addresses[..^1])
        {
            using var limit = new CancellationTokenSource(ConnectLimit);
            try
            {
                return await ConnectAsync(address, limit.Token);
            }
            catch (Exception error) when (error is SocketException or OperationCanceledException)
            {
                // Nothing was sent, so the next address may have the order. The failure of the last one counts.
            }
        }

        return await ConnectAsync(addresses[^1], cancellation);
    }

    private async Task<Stream> ConnectAsync(IPAddress address, CancellationToken cancellation)
    {
        var socket = _outside.Run(() => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true });
        try
        {
            await socket.ConnectAsync(address, 80, cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
