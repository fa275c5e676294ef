using System.Net;
using System.Net.WebSockets;
using System.Text;
using Swarm.Api.Wire;

namespace Swarm.EndToEnd.Guards;

/// <summary>Sessions of the page, the ingress network and the audit trail, on several nodes.</summary>
public sealed class ClusterGuardTests(LabFixture lab) : IClassFixture<LabFixture>, IAsyncLifetime
{
    private static readonly string[] Create = ["service", "create", "--detach", "--stop-signal=KILL"];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await lab.MakeWholeAsync();
        await SwarmAsync("m1", "ui", "--off");
    }

    [Fact]
    public async Task Link_logs_in_once_and_shells_end_with_their_connection_their_session_and_the_page()
    {
        await lab.DockerOkAsync("m1", [.. Create, "--name=shell", "--constraint=node.role==worker", "busybox", "sleep", "infinity"]);
        var task = (await lab.RunningAsync("m1", "shell", 1))[0].ID;
        using var user = NewVisitor();
        using var thief = NewVisitor();
        var code = await NewCodeAsync();
        var home = (await user.LogInAsync(Address("m1"), code)).RequestMessage!.RequestUri!;
        Assert.Equal(HttpStatusCode.Forbidden, (await thief.LogInAsync(Address("m1"), code)).StatusCode);
        Assert.Equal(HttpStatusCode.Forbidden, (await thief.LogInAsync(Address("m2"), code)).StatusCode);

        await ShellEndsAsync(user, home, socket => socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, default));
        await ShellEndsAsync(user, home, socket => Task.Run(socket.Abort));

        // A copy of the cookie is used at another manager.
        var elsewhere = new UriBuilder(home) { Host = Address("m2") }.Uri;
        var cookie = user.Cookies.GetAllCookies().Single();
        thief.Cookies.Add(elsewhere, new Cookie(cookie.Name, cookie.Value, cookie.Path));
        await ShellEndsAsync(thief, elsewhere, _ => user.Http.PostAsync(new Uri(home, "logout"), null));
        Assert.Equal("/", (await thief.Http.GetAsync(elsewhere)).RequestMessage!.RequestUri!.AbsolutePath);

        await user.LogInAsync(Address("m1"), await NewCodeAsync());
        user.Http.DefaultRequestHeaders.Add("Origin", [$"https://{home.Authority}", "https://other.test"]);
        Assert.Equal(HttpStatusCode.Forbidden, (await user.Http.GetAsync(home)).StatusCode);
        user.Http.DefaultRequestHeaders.Clear();
        await ShellEndsAsync(user, home, _ => SwarmAsync("m1", "ui", "--off"));

        var audit = await SwarmAsync("m3", "audit");
        Assert.Matches($@"m2 +session \w+ +{Address("w1")} +ok +page shell task=shell\.1\.", audit);
        Assert.Matches($@"m2 +unknown +{Address("w1")} +failed +page login", audit);

        async Task ShellEndsAsync(Visitor visitor, Uri page, Func<WebSocket, Task> end)
        {
            using var socket = await visitor.OpenSocketAsync(new Uri(page, $"shell/{task}"));
            var input = Encoding.ASCII.GetBytes("trap '' HUP; sleep $((4320 + 1)) & sleep $((4320 + 2))\n");
            await socket.SendAsync(input, WebSocketMessageType.Binary, endOfMessage: true, default);
            await UntilProcessesAsync("the shell runs", processes => processes.Contains("sleep 4322"));
            await end(socket);
            await UntilProcessesAsync("the shell has ended", processes => !processes.Contains("sleep 432"));
        }

        Task UntilProcessesAsync(string what, Func<string, bool> holds) =>
            lab.UntilAsync(what, async () => holds(await SwarmAsync("m1", "exec", "shell", "ps")) ? "yes" : null);
    }

    [Fact]
    public async Task Site_reaches_no_port_of_another_and_the_proxy_follows_a_changed_port()
    {
        const string server = "mkdir a b; echo site > a/index.html; echo admin > b/index.html; httpd -h b -p 9000; exec httpd -f -h a";
        await lab.DockerOkAsync(
            "m1",
            [.. Create, "--name=sa", $"--label=swarm.http=http://{Address("m1")}", "busybox", "sh", "-c", server]
        );
        await lab.DockerOkAsync("m1", [.. Create, "--name=sb", "--publish=8087:80", "busybox", "sleep", "infinity"]);
        var target = (await lab.RunningAsync("m1", "sa", 1))[0].NetworksAttachments!.Single().Addresses!.Single().Split('/')[0];
        await lab.RunningAsync("m1", "sb", 1);
        using var visitor = NewVisitor();
        await UntilSiteSaysAsync("site\n");
        var attempts = await SwarmAsync("m1", "exec", "sb", "sh", "-c", $"for port in 80 9000; do nc {target} $port 2>&1; done; true");
        Assert.Equal(2, attempts.Split('\n').Count(line => line.Contains("Connection refused")));

        await lab.DockerOkAsync("m1", "service", "update", "--detach", "--label-add=swarm.http.port=9000", "sa");
        await UntilSiteSaysAsync("admin\n");

        Task UntilSiteSaysAsync(string text) => lab.UntilAsync($"the site says {text}", async () =>
            {
                var page = "";
                await Record.ExceptionAsync(async () => page = await visitor.Http.GetStringAsync($"http://{Address("m1")}/"));
                return page == text ? page : null;
            });
    }

    [Fact]
    public async Task Audit_lists_what_was_done_on_all_managers_without_its_secrets()
    {
        const string marker = "SECRETMARKER";
        var since = $"--since={TimeProvider.System.GetUtcNow():O}";
        await lab.DockerOkAsync("m1", [.. Create, "--name=audited", $"--env=A={marker}", "busybox", "sleep", "infinity"]);
        var task = (await lab.RunningAsync("m1", "audited", 1))[0];
        await SwarmAsync("m2", "exec", "audited", "echo", marker);
        await lab.DockerOkAsync("m3", "service", "rm", task.ServiceID!);
        Assert.NotEqual(0, (await lab.DockerAsync("m3", "secret", "rm", "missing")).ExitCode);
        await lab.DockerOkAsync("w1", "volume", "create", "audited");
        await lab.DockerOkAsync("w1", "volume", "rm", "audited");
        using (var client = lab.Lab.Connect("m2"))
        {
            await client.SaveStateAsync(LabFixture.Soon());
            await Assert.ThrowsAnyAsync<Exception>(() => client.RequestAsync(HttpMethod.Post, $"/hooks/update/x?token={marker}", default));
        }

        // A result is recorded after its response.
        var audit = await lab.UntilAsync("the last request has its result", async () =>
            await SwarmAsync("m1", "audit", since) is var text && text.Contains("failed (403)", StringComparison.Ordinal) ? text : null
        );
        Assert.Matches(@"m1 +user root.* socket, pid \d+ +ok +POST /services/create name=audited image=busybox", audit);
        Assert.Matches(@"m2 .* ok +POST /tasks/.*/exec", audit);
        Assert.Matches($@"m3 .* ok +DELETE /services/{task.ServiceID} name=audited\n", audit);
        Assert.Matches(@"m3 .* failed \(404\) +DELETE /secrets/missing\n", audit);
        Assert.Matches(@"m2 .* ok +POST /swarm/backup\n", audit);
        Assert.Matches(@"m2 .* failed \(403\) +POST /hooks/update/x$", audit);
        Assert.DoesNotContain(marker, audit);
        Assert.DoesNotContain("/volumes", audit);
        Assert.Contains("\"Action\":\"POST /volumes/create\"", await SwarmAsync("m1", "audit", since, "--node=w1", "--format=json"));
        Assert.Contains("DELETE /volumes/audited", await SwarmAsync("w1", "audit", "--tail=1"));

        await lab.Lab.KillAsync(["m3"], daemonOnly: true, CancellationToken.None);
        var partial = await Shell.RunAsync(LabFixture.Binary, ["-H", lab.Lab.Paths("m1").DockerHost, "audit", since]);
        Assert.Contains("/services/create", partial.Output);
        Assert.Contains("the records of m3 are missing", partial.Error);
        Assert.Equal(1, partial.ExitCode);
    }

    [Fact]
    public async Task Link_of_a_lab_opens_on_this_machine()
    {
        var link = (await SwarmAsync("m1", "ui")).Trim();
        Assert.StartsWith("https://127.0.0.1:", link);
        var page = await Shell.RunAsync("curl", ["--silent", "--insecure", "--noproxy", "*", link]);
        Assert.Contains("<form", page.Output);
    }

    private string Address(string node) => lab.Lab.Endpoints().Single(one => one.Node == node).Address;

    private Visitor NewVisitor() => new("/run/netns/" + lab.Lab.Paths("w1").Namespace);

    /// <summary>Returns a code once the second manager serves the page, too.</summary>
    private async Task<string> NewCodeAsync()
    {
        await SwarmAsync("m1", "ui");
        await SwarmAsync("m2", "ui");
        using var client = lab.Lab.Connect("m1");
        return (await client.EnableUiAsync(new UiSpec(), LabFixture.Soon())).Code;
    }

    private async Task<string> SwarmAsync(string node, params string[] arguments)
    {
        var result = await Shell.RunAsync(LabFixture.Binary, ["-H", lab.Lab.Paths(node).DockerHost, .. arguments]);
        Assert.True(result.ExitCode == 0, $"{result}\n{lab.Logs()}");
        return result.Output;
    }
}
