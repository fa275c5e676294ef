using Microsoft.Extensions.Logging.Abstractions;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Deployments.Steps;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Ui.Tests;

public sealed class StackPageTests
{
    private const string RollBack = "actions/rollbackstack/stacks/shop";

    private readonly PageRig _page = new();

    [Fact]
    public async Task Page_lists_the_deployments_and_undoes_one_once()
    {
        await DeployAsync("app:1", "first");
        await DeployAsync("app:2", "second");
        var form = PageRig.FormOf((await _page.SendAsync(_page.Tokens, RollBack)).Text);

        Assert.Contains("""<a href="stacks/shop">Deployment 2</a>""", (await _page.SendAsync(_page.Tokens, "services")).Text);
        Assert.Matches($"(?s){RollBack}.*app:2.*second.*first", (await _page.SendAsync(_page.Tokens, "stacks/shop")).Text);
        Assert.Contains("shop_web gets revision 1 (app:1)", (await _page.SendAsync(_page.Tokens, RollBack)).Text);
        Assert.Equal(303, (await _page.SendAsync(_page.Tokens, RollBack, form)).Status);
        Assert.Equal(409, (await _page.SendAsync(_page.Tokens, RollBack, form)).Status);
        Assert.Equal([2], _page.Store.View.DeploymentsOf("shop")[^1].Undoes);
    }

    [Fact]
    public async Task Confirmed_preview_does_not_undo_a_later_repair()
    {
        await DeployAsync("app:1", "first");
        await DeployAsync("app:2", "second");
        var form = PageRig.FormOf((await _page.SendAsync(_page.Tokens, RollBack)).Text);
        var web = _page.Store.View.Services.FindByName("shop_web")!;
        var repair = web.Spec with { Task = new() { Container = new() { Image = "app:repair" } } };
        await _page.Services.UpdateAsync(web.Id, web.Meta.Version, repair, default);

        const string refusal = "service shop_web has changed since";
        Assert.Contains(refusal, (await _page.SendAsync(_page.Tokens, RollBack, form)).Text);
        Assert.Contains(refusal, (await _page.SendAsync(_page.Tokens, RollBack)).Text);
        Assert.Equal(2, _page.Store.View.DeploymentsOf("shop").Count);
    }

    [Fact]
    public async Task Confirmed_preview_is_refused_after_any_change_of_a_service()
    {
        await DeployAsync("app:1", "first");
        await DeployAsync("app:2", "second");
        var form = PageRig.FormOf((await _page.SendAsync(_page.Tokens, RollBack)).Text);
        var web = _page.Store.View.Services.FindByName("shop_web")!;
        await _page.Services.UpdateAsync(web.Id, web.Meta.Version, web.Spec with { Replicas = 7 }, default);

        Assert.Contains("the stack has changed meanwhile", (await _page.SendAsync(_page.Tokens, RollBack, form)).Text);
        Assert.Equal(2, _page.Store.View.DeploymentsOf("shop").Count);
    }

    [Fact]
    public async Task Older_deployment_can_be_opened()
    {
        await DeployAsync("app:1", "first");
        await DeployAsync("app:2", "second");

        Assert.Contains("stacks/shop/1", (await _page.SendAsync(_page.Tokens, "stacks/shop")).Text);
        Assert.Matches("<h2>Deployment 1</h2>.*app:1", (await _page.SendAsync(_page.Tokens, "stacks/shop/1")).Text);
        Assert.Contains("The history has no deployment 9.", (await _page.SendAsync(_page.Tokens, "stacks/shop/9")).Text);
    }

    [Fact]
    public async Task Page_says_why_a_first_deployment_cannot_be_undone()
    {
        await DeployAsync("app:1", "first");

        Assert.Contains("has no earlier deployment", (await _page.SendAsync(_page.Tokens, RollBack)).Text);
    }

    /// <summary>Records a deployment, and takes the leader's first round.</summary>
    private async Task DeployAsync(string image, string message)
    {
        var spec = new ServiceSpec
        {
            Annotations = new() { Name = "shop_web", Labels = new Annotations().Labels.Add(StackName.Label, "shop") },
            Task = new() { Container = new() { Image = image } },
        };
        await _page.Services.Deployments.DeployAsync(new("shop", [spec]) { Message = message }, default);
        var (view, loop, batch) = (
            _page.Store.View,
            new DeploymentLoop(new(new Random(1)), NullLogger.Instance),
            new ChangeBatch(StoreTransaction.MaxChanges)
        );
        loop.Reset(view, TimeSpan.Zero);
        loop.Decide(view, batch, view.Now, TimeSpan.Zero);
        Assert.True((await _page.Store.CommitAsync(batch.Transaction, default)).IsCommitted);
    }
}
