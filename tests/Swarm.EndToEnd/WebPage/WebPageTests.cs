using System.Net;
using Swarm.Api.Wire;

namespace Swarm.EndToEnd.WebPage;

/// <summary>The managers' web page, in Chromium.</summary>
[Trait(Needs.Name, Needs.Tools)]
public sealed class WebPageTests(LabFixture lab) : PageTest(lab), IClassFixture<LabFixture>
{
    private const string Markup = "<img src=x>";

    [Fact]
    public async Task User_on_a_phone_watches_a_task_move_reads_its_log_and_runs_a_command()
    {
        string[] create = ["service", "create", "--detach", "--name=shown", "--constraint=node.role==worker", "--stop-signal=KILL"];
        await Fixture.DockerOkAsync("m1", [.. create, "busybox", "sh", "-c", $"echo '{Markup}'; exec sleep infinity"]);
        var page = await OpenAsync(width: 360);

        await page.WaitForSelectorAsync("[data-node] .task.good[data-task='shown.1']");
        var node = await page.EvaluateExpressionAsync<string>("document.querySelector('.task.good').closest('.node').dataset.node");
        await Fixture.DockerOkAsync("m1", "node", "update", "--availability=drain", node);
        await page.WaitForSelectorAsync($"[data-node={(node == "w1" ? "w2" : "w1")}] .task.good[data-task='shown.1']");
        await page.WaitForSelectorAsync("meter");

        await page.FollowAsync(".task.good");
        await page.UntilTextAsync("#log", $"shown.1 | {Markup}");
        Assert.Equal(360, await page.EvaluateExpressionAsync<int>("document.documentElement.scrollWidth"));

        await page.FollowAsync("a[href^='shell/']");
        await page.UntilTextAsync("#terminal", "/ #");
        await page.Keyboard.TypeAsync("echo $((6 * 7)); exit 3\n");
        await page.UntilTextAsync("#terminal", "42");
        await page.UntilTextAsync("#terminal", "[exit status 3]");

        var inside = page.Url;
        await page.FollowAsync("header button");
        await page.GoToAsync(inside);
        Assert.Equal(Root, page.Url);
        Assert.Empty(Problems);
    }

    [Fact]
    public async Task User_on_a_phone_finds_a_bad_update_and_repairs_it_and_a_reader_can_only_watch()
    {
        const string Script = "echo starting; [ $MODE = good ] || { echo unknown mode; exit 3; }; exec sleep infinity";
        string[] flags = ["--label=com.docker.stack.namespace=shop", "--env=MODE=good", "--stop-signal=KILL", "--update-monitor=2s"];
        await Fixture.DockerOkAsync(
            "m1",
            ["service", "create", "--name=till", "--publish=8471:80", .. flags, "busybox", "sh", "-c", Script]
        );
        await Fixture.DockerOkAsync("m1", "service", "update", "--detach", "--env-add=MODE=typo", "till");
        var page = await OpenAsync(width: 360);
        await OpenServiceAsync();

        await page.UntilTextAsync("dl", "8471 → 80/tcp");
        await page.UntilTextAsync(".timeline", "exit (3)");
        await page.TypeAsync("#search input", "UNKNOWN\n");
        await page.WaitForExpressionAsync(@"/^([\d-]{10} [\d:]{8} .* unknown mode\n)+$/.test(document.querySelector('#log').textContent)");
        await ConfirmAsync("rollback", "MODE=good");
        await page.UntilTextAsync("dl", "rollback completed");
        await ConfirmAsync("restart", "Restart till?");
        await page.UntilTextAsync(".timeline", "because the service was restarted");
        await page.UntilTextAsync("dl", "update completed");
        await page.FollowAsync("a[href^='actions/scale']");
        await page.EvaluateExpressionAsync("document.querySelector('[name=replicas]').value = 2");
        await page.FollowAsync("#choose button");
        await page.FollowAsync("#confirm button");
        await page.UntilTextAsync("dl", "2/2");
        await page.FollowAsync("a[href='./nodes']");
        await ConfirmAsync("drain", "takes no new tasks");
        await ConfirmAsync("activate", "takes tasks again");
        Assert.Matches(
            "(?s)page rollback.*page restart.*page scale.*replicas=2.*page drain.*page activate",
            await SwarmAsync("m1", "audit")
        );

        using var client = Fixture.Lab.Connect("m1");
        await page.GoToAsync($"{Root}#{(await client.EnableUiAsync(new UiSpec { ReadOnly = true }, LabFixture.Soon())).Code}");
        await OpenServiceAsync();
        await page.UntilTextAsync("#log", "starting");
        Assert.DoesNotMatch("MODE=|actions/|shell/", await page.GetContentAsync());

        async Task OpenServiceAsync()
        {
            await page.FollowAsync("a[href='./services']");
            await page.UntilTextAsync("#live", "Stack shop");
            await page.FollowAsync("a[href='services/till']");
        }

        async Task ConfirmAsync(string verb, string explanation)
        {
            await page.FollowAsync($"a[href^='actions/{verb}']");
            await page.UntilTextAsync("main", explanation);
            Assert.Equal(360, await page.EvaluateExpressionAsync<int>("document.documentElement.scrollWidth"));
            await page.FollowAsync("#confirm button");
        }
    }

