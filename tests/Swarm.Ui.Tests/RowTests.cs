using Swarm.Model;
using Swarm.Store;
using Swarm.Ui.Pages;

namespace Swarm.Ui.Tests;

public sealed class RowTests
{
    private readonly PageRig _page = new();

    [Fact]
    public async Task Job_shows_its_completions()
    {
        var job = new ServiceSpec
        {
            Annotations = new() { Name = "migrate" },
            Mode = ServiceMode.ReplicatedJob,
            Replicas = 1,
            TotalCompletions = 3,
            Task = new() { Container = new() { Image = "app" } },
        };
        await _page.Services.CreateAsync(job, CancellationToken.None);

        Assert.Contains("\"busy\">0/3 completed", (await _page.SendAsync(_page.Tokens, "services")).Text);
    }

    [Fact]
    public async Task Lost_volume_is_a_note_of_the_cluster_and_not_of_its_leader()
    {
        Condition[] conditions =
        [
            Condition.Failure("volume", "db", "db is lost", "recover"),
            Condition.Failure("storage", "", "full", "free"),
        ];
        await AddAsync(ManagerOf("a") with { Status = new() { Conditions = [.. conditions] } });

        var (nodes, cluster) = ((await _page.SendAsync(_page.Tokens, "nodes")).Text, (await _page.SendAsync(_page.Tokens, "")).Text);

        Assert.Contains("""<td data-name="Note">full (free)</td>""", nodes);
        Assert.Contains("<p>db is lost (recover)</p>", cluster);
    }

    [Theory]
    [InlineData(false, """The others: <a href="https://10.0.0.2:9443/">host-b</a></p>""")]
    [InlineData(true, "The others: host-b</p>")]
    public async Task Page_names_its_manager_and_links_to_the_others_that_the_browser_can_reach(bool isForwarded, string others)
    {
        await AddAsync(ManagerOf("a"), ManagerOf("b"), new Node { Id = "worker" }, new Cluster { Id = "cluster", Ui = new() });

        var html = new Standing("a", new(DateTimeOffset.UnixEpoch, IsSinceStart: false), isForwarded).Render(_page.Store.View).ToString();

        Assert.Contains("Manager host-a has had no leader since 1970-01-01 00:00:00 UTC.", html);
        Assert.Contains($"Manager host-a serves this page. {others}", html);
    }

    private static Node ManagerOf(string id) =>
        new()
        {
            Id = id,
            Description = new() { Hostname = $"host-{id}" },
            Manager = new(),
            Status = new() { Address = "10.0.0.2" },
        };

    private Task<CommitResult> AddAsync(params IStoreObject[] records) =>
        _page.Store.CommitAsync(records.Aggregate(new StoreTransaction(), (all, one) => all.Create(one)), CancellationToken.None);
}
