using Swarm.Security.Strangers;

namespace Swarm.Security.Tests;

public sealed class FairShareTests
{
    private const int Megabyte = 1 << 20;

    private readonly List<string> _evicted = [];

    [Fact]
    public void One_client_may_have_everything_and_loses_its_stalest_connection_to_a_newcomer()
    {
        var share = new FairShare(maxConnections: 3, long.MaxValue);
        var first = Enter(share, "greedy.1");
        Enter(share, "greedy.2");
        Enter(share, "greedy.3");
        first.Charge(0);
        Assert.Empty(_evicted);

        Enter(share, "honest.1");
        Enter(share, "greedy.4");
        Enter(share, "greedy.5");
        Assert.Equal(["greedy.2", "greedy.3", "greedy.1"], _evicted);
    }

    [Fact]
    public void Among_equal_clients_the_stalest_goes_and_never_the_newcomer()
    {
        var share = new FairShare(maxConnections: 2, long.MaxValue);
        foreach (var client in (string[])["a.1", "b.1", "c.1", "d.1", "e.1"])
        {
            Enter(share, client);
        }

        Assert.Equal(["a.1", "b.1", "c.1"], _evicted);
    }

    [Fact]
    public void Client_with_the_most_memory_goes_although_another_has_more_connections()
    {
        var share = new FairShare(maxConnections: 100, maxBytes: 10 * Megabyte);
        Enter(share, "idle.1");
        Enter(share, "idle.2");
        Enter(share, "busy.1").Charge(8 * Megabyte);
        Assert.Equal(["busy.1"], _evicted);
    }

    [Fact]
    public void Request_of_a_visitor_survives_idle_connections_from_many_addresses()
    {
        var share = new FairShare(maxConnections: 3, long.MaxValue);
        foreach (var (client, kilobytes) in ((string, int)[])[("a", 48), ("b", 48), ("visitor", 144), ("c", 48), ("d", 48)])
        {
            share.Enter(client, kilobytes << 10, () => _evicted.Add(client));
        }

        Assert.Equal(["a", "b"], _evicted);
    }

    [Fact]
    public void Idle_visitors_go_before_a_page_and_a_silent_stream()
    {
        var share = new FairShare(maxConnections: 100, long.MaxValue);
        share.Enter("stream", 1, () => _evicted.Add("stream")).Charge(1, requests: 1);
        Enter(share, "browser.1").Charge(Megabyte, requests: 20);
        for (var visitor = 0; visitor < 100; visitor++)
        {
            var name = $"{visitor}";
            share.Enter(name, 1, () => _evicted.Add(name));
        }

        Assert.Equal(["0", "1"], _evicted);
    }

    [Fact]
    public void Among_requests_the_one_without_bytes_goes_and_not_the_newcomer()
    {
        var time = new Microsoft.Extensions.Time.Testing.FakeTimeProvider();
        var share = new FairShare(maxConnections: 2, long.MaxValue) { Time = time };
        var download = Enter(share, "cdn.download");
        download.Charge(0, requests: 1);
        Enter(share, "cdn.stalled").Charge(0, requests: 1);
        time.Advance(TimeSpan.FromSeconds(1));
        download.Touch();
        Enter(share, "cdn.new");
        Assert.Equal(["cdn.stalled"], _evicted);
    }

    [Fact]
    public void Flood_of_requests_does_not_evict_the_few_idle_visitors()
    {
        var time = new Microsoft.Extensions.Time.Testing.FakeTimeProvider();
        var share = new FairShare(maxConnections: 3, long.MaxValue) { Time = time };
        Enter(share, "visitor.1");
        time.Advance(TimeSpan.FromMinutes(1));
        foreach (var name in (string[])["flood.1", "flood.2", "flood.3"])
        {
            Enter(share, name).Charge(0, requests: 1);
        }

        Assert.Equal(["flood.1"], _evicted);
    }

    [Fact]
    public void Exempt_and_ended_connections_neither_count_nor_are_evicted()
    {
        var share = new FairShare(maxConnections: 1, maxBytes: Megabyte);
        Enter(share, "node.1").Exempt();
        var ended = Enter(share, "stranger.1");
        ended.Dispose();
        ended.Charge(-5);
        Enter(share, "stranger.2");
        Assert.Empty(_evicted);
    }

    [Fact]
    public async Task Buffers_evict_only_as_many_connections_as_needed()
    {
        var share = new FairShare(maxConnections: 100, maxBytes: (3 * Megabyte) + 100);
        var evicted = new TaskCompletionSource<int>();
        var places = Enumerable.Range(1, 4).Select(number => share.Enter("a", 10, () => evicted.SetResult(number))).ToList();
        using var pool = new CountedBuffers(share);
        var buffers = places.ConvertAll(_ => pool.Rent(Megabyte));
        Assert.Equal(1, await evicted.Task.WaitAsync(TimeSpan.FromMinutes(1)));

        // A second eviction would throw.
        buffers[0].Dispose();
        places[0].Dispose();
        share.Enter("b", 10, () => _evicted.Add("b"));
        Assert.Empty(_evicted);
    }

    /// <param name="connection">CLIENT.NUMBER.</param>
    private FairShare.Place Enter(FairShare share, string connection) =>
        share.Enter(connection.Split('.')[0], Megabyte, () => _evicted.Add(connection));
}
