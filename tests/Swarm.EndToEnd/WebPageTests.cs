using System.Net;
using PuppeteerSharp;
using Swarm.Api.Wire;
using Swarm.Lab.Network;

namespace Swarm.EndToEnd;

/// <summary>The managers' web page, in Chromium.</summary>
[Trait(Needs.Name, Needs.Tools)]
public sealed class WebPageTests(LabFixture lab) : IClassFixture<LabFixture>, IAsyncLifetime
{
    private const string Markup = "<img src=x>";

    private int _port;
    private string _code = "";

    private string Root => $"https://127.0.0.1:{_port}/";

    public async ValueTask InitializeAsync()
    {
        _port = Testing.LocalRegistry.FreePort();
        await lab.Lab.PublishAsync([new PublishedPort(_port, 9443)], CancellationToken.None);
        using var client = lab.Lab.Connect("m1");
        _code = (await client.EnableUiAsync(new UiSpec(), LabFixture.Soon())).Code;
        using var http = NewClient();
        await lab.UntilAsync("the page is served", async () =>
            await Record.ExceptionAsync(() => http.GetStringAsync(Root)) is null ? "yes" : null
        );
    }

    public async ValueTask DisposeAsync()
    {
        await lab.Lab.UnpublishAsync([_port], CancellationToken.None);
        await lab.MakeWholeAsync();
        using var client = lab.Lab.Connect("m1");
        await client.DisableUiAsync(LabFixture.Soon());
    }

    [Fact]
    public async Task User_on_a_phone_watches_a_task_move_reads_its_log_and_runs_a_command()
    {
        string[] create = ["service", "create", "--detach", "--name=shown", "--constraint=node.role==worker", "--stop-signal=KILL"];
        await lab.DockerOkAsync("m1", [.. create, "busybox", "sh", "-c", $"echo '{Markup}'; exec sleep infinity"]);
        await using var browser = await LaunchAsync();
        var page = await browser.NewPageAsync();
        await page.SetViewportAsync(new ViewPortOptions { Width = 360, Height = 740 });
        List<string> problems = [];
        page.PageError += (_, error) => problems.Add(error.Message);
        page.Console += (_, line) => problems.AddRange(line.Message.Type == ConsoleType.Error ? [line.Message.Text] : []);

        await page.GoToAsync($"{Root}#{_code}");
        await page.WaitForSelectorAsync("[data-node] .task.good[data-task='shown.1']");
        var node = await page.EvaluateExpressionAsync<string>("document.querySelector('.task.good').closest('.node').dataset.node");
        await lab.DockerOkAsync("m1", "node", "update", "--availability=drain", node);
        await page.WaitForSelectorAsync($"[data-node={(node == "w1" ? "w2" : "w1")}] .task.good[data-task='shown.1']");
        await page.WaitForSelectorAsync("meter");

        await FollowAsync(page, ".task.good");
        await UntilTextAsync(page, "#log", $"shown.1 | {Markup}");
        Assert.Equal(360, await page.EvaluateExpressionAsync<int>("document.documentElement.scrollWidth"));

        await FollowAsync(page, "a[href^='shell/']");
        await page.TypeAsync("#shell input", "echo $((6 * 7)); exit 3\n");
        await UntilTextAsync(page, "#terminal", "\n42\n");
        await UntilTextAsync(page, "#terminal", "[exit status 3]");

        var inside = page.Url;
        await FollowAsync(page, "header button");
        await page.GoToAsync(inside);
        Assert.Equal(Root, page.Url);
        Assert.Empty(problems);
    }

