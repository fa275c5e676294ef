using Swarm.Api.Wire;
using Swarm.Cli.Overview;

namespace Swarm.Cli.Tests;

public sealed class OverviewTests
{
    private static readonly ClusterOverview Cluster = new(
        HasLeader: true,
        [new NodeOverview("n", "m1", "leader", "ready", "drain", 30, 0.5, 2, 1 << 20, 1 << 30, "")],
        [new ServiceOverview("s", "web", 29, 30, "2-40", null, null, 1.26, 3, "bad\e[2J\nnews")],
        [.. Enumerable.Range(1, 30).Select(i => new TaskOverview("t", $"web.{i}", "s", "m1", "running", i / 100.0, 1024, 0, ""))]
    );

    private readonly OverviewScreen _screen = new() { Cluster = Cluster };

    [Fact]
    public void Narrow_screen_shows_the_whole_cause_of_a_service_that_lacks_tasks()
    {
        var note = "1 not running: restarting after: task: non-zero exit (1): cannot open the file of settings /etc/app.conf";
        _screen.Cluster = Cluster with { Services = [Cluster.Services[0] with { Note = note }] };

        Assert.Contains("/etc/app.conf", _screen.Draw(24, 80), StringComparison.Ordinal);
    }

    [Fact]
    public void Tables_mark_missing_figures_and_pass_no_control_characters() =>
        Assert.Equal(
            [
                "NODE  ROLE    STATE         TASKS  CPU           MEMORY       RESERVED  NOTE",
                "m1    leader  ready, drain  30     50.0% / 200%  1MiB / 1GiB  -",
                "",
                "SERVICE  REPLICAS      CPU  MEMORY  REQ/S  RESTARTS  NOTE",
                "web      29/30 (2-40)  -    -       1.3    3         bad [2J news",
            ],
            OverviewText.Tables(Cluster, OverviewOrder.Name).Take(5).Select(line => line.Text)
        );

    [Theory]
    [InlineData("", "web.1 ", "web.30")]
    [InlineData("c", "web.30", "web.1 ")]
    [InlineData("\e[6~\e[6~\e[6~\e[6~", "web.30", "web.1 ")]
    [InlineData("\e[B\eOB", "web.5 ", "web.6 ")]
    public void Keys_sort_and_scroll(string keys, string shown, string hidden)
    {
        _screen.Draw(rows: 12, columns: 80);

        Assert.True(_screen.Press(keys));

        Assert.Contains(shown, _screen.Draw(rows: 12, columns: 80), StringComparison.Ordinal);
        Assert.DoesNotContain(hidden, _screen.Draw(rows: 12, columns: 80), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("q")]
    [InlineData("\e[A\x03")]
    public void Keys_quit(string keys) => Assert.False(_screen.Press(keys));

    [Theory]
    [InlineData("docker", "top")]
    [InlineData("swarm", "container top")]
    public async Task Docker_s_command_still_needs_a_container(string program, string words) =>
        Assert.Contains(
            "requires at least 1 argument",
            (await ClientRun.OfAsync(program, words.Split(' '))).Error,
            StringComparison.Ordinal
        );
}
