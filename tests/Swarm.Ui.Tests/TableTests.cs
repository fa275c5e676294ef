using System.Xml.Linq;
using Swarm.Api.Wire;
using Swarm.Store;
using Swarm.Ui.Pages;

namespace Swarm.Ui.Tests;

public sealed class TableTests
{
    private static readonly ClusterOverview Cluster = new(
        HasLeader: true,
        [
            new NodeOverview("n", "<m1>", "leader", "ready", "drain", 3, 0.5, 2, 1000, 8000, "a & b")
            {
                ReservedCpus = 1,
                ReservedMemory = 6000,
            },
        ],
        [new ServiceOverview("s", "web", 1, 2, "", 1.5, null, 12.34, 4, "waits")],
        []
    );

    [Fact]
    public void Nodes_have_the_columns_of_top_and_their_own() =>
        Assert.Equal(
            "Node=<m1>|Role=leader|State=ready|Availability=drain|=|Address=|Version=|Tasks=3|CPU=25 %|Memory=1kB of 8kB"
                + "|Reserved=50 % CPU, 75 % memory|Note=a & b",
            Cells(ClusterPages.Nodes(isReadOnly: true))
        );

    [Fact]
    public void Figure_that_was_not_measured_stays_empty() =>
        Assert.Equal("Service=web|Replicas=1/2|Image=|CPU=150 %|Memory=|Requests/s=12.3|Restarts=4|Note=waits", Cells(ServicePages.List));

    private static string Cells(Page page)
    {
        var table = XElement.Parse(
            page.Live(new Snapshot(StoreView.Empty, Cluster, new Standing("a", null, false), DateTimeOffset.UnixEpoch)).ToString()
        );
        return string.Join(
            '|',
            table.Element("tbody")!.Descendants("td").Select(cell => $"{cell.Attribute("data-name")!.Value}={cell.Value}")
        );
    }
}
