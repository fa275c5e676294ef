namespace Swarm.EndToEnd;

/// <summary>Runs the example for pytest as its guide does, and checks that a run does not blame it for the lab or the machine.</summary>
[Collection(nameof(Alone))]
[Trait(Needs.Name, Needs.Native)]
public sealed class OwnTestsChaosTests : IAsyncLifetime
{
    private const string Lab = "e2e-own";
    private const string Page = "curl -fsm 5 http://127.0.0.1:$WEB_PORT/cgi-bin/page";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("swarm-e2e-own-");
    private readonly int _port = Testing.LocalRegistry.FreePort();

    public async ValueTask InitializeAsync() =>
        await RunAsync(0, $"cp '{Path.GetFullPath("../../../../../chaos/examples/pytest", AppContext.BaseDirectory)}'/*.* .");

    public async ValueTask DisposeAsync()
    {
        await Shell.RunAsync(LabFixture.Binary, ["lab", "down", Lab]);
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Tests_count_during_a_fault_only_on_request_and_the_printed_command_repeats_it()
    {
        var plan = await RunAsync(0, "swarm chaos suggest compose.yaml > plan.yaml; swarm chaos plan plan.yaml | grep 'pause service ads'");
        var command = $"swarm chaos test compose.yaml --offline --lab {Lab} --only {plan.Split('.')[0]}";
        Assert.Matches("held +fault .* pause service ads .* after: passed", await RunAsync(0, $"{command} -- pytest-3 -q -k offer"));

        var output = await RunAsync(1, $"{command} --during -- pytest-3 -q -k offer");
        Assert.Contains("FAILED test_page.py::test_page_has_an_offer", output, StringComparison.Ordinal);
        Assert.Matches("tests during fault .*\\s*<failure", await RunAsync(0, "cat chaos-reports/*/junit.xml"));
        var repeat = output.Split('\n').First(line => line.StartsWith("  repeat", StringComparison.Ordinal))["  repeat".Length..];
        await RunAsync(1, repeat.Replace(" -- ", $" --lab {Lab} -- ", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Test_asks_for_a_fault_which_also_ends_when_its_command_is_killed()
    {
        var output = await RunAsync(
            0,
            $"""
            eval "$(swarm lab up {Lab} --offline --managers 1 --workers 1 --publish $WEB_PORT)"
            swarm stack deploy --detach=false --compose-file compose.yaml shop
            timeout 60 sh -c 'until {Page} | grep offer; do sleep 0.1; done'
            pytest-3 -q
            swarm chaos fault cpu ads -- swarm chaos fault cpu ads -- true || echo "refused with $?"
            swarm chaos fault kill 'task of ads' -- sh -c 'exit 3' || echo "exited with $?"
            setsid --wait swarm chaos fault pause ads -- sh -c 'echo "paused: $({Page})."; kill -KILL 0' || echo killed
            timeout 60 sh -c 'until {Page} | grep offer; do sleep 0.1; done'
            """
        );
        Assert.Matches(@"2 passed.*\nrefused with 125\nexited with 3\npaused: page \.\nkilled\npage offer", output);
    }

    [Theory]
    [InlineData("command: rm /www/x", 1, "no recovery within 3 s")]
    [InlineData("command: rm /www/x, undo: 'false', for: 100ms", 2, "The lab failed")]
    [InlineData("command: 'rm /www/x; for i in 1 2 3 4; do taskset 1 yes >/dev/null 2>&1 & done'", 2, "The machine was too busy")]
    public async Task Application_is_blamed_only_if_the_fault_has_ended_and_it_had_a_cpu(string fault, int status, string reason)
    {
        await File.WriteAllTextAsync(
            Path.Combine(_folder.FullName, "chaos.yaml"),
            $$"""
            name: blame
            stack: compose.yaml
            cluster: { managers: 1 }
            converge: 3s
            setup: { command: touch /www/x, in: ads }
            probes: [{ http: "http://ads/x", errors: 0%, excuse: forced }]
            cycles: [{ kind: command, in: ads, {{fault}} }, { kind: kill, target: task }]
            """
        );
        var output = await RunAsync(status, $"swarm chaos run chaos.yaml --offline --lab {Lab}");
        Assert.Contains(reason, output, StringComparison.Ordinal);
        Assert.Contains("the last 1 of 2 faults (the run stopped)", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Tests_that_get_no_cpu_prove_nothing()
    {
        // They pass twice for the baseline. Later runs fail after four processes have shared one CPU.
        const string tests =
            "echo >> runs; [ $(wc -l < runs) -le 2 ] || { for i in 1 2 3 4; do timeout 3 taskset 1 yes >/dev/null & done; "
            + "wait; false; }";
        var output = await RunAsync(2, $"swarm chaos test compose.yaml --offline --lab {Lab} --only 1 --converge 2s -- '{tests}'");
        Assert.Matches("UNKNOWN +tests after .*\\s+The machine was too busy", output);
    }

    private async Task<string> RunAsync(int status, string script)
    {
        var path = $"{Path.GetDirectoryName(LabFixture.Binary)}:{Environment.GetEnvironmentVariable("PATH")}";
        var run = await Shell.RunAsync("bash", ["-ec", $"cd '{_folder.FullName}'\n{script}"], ("PATH", path), ("WEB_PORT", $"{_port}"));
        Assert.True(run.ExitCode == status, run.ToString());
        return run.Output;
    }
}
