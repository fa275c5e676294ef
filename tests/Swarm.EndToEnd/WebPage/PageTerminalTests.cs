using PuppeteerSharp;

namespace Swarm.EndToEnd.WebPage;

/// <summary>The log of a service, and the shell in a task.</summary>
[Trait(Needs.Name, Needs.Tools)]
public sealed class PageTerminalTests(SmallLabFixture lab) : PageTest(lab), IClassFixture<SmallLabFixture>
{
    private const string Rows = ".xterm-rows";

    private const string Paste = """
        text => {
            const clipboardData = new DataTransfer();
            clipboardData.setData('text/plain', text);
            document.activeElement.dispatchEvent(new ClipboardEvent('paste', { clipboardData }));
        }
        """;

    [Fact]
    public async Task Search_finds_what_is_on_the_screen_and_an_error_has_no_colour_codes()
    {
        const string Script = @"printf 'disk \033[1;31mfull\033[0m\n'; echo other; exit 3";
        await SwarmAsync("m1", [.. Create, "--name=sick", "--restart-condition=none", "busybox", "sh", "-c", Script]);
        var page = await OpenAsync();
        await page.VisitAsync("services/sick");
        await page.UntilTextAsync("#log", "other");
        await page.UntilTextAsync("#live", "disk full | other");
        Assert.DoesNotContain("31m", await SwarmAsync("m1", "service", "ps", "--no-trunc", "sick"));

        await page.TypeAsync("#search input", "disk full\n");

        await page.UntilAsync(@"() => /^[^\n]* sick.1 \| disk full\n$/.test(document.querySelector('#log').textContent)");

        var ended = page.WaitForResponseAsync(response => response.Status == System.Net.HttpStatusCode.NoContent);
        await SwarmAsync("m1", "service", "rm", "sick");
        await ended;
        await page.TypeAsync("#search input", "\n");
        Assert.EndsWith("sick.1 | disk full\n", await page.ValueAsync<string>("document.querySelector('#log').textContent"));
    }

    [Fact]
    public async Task Log_holds_still_for_a_selection_and_says_what_it_has_dropped()
    {
        const string Script = "echo first; until [ -e /go ]; do sleep 0.1; done; seq 2500; exec sleep infinity";
        await SwarmAsync("m1", [.. Create, "--name=chatty", "busybox", "sh", "-c", Script]);
        var page = await OpenAsync();
        await page.VisitAsync("services/chatty");
        await page.UntilTextAsync("#log", "first");
        await page.EvaluateExpressionAsync("getSelection().selectAllChildren(document.querySelector('#log'))");

        await SwarmAsync("m1", "exec", "chatty.1", "touch", "/go");

        await page.UntilTextAsync(
            "#dropped",
            "New lines that wait: 2000. This view keeps 2000 lines. Earlier lines that it has dropped: 500."
        );
        Assert.EndsWith("first", (await page.ValueAsync<string>("getSelection().toString()")).Trim());
        await page.EvaluateExpressionAsync("getSelection().empty()");
        await page.UntilTextAsync("#log", "| 2500\n");
        await page.UntilTextAsync("#dropped", "dropped: 501.");
    }

    [Fact]
    public async Task Shell_takes_ctrl_c_a_new_size_a_long_paste_and_a_full_screen_program()
    {
        await SwarmAsync("m1", [.. Create, "--name=box", "busybox", "sleep", "infinity"]);
        var page = await OpenAsync();
        await page.VisitAsync("services/box");
        await page.FollowAsync("a[href^='shell/']");
        await page.UntilTextAsync(Rows, "/ #");

        await page.Keyboard.TypeAsync("yes flood$((1 + 1))\n");
        await page.UntilTextAsync(Rows, "flood2flood2flood2");
        await PressAsync(page, "Control", "c");
        await page.UntilTextAsync(Rows, "/ #");

        await page.SetViewportAsync(new ViewPortOptions { Width = 360, Height = 740 });
        await page.Keyboard.TypeAsync("clear; until [ $(stty size | cut -d' ' -f2) -lt 50 ]; do sleep 0.1; done; echo narrow$((1 + 1))\n");
        await page.UntilTextAsync(Rows, "narrow2");

        await page.Keyboard.TypeAsync("clear; echo ready$((1 + 1)); head -n 5000 | tee /dev/tty | wc -c\n");
        await page.UntilTextAsync(Rows, "ready2");
        await page.EvaluateFunctionAsync(Paste, string.Concat(Enumerable.Repeat(new string('x', 39) + "\n", 5000)));
        await page.UntilTextAsync(Rows, "200000");

        await page.Keyboard.TypeAsync("vi /note\n");
        await page.UntilTextAsync(Rows, "~~~");
        await page.Keyboard.TypeAsync("igrün");
        await page.Keyboard.PressAsync("Escape");
        await page.UntilTextAsync(Rows, "- /note [Modified]");
        await page.Keyboard.TypeAsync(":wq\n");
        await page.UntilTextAsync(Rows, "/ #");
        await page.Keyboard.TypeAsync("clear; printf '\\033[38;2;255;100;0m%s\\033[0m\\n' $(cat /note)\n");
        const string IsOrange = "span => span.textContent.startsWith('gr') && getComputedStyle(span).color === 'rgb(255, 100, 0)'";
        await page.UntilAsync($"() => [...document.querySelectorAll('{Rows} span')].some({IsOrange})");

        Assert.Equal("pre", await page.ValueAsync<string>($"getComputedStyle(document.querySelector('{Rows}')).whiteSpace"));
        await PressAsync(page, "Shift", "Tab");
        Assert.Equal("interrupt", await page.ValueAsync<string>("document.activeElement.id"));
        Assert.Empty(Problems);
    }

    private static async Task PressAsync(IPage page, string modifier, string key)
    {
        await page.Keyboard.DownAsync(modifier);
        await page.Keyboard.PressAsync(key);
        await page.Keyboard.UpAsync(modifier);
    }
}
