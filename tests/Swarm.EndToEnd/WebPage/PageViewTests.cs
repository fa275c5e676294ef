using PuppeteerSharp;

namespace Swarm.EndToEnd.WebPage;

/// <summary>What the views show, and that everybody can use them.</summary>
[Trait(Needs.Name, Needs.Tools)]
public sealed class PageViewTests(SmallLabFixture lab) : PageTest(lab), IClassFixture<SmallLabFixture>
{
    private const string Stack = """
        services:
          web:
            image: busybox
            command: sh -c '[ ${MODE} = good ] || { echo unknown mode; exit 3; }; exec sleep infinity'
            stop_signal: KILL
            volumes: [uploads:/data]
            deploy:
              labels: { swarm.http: "http://shop.test" }
              update_config: { monitor: 3s }
        volumes:
          uploads:
        """;

    [Fact]
    [Trait(Needs.Name, Needs.Night)]
    public async Task Each_view_passes_axe_fits_a_phone_and_loads_nothing_from_elsewhere()
    {
        bool[] outcomes = [await DeployAsync("good"), await DeployAsync("typo"), await DeployAsync("good")];
        Assert.Equal([true, false, true], outcomes);
        await SwarmAsync("w1", "volume", "create", "handmade");
        var page = await OpenAsync();
        List<string> findings = [];
        page.Request += (_, sent) =>
            findings.AddRange(sent.Request.Url.StartsWith(Root, StringComparison.Ordinal) ? [] : [sent.Request.Url]);

        await CheckAsync("", "#live", "shop_web.1");
        await CheckAsync("services", "#live", "Deployment 3");
        await CheckAsync("nodes", "#live", "Drain");
        await CheckAsync(await LinkAsync("actions/drain"), "main", "takes no new tasks");
        await CheckAsync("raft", "#live", "leader");
        await CheckAsync("volumes", "#live", "handmadew1local");
        await CheckAsync("data", "#live", "shop_uploads");
        await CheckAsync("sites", "#live", "Access");
        await CheckAsync("reports", "#live", "There are no reports.");
        await CheckAsync("stacks/shop/2", "#live", "unknown mode");
        await CheckAsync(await LinkAsync("actions/returntodeployment1"), "main", "Return stack shop to deployment 1?");
        await CheckAsync("services/shop_web", "#live", "Shell");
        var (scale, shell) = (await LinkAsync("actions/scale"), await LinkAsync("shell/"));
        await CheckAsync(scale, "main", "Show the effect");
        await CheckAsync(scale + "?replicas=0", "main", "would stop on");
        await CheckAsync(shell, ".xterm-rows", "/ #");
        Assert.Empty(Problems);
        await CheckAsync("actions/restart/gone", "main", "This action is no longer possible");
        await page.FollowAsync("header button");
        findings.AddRange(await page.ViolationsAsync());
        Assert.Empty(findings);

        Task<string> LinkAsync(string start) =>
            page.ValueAsync<string>($"document.querySelector('a[href^=\"{start}\"]').getAttribute('href')");

        async Task CheckAsync(string path, string selector, string text)
        {
            await page.VisitAsync(path);
            await page.UntilTextAsync(selector, text);
            foreach (var (width, scheme) in new[] { (1200, "light"), (360, "dark") })
            {
                await page.SetViewportAsync(new ViewPortOptions { Width = width, Height = 740 });
                await page.EmulateMediaFeaturesAsync([new() { MediaFeature = MediaFeature.PrefersColorScheme, Value = scheme }]);
                await page.UntilAsync("() => document.documentElement.scrollWidth <= innerWidth");
                findings.AddRange(await page.ViolationsAsync());
            }

            Assert.DoesNotContain("<p>", await page.ValueAsync<string>("document.body.innerText"));
        }
    }

    [Fact]
    public async Task Service_is_scaled_by_keyboard_alone_and_the_root_leads_to_the_session()
    {
        await SwarmAsync("m1", [.. Create, "--name=keys", "busybox", "sleep", "infinity"]);
        var page = await OpenAsync();
        await page.GoToAsync(Root);
        await page.UntilTextAsync("#live", "keys.1");

        await EnterAsync("keys.1");
        await EnterAsync("Scale");
        await TabToAsync("Replicas");
        await page.Keyboard.TypeAsync("2");
        await EnterAsync("Show the effect");
        await page.UntilTextAsync("main", "keys.2 would");
        await SwarmAsync("m1", "service", "update", "--detach", "--label-add=by=colleague", "keys");
        await page.UntilTextAsync("#live", "This preview is out of date.");
        await EnterAsync("Scale to 2");
        await page.UntilTextAsync("main", "Nothing was done, because the service has changed");
        await EnterAsync("Scale to 2");

        await page.UntilTextAsync("dl", "2/2");

        async Task EnterAsync(string name)
        {
            await TabToAsync(name);
            await Task.WhenAll(page.WaitForNavigationAsync(), page.Keyboard.PressAsync("Enter"));
        }

        async Task TabToAsync(string name)
        {
            const string Focused = "document.activeElement.ariaLabel ?? document.activeElement.textContent";
            for (var presses = 0; await page.ValueAsync<string>(Focused) != name; presses++)
            {
                Assert.True(presses < 50, $"the keyboard does not reach {name}");
                await page.Keyboard.PressAsync("Tab");
            }
        }
    }

    [Fact]
    [Trait(Needs.Name, Needs.Night)]
    public async Task Sites_shows_the_certificate_from_pebble_and_the_access_as_the_command_does()
    {
        await SwarmAsync("m1", "proxy", "update", "--acme=off");
        string[] labels = ["--label=swarm.http=shop.example.test", "--label=swarm.http.allow=192.0.2.0/24"];
        await SwarmAsync("m1", [.. Create, "--name=private", .. labels, "busybox", "httpd", "-f"]);
        var page = await OpenAsync();
        await page.VisitAsync("sites");
        await page.UntilTextAsync("tbody", "self-signedfrom 192.0.2.0/24");
        using var pebble = new LabPebble(Fixture.Lab);
        await Fixture.UntilAsync("Pebble listens", () => Task.FromResult(pebble.IsListening ? "yes" : null));

        await SwarmAsync("m1", "proxy", "update", $"--acme={pebble.Url}", $"--acme-roots={pebble.Roots}");

        await page.UntilTextAsync("[data-name=Certificate]", "Pebble Intermediate CA");
        var shown = await page.ValueAsync<string>("document.querySelector('[data-name=Certificate]').textContent");
        Assert.Contains(shown, await SwarmAsync("m1", "proxy", "ls"));
    }

    private async Task<bool> DeployAsync(string mode)
    {
        var folder = Directory.CreateTempSubdirectory("page-");
        var file = Path.Combine(folder.FullName, "compose.yaml");
        await File.WriteAllTextAsync(file, Stack);
        (string, string)[] environment = [("DOCKER_HOST", Fixture.Lab.Paths("m1").DockerHost), ("MODE", mode)];
        var result = await Shell.RunAsync(LabFixture.Binary, ["stack", "deploy", "-c", file, "shop"], environment);
        folder.Delete(recursive: true);
        return result.ExitCode == 0;
    }
}
