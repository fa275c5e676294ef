using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Swarm.Api.Client;
using Swarm.Linux;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.Benchmarks.Mishaps;

/// <summary>
/// A web service that needs eight seconds to start. No manager is asked about it: each node lists its own containers, and each
/// container answers at a port of its node, also while the node's daemon is away.
/// </summary>
internal sealed class WatchedService : IAsyncDisposable
{
    private static readonly TimeSpan ListInterval = TimeSpan.FromMilliseconds(500),
        AskInterval = TimeSpan.FromMilliseconds(100),
        Limit = TimeSpan.FromSeconds(2);

    private readonly LabApi _lab;
    private readonly NetworkNamespace _outside;
    private readonly ConcurrentDictionary<string, Replica[]> _byNode = [];
    private readonly ConcurrentDictionary<string, bool> _everHealthy = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource _answered = new();
    private readonly Task _listing;
    private readonly Task<double> _asking;

    private WatchedService(LabApi lab, string name, int replicas)
    {
        (_lab, Name, Replicas, _outside) = (lab, name, replicas, NetworkNamespace.Open(lab.OutsideNamespace));
        _listing = Task.WhenAll(lab.Record.Nodes.Select(node => KeepListingAsync(node.Name)));
        _asking = KeepAskingAsync();
    }

    public string Name { get; }

    public int Replicas { get; }

    public int Healthy => Running.Count(replica => replica.IsHealthy);

    /// <summary>The nodes on which a container runs.</summary>
    public IEnumerable<string> Nodes => _byNode.Where(node => node.Value.Length > 0).Select(node => node.Key);

    private IEnumerable<Replica> Running => _byNode.Values.SelectMany(replicas => replicas);

    /// <summary>Creates the service, and waits until it has converged.</summary>
    /// <param name="flags">Flags of `docker service create`, which must result in <paramref name="replicas"/> tasks.</param>
    public static async Task<WatchedService> StartAsync(LabApi lab, int replicas, string flags)
    {
        var name = $"s{Guid.NewGuid():N}";
        await DockerAsync(
            lab,
            $"service create --detach --no-resolve-image --name {name} --publish mode=host,target=80 --stop-signal KILL "
                + "--health-cmd 'wget -qO- 127.0.0.1' --health-start-period 60s --health-start-interval 1s --update-monitor 2s "
                + $"{flags} busybox sh -c 'echo {name} >/index.html; sleep 8; exec httpd -f -h /'"
        );
        using var manager = lab.Connect("m1");
        await Bench.UntilAsync(Stopwatch.StartNew(), $"a service with {flags} runs", cancellation =>
            Bench.RunsAsync(manager, name, replicas, null, cancellation)
        );
        var service = new WatchedService(lab, name, replicas);
        await service.UntilHealthyAsync();
        await Bench.UntilAsync(Stopwatch.StartNew(), "a port answers", _ => Task.FromResult(service._answered.Task.IsCompleted));
        return service;
    }

    public static Task DockerAsync(LabApi lab, string arguments) => Bench.ShellAsync(lab, "docker", "/", $"$0 {arguments} >/dev/null");

    public Task UpdateAsync(string flags) => DockerAsync(_lab, $"service update --detach --no-resolve-image {flags} {Name}");

    public Task UntilHealthyAsync() =>
        Bench.UntilAsync(Stopwatch.StartNew(), $"{Replicas} containers run, and are healthy", _ =>
            Task.FromResult(Healthy == Replicas && Running.Count() == Replicas)
        );

    /// <summary>Ends the watch. Returns how many healthy containers were stopped, and the seconds in which none answered.</summary>
    public async Task<(int Stopped, double Unserved)> FinishAsync()
    {
        await _stop.CancelAsync();
        await _listing;
        var unserved = await _asking;

        // A node that does not answer now fails the measurement, because its last list may hide a stop.
        await Task.WhenAll(_byNode.Keys.Select(node => ListAsync(node, CancellationToken.None)));
        return (_everHealthy.Keys.Except(Running.Select(replica => replica.Id)).Count(), unserved);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_listing, _asking);
        _stop.Dispose();
        _outside.Dispose();
        await DockerAsync(_lab, $"service rm {Name}");
    }

    private async Task KeepListingAsync(string node)
    {
        using var timer = new PeriodicTimer(ListInterval);
        do
        {
            using var limit = new CancellationTokenSource(Limit);
            try
            {
                await ListAsync(node, limit.Token);
            }
            catch (Exception e) when (e is EngineUnreachableException or OperationCanceledException)
            {
                // The daemon is away, so the containers of its last list are asked.
                _byNode.TryAdd(node, []);
            }
        } while (await timer.WaitForNextTickAsync() && !_stop.IsCancellationRequested);
    }

    private async Task ListAsync(string node, CancellationToken cancellation)
    {
        using var client = _lab.Connect(node);
        var containers = await client.ContainersAsync(all: false, cancellation, KeyValuePair.Create("name", Name));
        Replica[] replicas =
        [
            .. containers.Select(container => new Replica(
                container.Id,
                new IPEndPoint(_lab.Address(node), container.Ports.FirstOrDefault(port => port.IP == "0.0.0.0")?.PublicPort ?? 0),
                container.Status.Contains("(healthy)", StringComparison.Ordinal)
            )),
        ];
        foreach (var replica in replicas.Where(replica => replica.IsHealthy))
        {
            _everHealthy[replica.Id] = true;
        }

        _byNode[node] = replicas;
    }

    /// <summary>Returns the seconds without an answer since the first one.</summary>
    private async Task<double> KeepAskingAsync()
    {
        double unserved = 0;
        using var timer = new PeriodicTimer(AskInterval);
        var round = Stopwatch.StartNew();
        while (await timer.WaitForNextTickAsync() && !_stop.IsCancellationRequested)
        {
            if (await Running.ToAsyncEnumerable().AnyAsync((replica, _) => AnswersAsync(replica)))
            {
                _answered.TrySetResult();
            }
            else if (_answered.Task.IsCompleted)
            {
                unserved += round.Elapsed.TotalSeconds;
            }

            round.Restart();
        }

        return unserved;
    }

    private async ValueTask<bool> AnswersAsync(Replica replica)
    {
        using var socket = _outside.Run(() => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
        using var limit = new CancellationTokenSource(Limit);
        try
        {
            await socket.ConnectAsync(replica.Address, limit.Token);
            await socket.SendAsync("GET / HTTP/1.0\r\n\r\n"u8.ToArray(), limit.Token);
            using var reader = new StreamReader(new NetworkStream(socket));

            // Another service may have got the port of a container that has ended.
            return (await reader.ReadToEndAsync(limit.Token)).Contains(Name, StringComparison.Ordinal);
        }
        catch (Exception e) when (e is SocketException or IOException or OperationCanceledException)
        {
            return false;
        }
    }

    private sealed record Replica(string Id, IPEndPoint Address, bool IsHealthy);
}