    [Fact]
    public async Task User_on_a_phone_finds_a_bad_update_and_repairs_it_and_a_reader_can_only_watch()
    {
        const string Script = "echo starting; [ $MODE = good ] || { echo unknown mode; exit 3; }; exec sleep infinity";
        string[] flags = ["--label=com.docker.stack.namespace=shop", "--env=MODE=good", "--stop-signal=KILL", "--update-monitor=2s"];
        await lab.DockerOkAsync("m1", ["service", "create", "--name=till", "--publish=8471:80", .. flags, "busybox", "sh", "-c", Script]);
        await lab.DockerOkAsync("m1", "service", "update", "--detach", "--env-add=MODE=typo", "till");
        await using var browser = await LaunchAsync();
        var page = await browser.NewPageAsync();
        await page.SetViewportAsync(new ViewPortOptions { Width = 360, Height = 740 });
        await OpenServiceAsync(_code);

        await UntilTextAsync(page, "dl", "8471 → 80/tcp");
        await UntilTextAsync(page, ".timeline", "exit (3)");
        await page.TypeAsync("#search input", "UNKNOWN\n");
        await page.WaitForExpressionAsync(@"/^([\d-]{10} [\d:]{8} .* unknown mode\n)+$/.test(document.querySelector('#log').textContent)");
        await ConfirmAsync("rollback", "MODE=good");
        await UntilTextAsync(page, "dl", "rollback completed");
        await ConfirmAsync("restart", "Restart till?");
        await UntilTextAsync(page, ".timeline", "because the service was restarted");
        await UntilTextAsync(page, "dl", "update completed");
        await FollowAsync(page, "a[href^='actions/scale']");
        await page.EvaluateExpressionAsync("document.querySelector('[name=replicas]').value = 2");
        await FollowAsync(page, "#confirm button");
        await UntilTextAsync(page, "dl", "2/2");
        await FollowAsync(page, "a[href='./nodes']");
        await ConfirmAsync("drain", "takes no new tasks");
        await ConfirmAsync("activate", "takes tasks again");
        Assert.Matches("(?s)page rollback.*page restart.*page scale.*replicas=2.*page drain.*page activate", await AuditAsync());

        using var client = lab.Lab.Connect("m1");
        await OpenServiceAsync((await client.EnableUiAsync(new UiSpec { ReadOnly = true }, LabFixture.Soon())).Code);
        await UntilTextAsync(page, "#log", "starting");
        Assert.DoesNotMatch("MODE=|actions/|shell/", await page.GetContentAsync());

        async Task<string> AuditAsync() =>
            (await Shell.RunAsync(LabFixture.Binary, ["audit"], ("DOCKER_HOST", lab.Lab.Paths("m1").DockerHost))).Output;

        async Task OpenServiceAsync(string code)
        {
            await page.GoToAsync($"{Root}#{code}");
            await FollowAsync(page, "a[href='./services']");
            await UntilTextAsync(page, "#live", "Stack shop");
            await FollowAsync(page, "a[href='services/till']");
        }

        async Task ConfirmAsync(string verb, string explanation)
        {
            await FollowAsync(page, $"a[href^='actions/{verb}']");
            await UntilTextAsync(page, "main", explanation);
            Assert.Equal(360, await page.EvaluateExpressionAsync<int>("document.documentElement.scrollWidth"));
            await FollowAsync(page, "#confirm button");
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
        string[] create = ["service", "create", "--detach", "--stop-signal=KILL"];
        await lab.DockerOkAsync("m1", [.. create, "--name=kept", "busybox", "sh", "-c", Script]);
        await using var browser = await LaunchAsync();
        var page = await browser.NewPageAsync();
        await page.GoToAsync($"{Root}#{_code}");
        await FollowAsync(page, "a[href='./services']");
        await page.WaitForSelectorAsync("a[href='services/kept']");
        await page.FocusAsync("a[href='services/kept']");
        await page.EvaluateExpressionAsync("getSelection().selectAllChildren(document.activeElement)");

        // The new row comes before the one with the focus.
        await lab.DockerOkAsync("m1", [.. create, "--name=added", "--replicas=0", "busybox"]);
        await UntilTextAsync(page, "#live", "added");
        Assert.Equal("services/kept", await page.EvaluateExpressionAsync<string>("document.activeElement.getAttribute('href')"));
        Assert.Equal("kept", await page.EvaluateExpressionAsync<string>("getSelection().toString()"));

        await Task.WhenAll(page.WaitForNavigationAsync(), page.Keyboard.PressAsync("Enter"));
        await UntilTextAsync(page, "#log", $"kept.1 | red {Markup} &amp; type\n");
        await UntilTextAsync(page, "#log", "kept.1 | link end\n");
        Assert.Equal(0, await page.EvaluateExpressionAsync<int>("document.querySelector('#log').childElementCount"));
    }

    [Fact]
    public async Task Pages_need_a_session_and_requests_of_other_origins_are_refused()
    {
        using var user = NewClient();
        Assert.Equal(HttpStatusCode.Forbidden, (await LogInAsync(_code[..^2])).StatusCode);
        var home = (await LogInAsync(_code)).RequestMessage!.RequestUri!;
        Assert.Contains("<td data-name=\"Node\">w2</td>", await user.GetStringAsync(new Uri(home, "nodes")));
        Assert.Contains("no &lt;b&gt;", await (await user.GetAsync(new Uri(home, "<b>"))).Content.ReadAsStringAsync());

        using var stranger = NewClient();
        Assert.Equal(Root, (await stranger.GetAsync(new Uri(home, "nodes"))).RequestMessage!.RequestUri!.ToString());

        var report = Path.GetTempFileName();
        await File.WriteAllTextAsync(report, "<h1>held</h1>");
        await lab.DockerOkAsync("m1", "config", "create", "--label=swarm.chaos.report", "run-1", report);
        await lab.DockerOkAsync("m1", "config", "create", "no-report", report);
        File.Delete(report);
        var shown = await lab.UntilAsync("the report is shown", async () =>
            await user.GetAsync(new Uri(home, "reports/run-1")) is { IsSuccessStatusCode: true } found ? found : null
        );
        Assert.StartsWith("sandbox;", shown.Headers.GetValues("Content-Security-Policy").Single());
        Assert.Equal(HttpStatusCode.NotFound, (await user.GetAsync(new Uri(home, "reports/no-report"))).StatusCode);
        await lab.DockerOkAsync("m1", "config", "rm", "run-1", "no-report");

        user.DefaultRequestHeaders.Add("Origin", "https://127.0.0.1:8080");
        Assert.Equal(HttpStatusCode.Forbidden, (await user.GetAsync(home)).StatusCode);

        Task<HttpResponseMessage> LogInAsync(string code) => user.PostAsync(Root, new FormUrlEncodedContent([new("code", code)]));
    }

    /// <summary>An update may remove an element, so one call must find the link and click it.</summary>
    private static async Task FollowAsync(IPage page, string selector)
    {
        var missing = await Record.ExceptionAsync(() => page.WaitForSelectorAsync(selector));
        if (missing is not null)
        {
            var text = await page.EvaluateExpressionAsync<string>("document.body.innerText.replaceAll('\\n', ' ')");
            Assert.Fail($"{missing.Message}\n{page.Url} shows: {text}");
        }

        await Task.WhenAll(page.WaitForNavigationAsync(), page.EvaluateFunctionAsync("at => document.querySelector(at).click()", selector));
    }

    private static Task<IJSHandle> UntilTextAsync(IPage page, string selector, string text) =>
        page.WaitForFunctionAsync("(at, text) => document.querySelector(at).textContent.includes(text)", selector, text);

    private static HttpClient NewClient() =>
        new(
            new SocketsHttpHandler
            {
                SslOptions = { RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null },
            }
        );

    /// <summary>Starts a browser that reaches only this machine. Its sandbox does not work for root.</summary>
    private static Task<IBrowser> LaunchAsync() =>
        Puppeteer.LaunchAsync(
            new LaunchOptions
            {
                ExecutablePath = Testing.Requires.Program("chromium"),
                AcceptInsecureCerts = true,
                Timeout = 120_000,
                Args =
                [
                    "--disable-gpu",
                    "--host-resolver-rules=\"MAP * ~NOTFOUND, EXCLUDE 127.0.0.1\"",
                    .. Environment.IsPrivilegedProcess ? ["--no-sandbox"] : Array.Empty<string>(),
                ],
            }
        );
}
