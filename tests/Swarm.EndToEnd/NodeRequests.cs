using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Swarm.Linux;

namespace Swarm.EndToEnd;

/// <summary>Sends HTTP requests from a node's network namespace, each on a new connection.</summary>
public sealed class NodeRequests(string namespaceFile) : IDisposable
{
    private readonly NetworkNamespace _space = NetworkNamespace.Open(namespaceFile);

    /// <summary>Time that a request may take.</summary>
    public TimeSpan Limit { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Returns the response body. Throws if the request fails.</summary>
    public async Task<string> GetAsync(string address, int port, string path)
    {
        using var handler = new SocketsHttpHandler
        {
            ConnectCallback = async (context, cancellation) =>
            {
                var socket = _space.Run(() => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
                try
                {
                    await socket.ConnectAsync(IPAddress.Parse(address), context.DnsEndPoint.Port, cancellation);
                    _ = socket.RemoteEndPoint; // for the same reason as in TcpDialer
                    return new NetworkStream(socket, ownsSocket: true);
                }
                catch
                {
                    socket.Dispose();
                    throw;
                }
            },
        };
        using var client = new HttpClient(handler) { Timeout = Limit };
        client.DefaultRequestHeaders.ConnectionClose = true;
        return (await client.GetStringAsync(new Uri($"http://{address}:{port}{path}"))).Trim();
    }

    public void Dispose() => _space.Dispose();
}

/// <summary>
/// Sends concurrent requests to a list of addresses in turn until it is stopped. Failed requests are recorded and not
/// retried.
/// </summary>
public sealed class RequestLoad : IAsyncDisposable
{
    private const int Concurrency = 4;
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);

    private readonly CancellationTokenSource _stop = new();
    private readonly Task[] _clients;
    private int _succeeded;

    public RequestLoad(NodeRequests from, IReadOnlyList<string> addresses, int port, string path) =>
        _clients = [
            .. Enumerable
                .Range(0, Concurrency)
                .Select(client =>
                    Task.Run(async () =>
                    {
                        for (var turn = client; !_stop.IsCancellationRequested; turn++)
                        {
                            var address = addresses[turn % addresses.Count];
                            try
                            {
                                await from.GetAsync(address, port, path);
                                Interlocked.Increment(ref _succeeded);
                            }
                            catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException)
                            {
                                Failures.Add($"{address}: {failure.InnerException?.Message ?? failure.Message}");
                            }

                            await Task.Delay(Interval);
                        }
                    })
                ),
        ];

    public int Succeeded => Volatile.Read(ref _succeeded);

    public ConcurrentBag<string> Failures { get; } = [];

    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_clients);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stop.Dispose();
    }
}
