using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Forecasts;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Tests.Forecasts;

public sealed class ForecastTextTests
{
    private readonly MemoryStore _store = new(new FakeTimeProvider());

    [Fact]
    public void Forecast_without_changes_says_so() => Assert.Equal("No task would start, move or stop", Assert.Single(LinesOfSlots()));

    [Theory]
    [InlineData(SlotAction.Start, "", "b", false, "web.3 would start on b")]
    [InlineData(SlotAction.Replace, "a", "a", false, "web.3 would be replaced on a")]
    [InlineData(SlotAction.Move, "a", "b", false, "web.3 would move from a to b")]
    [InlineData(SlotAction.Stop, "a", "", false, "web.3 would stop on a")]
    [InlineData(SlotAction.Wait, "", "", false, "web.3 would wait for a node")]
    [InlineData(SlotAction.Wait, "a", "", false, "web.3 would stop on a and wait for a node")]
    [InlineData(SlotAction.Wait, "a", "", true, "web.3 would keep running on a and wait for a replacement")]
    public void Each_action_has_a_sentence(SlotAction action, string from, string to, bool keepsRunning, string expected) =>
        Assert.Equal(expected, Assert.Single(LinesOfSlots(new SlotChange("web", 3, action, from, to) { KeepsRunning = keepsRunning })));

    [Fact]
    public async Task Node_has_its_host_name_without_control_characters()
    {
        var node = new Node
        {
            Id = "a",
            Description = new() { Hostname = "w\u001b1" },
        };
        await _store.CommitAsync(new StoreTransaction().Create(node), CancellationToken.None);

        Assert.Equal("A task of web would start on w 1", Assert.Single(LinesOfSlots(Start(0, "a"))));
    }

    [Fact]
    public void Slots_share_a_sentence_only_if_they_are_equally_certain()
    {
        string[] expected = ["web.2 and web.10 would start on a", "web.3 would probably start on a"];

        Assert.Equal(expected, LinesOfSlots(Start(10, "a"), Start(3, "a") with { IsCertain = false }, Start(2, "a")));
    }

    [Fact]
    public void Thousand_slots_are_one_sentence()
    {
        var slots = Enumerable.Range(1, 1000).Select(slot => Start((ulong)slot, $"n{slot % 100}"));

        Assert.Equal("1000 tasks of web would start on 100 nodes", Assert.Single(LinesOfSlots([.. slots])));
    }

    [Fact]
    public void Warnings_come_last()
    {
        var forecast = new Forecast(
            [new("api", 1, SlotAction.Wait, "", "") { Reason = "no suitable node" }, new("db", 1, SlotAction.Move, "a", "b")],
            [new("db", "/srv/uploads", DataFate.StaysBehind, "a", ""), new("db", "volume db", DataFate.Moves, "a", "b")],
            [new("api", Lasts: true), new("db", Lasts: false) { IsCertain = false }]
        );
        ForecastLine[] expected =
        [
            new("db.1 would move from a to b", false),
            new("Data of db would move from a to b: volume db", false),
            new("api.1 would wait for a node: no suitable node", true),
            new("Data of db would stay behind on a, and no new task would get it: /srv/uploads", true),
            new("Service api would be left without a running task", true),
            new("Service db would probably have no running task for a while", true),
        ];

        Assert.Equal(expected, new ForecastText(_store.View).LinesOf(forecast).ToArray());
    }

    private static SlotChange Start(ulong slot, string node) => new("web", slot, SlotAction.Start, "", node);

    private string[] LinesOfSlots(params SlotChange[] slots) =>
        [.. new ForecastText(_store.View).LinesOf(new Forecast(slots, [], [])).Select(line => line.Text)];
}
