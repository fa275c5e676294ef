using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Swarm.EndToEnd.WebPage;

/// <summary>The page while its manager fails.</summary>
[Trait(Needs.Name, Needs.Tools)]
public sealed class PageOutageTests(LabFixture lab) : PageTest(lab), IClassFixture<LabFixture>
{
    private const string IsStale = "() => document.querySelector('#offline').checkVisibility()",
        IsFresh = "() => !document.querySelector('#offline').checkVisibility()";

    private static readonly CancellationToken None = CancellationToken.None;

    [Fact]
    public async Task Paused_manager_is_noticed_although_text_is_selected_and_the_page_recovers()
    {
        var page = await OpenAsync();
        await page.UntilTextAsync("#manager", "Manager m1 serves this page. The others: m2, m3");
        await page.EvaluateExpressionAsync("getSelection().selectAllChildren(document.querySelector('.node h2'))");

        await Fixture.Lab.PauseAsync(["m1"], None);
        var pausedAt = TimeProvider.System.GetUtcNow();
        await page.UntilAsync(IsStale);
        var since = await page.ValueAsync<string>("document.querySelector('#offline time').textContent.replace(' UTC', 'Z')");
        Assert.True(DateTimeOffset.Parse(since, provider: null) <= pausedAt, since);
        Assert.Equal("grayscale(1)", await page.ValueAsync<string>("getComputedStyle(document.querySelector('.nodes')).filter"));
        Assert.Empty(await page.ViolationsAsync());

        await Fixture.Lab.ResumeAsync(["m1"], None);
        await page.UntilAsync(IsFresh);
        Assert.Equal("m1", await page.ValueAsync<string>("getSelection().toString()"));
    }

    [Fact]
    public async Task Page_of_a_killed_manager_continues_on_one_with_another_certificate()
    {
        var (page, first) = (await OpenAsync(), await KeyAsync());

        await Fixture.Lab.KillAsync(["m1"], daemonOnly: false, None);

        await page.UntilAsync(IsStale);
        await page.UntilTextAsync("#manager", "Manager m2 serves this page.");
        await page.UntilTextAsync("[data-node=m1]", "down");
        await page.UntilAsync(IsFresh);
        Assert.NotEqual(first, await KeyAsync());
    }

    [Fact]
    [Trait(Needs.Name, Needs.Night)]
    public async Task Page_stays_marked_as_outdated_while_the_browser_refuses_the_next_certificate()
    {
        var page = await OpenAsync(onlyKey: await KeyAsync());
        var refused = new TaskCompletionSource();
        page.RequestFailed += (_, failed) =>
            _ = failed.Request.FailureText.Contains("CERT", StringComparison.Ordinal) && refused.TrySetResult();

        await Fixture.Lab.KillAsync(["m1"], daemonOnly: true, None);
        await refused.Task.WaitAsync(TimeSpan.FromMinutes(2), None);

        await page.UntilAsync(IsStale);
        await page.UntilTextAsync("#manager", "Manager m1 serves this page.");
    }

    [Fact]
    public async Task Manager_that_is_cut_off_says_since_when_and_a_new_link_leads_to_another()
    {
        var page = await OpenAsync();

        await Fixture.Lab.PartitionAsync(["m1"], None);
        await page.UntilTextAsync("#leaderless", "Manager m1 has had no leader since 20");
        Assert.Empty(await page.ViolationsAsync());
        await page.FollowAsync("a[href='./nodes']");
        await page.FollowAsync("a[href^='actions/drain']");
        await page.FollowAsync("#confirm button");
        await page.UntilTextAsync("main", "does not have a leader");
        await page.VisitAsync("");

        await Fixture.LeaderAsync(except: "m1");
        var other = await page.Browser.NewPageAsync();
        await other.GoToAsync((await SwarmAsync("m1", "ui")).Trim());
        await other.UntilAsync("() => /^Manager m[23] serves/.test(document.querySelector('#manager')?.textContent)");

        await page.BringToFrontAsync();
        await Fixture.Lab.HealAsync(None);
        await page.UntilAsync("() => document.querySelector('#leaderless').textContent === ''");
    }

    [Fact]
    public async Task Logout_without_a_leader_outlasts_a_kill_and_reaches_the_other_managers()
    {
        var page = await OpenAsync();
        var (home, cookie) = (page.Url, Assert.Single(await page.GetCookiesAsync()));
        await Fixture.Lab.PartitionAsync(["m1"], None);
        await page.UntilTextAsync("#leaderless", "no leader");

        await page.FollowAsync("header button");
        await page.UntilTextAsync("main", "tells the other managers as soon as it has one");
        await Fixture.Lab.KillAsync(["m1"], daemonOnly: false, None);
        Assert.Equal(home, await LandingAsync());
        await Fixture.Lab.RestartAsync(["m1"], None);
        await Fixture.Lab.HealAsync(None);

        var file = $"{Fixture.Lab.Paths("m1").Data}/swarm/logouts.json";
        await Fixture.UntilAsync("m1 has shared the logout", () => Task.FromResult(File.Exists(file) ? null : "yes"));
        await Fixture.Lab.KillAsync(["m1"], daemonOnly: false, None);
        await Fixture.UntilAsync("m2 refuses the session", async () => await LandingAsync() == Root ? "yes" : null);

        async Task<string> LandingAsync()
        {
            using var thief = NewClient();
            thief.DefaultRequestHeaders.Add("Cookie", $"{cookie.Name}={cookie.Value}");
            using var response = await thief.GetAsync(home, None);
            Assert.Equal(HttpStatusCode.OK, response.StatusCode);
            return response.RequestMessage!.RequestUri!.ToString();
        }
    }

    /// <summary>Returns the digest of the key with which the page is served now.</summary>
    private async Task<string> KeyAsync()
    {
        var key = "";
        using var client = NewClient(one =>
            key = Convert.ToBase64String(SHA256.HashData(((X509Certificate2)one).PublicKey.ExportSubjectPublicKeyInfo()))
        );
        await client.GetStringAsync(Root, None);
        return key;
    }
}
