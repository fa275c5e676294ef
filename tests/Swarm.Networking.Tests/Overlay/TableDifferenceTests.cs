using Swarm.Model;
using Swarm.Networking.Overlay;

namespace Swarm.Networking.Tests.Overlay;

public sealed class TableDifferenceTests
{
    [Fact]
    public void Only_services_that_were_added_changed_or_removed_or_whose_endpoints_were_differ()
    {
        var empty = new NetworkTable();
        var before = empty with
        {
            Services = empty.Services.AddRange("abcdez".ToDictionary(id => $"{id}", _ => new NetworkService())),
            Endpoints = empty.Endpoints.Add("1", new() { ServiceId = "b" }).Add("2", new() { ServiceId = "d" }),
        };
        var now = before with
        {
            Services = before.Services.RemoveRange(["a", "z"]).SetItem("c", new() { LocalFirst = true }).Add("f", new()),
            Endpoints = before.Endpoints.Remove("2"),
        };

        Assert.Equal("acdfz", string.Concat(TableDifference.ServicesOf(before, now).Order()));
        Assert.Equal("acdfz", string.Concat(TableDifference.ServicesOf(now, before).Order()));
    }
}
