using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.Sockets;
using Swarm.Chaos.Access;
using Swarm.Linux;

namespace Swarm.EndToEnd.Year;

/// <summary>A site of nginx and a PostgreSQL, with visitors, orders and writes to the cluster's store.</summary>
internal sealed class Shop : IAsyncDisposable
{
    internal const string Sql = "exec db psql -qAt -c";

    private readonly Operator _admin;
    private readonly CancellationTokenSource _closed = new();
    private readonly Task _clients;
    private readonly Stopwatch _sinceAnswer = Stopwatch.StartNew();
    private TimeSpan _longestGap;

    internal Shop(Operator admin)
    {
        _admin = admin;
        var visitors = admin.Nodes.Select(node => RepeatAsync(0.5, _ => VisitAsync(node)));
        _clients = Task.WhenAll([.. visitors, RepeatAsync(2, OrderAsync), RepeatAsync(0.3, WriteAsync)]);
    }

    /// <summary>The acknowledged rows of the database.</summary>
    internal ConcurrentQueue<string> Orders { get; } = [];

    /// <summary>The acknowledged configs, with the time of the acknowledgement.</summary>
    internal ConcurrentDictionary<string, DateTimeOffset> Writes { get; } = [];

    /// <summary>Is held during an order, and by a procedure that returns the database to a backup.</summary>
    internal SemaphoreSlim Till { get; } = new(1);

    /// <summary>A cluster that is to be restored must have no configs of its own.</summary>
    internal bool IsWriting { get; set; } = true;

    /// <summary>A drain needs a node without a replica.</summary>
    internal static int Replicas(Operator admin) => Math.Min(3, admin.Nodes.Count - 1);

    internal static async Task DeployAsync(Operator admin)
    {
        var images = Environment.GetEnvironmentVariable("SWARM_YEAR_IMAGES")
            ?? $"{AppContext.BaseDirectory}/../../../../../artifacts/images";
        await admin.Lab.RunAsync(
            $"""
            swarm load -i {images}/nginx.tar; swarm load -i {images}/postgres.tar
            swarm service create -q --name web --replicas {Replicas(admin)} --replicas-max-per-node 1 --label swarm.http=http://shop.test \
                --restart-delay 1s --update-monitor {2 * Waiting.Slowness}s --rollback-monitor 1s --update-failure-action rollback nginx
            swarm service create -q --name db --mount src=orders,dst=/var/lib/postgresql/data --env POSTGRES_PASSWORD=word \
                --restart-delay 1s --update-monitor 1s postgres
            """
        );
        await admin.Lab.ExpectAsync($"swarm {Sql} 'create table if not exists orders (id int)' && echo created", "created");
    }

    /// <summary>Returns the longest time since the last call in which no node has served the site.</summary>
    internal TimeSpan TakeLongestGap()
    {
        lock (_sinceAnswer)
        {
            var longest = new[] { _longestGap, _sinceAnswer.Elapsed }.Max();
            _longestGap = TimeSpan.Zero;
            return longest;
        }
    }

    /// <summary>Waits for the site, and forgets a gap in which fewer than two nodes were sound.</summary>
    internal Task ReopenAsync() =>
        _admin.UntilAsync("the site is back", () => Task.FromResult(TakeLongestGap().TotalSeconds < Waiting.Slowness ? null : ""));

    public async ValueTask DisposeAsync()
    {
        await _closed.CancelAsync();
        await _clients;
    }

    private async Task RepeatAsync(double seconds, Func<int, Task> request)
    {
        for (var number = 0; !_closed.IsCancellationRequested; number++)
        {
            try
            {
                await request(number);
            }
            catch (Exception e) when (ClusterAccess.IsNoAnswer(e) || e is SocketException)
            {
                // It was not acknowledged, so it promises nothing.
            }

            await Task.Delay(TimeSpan.FromSeconds(seconds * Waiting.Slowness));
        }
    }

    private async Task VisitAsync(string node)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(2 * Waiting.Slowness));
        using var outside = NetworkNamespace.Open(_admin.Lab.Outside.Namespace);
        using var socket = outside.Run(() => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
        await socket.ConnectAsync(_admin.Lab.AddressOf(node), 80, limit.Token);
        await socket.SendAsync("GET / HTTP/1.1\r\nHost: shop.test\r\nConnection: close\r\n\r\n"u8.ToArray(), limit.Token);
        var answer = new byte[4096];
        await socket.ReceiveAsync(answer, limit.Token);
        if (answer.AsSpan().StartsWith("HTTP/1.1 200"u8))
        {
            lock (_sinceAnswer)
            {
                _longestGap = TakeLongestGap();
                _sinceAnswer.Restart();
            }
        }
    }

    private async Task OrderAsync(int number)
    {
        await Till.WaitAsync();
        try
        {
            if (
                await _admin.Lab.TryAsync($"timeout {10 * Waiting.Slowness} swarm {Sql} 'insert into orders values ({number})'") is
                { ExitCode: 0 }
            )
            {
                Orders.Enqueue($"{number}");
            }
        }
        finally
        {
            Till.Release();
        }
    }

    private async Task WriteAsync(int number)
    {
        if (!IsWriting)
        {
            return;
        }

        var (name, managers) = ($"write{number}", _admin.Managers);
        await _admin.Client(managers[number % managers.Count]).CreateConfigAsync(new() { Name = name, Data = [1] }, LabFixture.Soon());
        Writes[name] = DateTimeOffset.UtcNow;
    }
}