    [Fact]
    public async Task Update_keeps_the_focus_and_the_selection_and_a_log_shows_plain_text()
    {
        const string Script = $"""
            printf '\033[1;31mred\033[0m \033]0;title\007{Markup} &amp; \033[2Ktypo\be\007\n'
            printf '\033]8;;file:///notes\033\\link\033]8;;\033\\ \033(Bend\n'
            exec sleep infinity
            """;
        await Fixture.DockerOkAsync("m1", [.. Create, "--name=kept", "busybox", "sh", "-c", Script]);
        var page = await OpenAsync();
        await page.FollowAsync("a[href='./services']");
        await page.WaitForSelectorAsync("a[href='services/kept']");
        await page.FocusAsync("a[href='services/kept']");
        await page.EvaluateExpressionAsync("getSelection().selectAllChildren(document.activeElement)");

        // The new row comes before the one with the focus.
        await Fixture.DockerOkAsync("m1", [.. Create, "--name=added", "--replicas=0", "busybox"]);
        await page.UntilTextAsync("#live", "added");
        Assert.Equal("services/kept", await page.EvaluateExpressionAsync<string>("document.activeElement.getAttribute('href')"));
        Assert.Equal("kept", await page.EvaluateExpressionAsync<string>("getSelection().toString()"));

        await Task.WhenAll(page.WaitForNavigationAsync(), page.Keyboard.PressAsync("Enter"));
        await page.UntilTextAsync("#log", $"kept.1 | red {Markup} &amp; type\n");
        await page.UntilTextAsync("#log", "kept.1 | link end\n");
        Assert.Equal(0, await page.EvaluateExpressionAsync<int>("document.querySelector('#log').childElementCount"));
    }

    [Fact]
    public async Task Pages_need_a_session_and_requests_of_other_origins_are_refused()
    {
        using var user = NewClient();
        Assert.Equal(HttpStatusCode.Forbidden, (await LogInAsync(Code[..^2])).StatusCode);
        var home = (await LogInAsync(Code)).RequestMessage!.RequestUri!;
        Assert.Contains("<td data-name=\"Node\">w2</td>", await user.GetStringAsync(new Uri(home, "nodes")));
        Assert.Matches(
            "<span class=\"good\">leader</span>.*The end of the log.*>yes</td>",
            await user.GetStringAsync(new Uri(home, "raft"))
        );
        Assert.Contains("no service &lt;b&gt;", await (await user.GetAsync(new Uri(home, "services/<b>"))).Content.ReadAsStringAsync());

        using var stranger = NewClient();
        Assert.Equal(Root, (await stranger.GetAsync(new Uri(home, "nodes"))).RequestMessage!.RequestUri!.ToString());

        var report = Path.GetTempFileName();
        await File.WriteAllTextAsync(report, "<h1>held</h1>");
        await Fixture.DockerOkAsync("m1", "config", "create", "--label=swarm.chaos.report", "run-1", report);
        await Fixture.DockerOkAsync("m1", "config", "create", "no-report", report);
        File.Delete(report);
        var shown = await Fixture.UntilAsync("the report is shown", async () =>
            await user.GetAsync(new Uri(home, "reports/run-1")) is { IsSuccessStatusCode: true } found ? found : null
        );
        Assert.StartsWith("sandbox;", shown.Headers.GetValues("Content-Security-Policy").Single());
        Assert.Equal(HttpStatusCode.NotFound, (await user.GetAsync(new Uri(home, "reports/no-report"))).StatusCode);
        await Fixture.DockerOkAsync("m1", "config", "rm", "run-1", "no-report");

        user.DefaultRequestHeaders.Add("Origin", "https://127.0.0.1:8080");
        Assert.Equal(HttpStatusCode.Forbidden, (await user.GetAsync(home)).StatusCode);

        Task<HttpResponseMessage> LogInAsync(string code) => user.PostAsync(Root, new FormUrlEncodedContent([new("code", code)]));
    }
}
