namespace Swarm.EndToEnd;

/// <summary>Runs the example for pytest as its guide does, and checks that a run does not blame it for the lab or the machine.</summary>
[Collection(nameof(Alone))]
[Trait(Needs.Name, Needs.Native)]
public sealed class OwnTestsChaosTests : PytestExample
{
    private const string Load = "for i in $(seq 40); do timeout 20 yes >/dev/null 2>&1 & done";
    private const string Overload = $"rm /www/x; {Load}";

    /// <summary>The server waits for ever when it opens a pipe.</summary>
    private const string Hang = $"mkfifo /www/pipe; mv /www/pipe /www/x; {Load}";

    /// <summary>The loops end with the run, which is the parent of their shell.</summary>
    private const string BusyMachine =
        "kind: command, command: 'for i in $(seq $((8 * $(nproc)))); do (while kill -0 $PPID; do :; done) >/dev/null 2>&1 & done'";

    [Fact]
    [Trait(Needs.Name, Needs.Night)]
    public async Task Tests_count_during_a_fault_only_on_request_and_the_printed_command_repeats_it()
    {
        var plan = await RunAsync(0, "swarm chaos suggest compose.yaml > plan.yaml; swarm chaos plan plan.yaml | grep 'pause service ads'");
        var command = $"swarm chaos test compose.yaml --offline --lab {Lab} --only {plan.Split('.')[0]}";
        Assert.Matches("held +fault .* pause service ads .* after: passed", await RunAsync(0, $"{command} -- pytest-3 -q -k offer"));

        var output = await RunAsync(1, $"{command} --during -- pytest-3 -q -k offer");
        Assert.Contains("FAILED test_page.py::test_page_has_an_offer", output, StringComparison.Ordinal);
        Assert.Matches("tests during fault .*\\s*<failure", await RunAsync(0, "cat chaos-reports/*/junit.xml"));
        var repeat = output.Split('\n').First(line => line.StartsWith("  repeat", StringComparison.Ordinal))["  repeat".Length..];
        Assert.Contains(
            "it broke in 2 of 2 runs",
            await RunAsync(1, repeat.Replace("--repeats 5", "--repeats 2", StringComparison.Ordinal))
        );
        Assert.Contains("FAILED test_page.py", await RunAsync(0, "cat chaos-reports/*/logs/tests.log"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("command: rm /www/x", 1, "no recovery within 3 s")]
    [InlineData("command: rm /www/x, undo: 'false', for: 100ms", 2, "The lab failed")]
    [InlineData($"command: '{Overload}'", 1, "no recovery within 3 s")]
    [InlineData($"command: '{Overload}' }}, {{ with: previous, {BusyMachine}", 1, "requests failed: status 404")]
    [InlineData($"command: '{Hang}' }}, {{ with: previous, {BusyMachine}", 2, "The machine was too busy")]
    public async Task Application_is_blamed_unless_the_lab_or_a_busy_machine_explains_it(string fault, int status, string reason)
    {
        await WriteAsync(
            "chaos.yaml",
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
        Assert.Contains("faults (the run stopped)", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("cgi-bin/page", @"left out fault 1 .*held +fault 2 .*calls +web to ads: tested.*held; not tested: [^\n]*ads \(no probe\)")]
    [InlineData("missing", @"left out fault 2 .*calls +web to ads: not tested.*not tested: .*ads \(.*no request makes web call it")]
    public async Task Run_learns_the_calls_and_names_a_dependency_that_no_request_reaches(string path, string text)
    {
        await WriteAsync(
            "chaos.yaml",
            $$"""
            name: calls
            stack: compose.yaml
            cluster: { managers: 1 }
            probes: [{ http: "http://web/{{path}}", accept: 4xx }]
            cycles:
              - { kind: http, target: service web, if: called, for: 1s }
              - { kind: http, target: service ads, if: called, for: 1s }
              - { kind: update, target: service web }
            """
        );
        Assert.Matches("(?s)" + text, await RunAsync(0, "swarm chaos run chaos.yaml --offline"));
        Assert.Contains("<title>web calls ads: ", await RunAsync(0, "cat chaos-reports/*/report.html"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Tests_reach_the_stack_and_this_machine_and_two_runs_do_not_meet()
    {
        await WriteAsync("private.yaml", "services: {ads: {ports: ['127.0.0.1:8099:80']}}");
        await WriteAsync(
            "reach",
            $"""
            set -e
            {Page}
            for host in localhost:8099 ads $(getent hosts tasks.ads | cut -d' ' -f1); do curl -fsm 5 "http://$host/"; done
            curl -fsm 5 http://127.0.0.1:$MOCK/cgi-bin/back >>browsed
            """
        );
        var output = await RunAsync(
            0,
            $$"""
            export MOCK={{Testing.FreePorts.Take()}}
            timeout 120 busybox httpd -f -p 127.0.0.1:$MOCK >/dev/null 2>&1 & trap "kill $!" EXIT
            mkdir cgi-bin
            printf '#!/bin/sh\necho; curl -fsm 5 http://127.0.0.1:%s/cgi-bin/page' $WEB_PORT >cgi-bin/back
            chmod +x cgi-bin/back
            run() { swarm chaos test compose.yaml private.yaml --offline --only 1 -- sh reach; }
            run >one & run >two; wait $!
            grep -q offer browsed
            tail -qn 1 one two | sort
            """
        );
        Assert.Matches(@"^report: \S+-1\.2/report.html\nreport: \S+-1/report.html$|^report: \S+-1/report.html\nreport: \S+-1\.2/", output);
    }

    [Fact]
    public async Task Tests_of_a_scenario_that_stop_to_connect_prove_nothing()
    {
        await WriteAsync("cached", $"[ -e passed ] || {{ {Page} && touch passed; }}");
        await WriteAsync(
            "chaos.yaml",
            """
            name: cached
            stack: compose.yaml
            cluster: { managers: 1 }
            not-tested: a power cut (it needs root)
            tests: { command: sh cached, during: true }
            cycles: [{ kind: kill, target: service web, for: 1s }]
            """
        );
        var output = await RunAsync(2, "swarm chaos run chaos.yaml --offline");
        Assert.Matches("UNKNOWN +tests during fault 1 .* passed, but \\d+ opened no connection to the stack", output);
        Assert.Matches(@"seed 1: UNKNOWN; not tested: .*a power cut \(it needs root\)", output);
        Assert.Contains(">tests</text>", await RunAsync(0, "cat chaos-reports/*/report.html"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", 1, "VIOLATED +containers end only .*\n.*worker.1 .* its health check failed after fault 1")]
    [InlineData("--may-exit worker", 0, "seed 1: held")]
    public async Task Worker_that_is_stopped_as_unhealthy_counts_although_it_takes_its_grace_period(string flags, int status, string text)
    {
        await WriteAsync(
            "worker.yaml",
            """
            services:
              worker:
                image: busybox
                command: sleep 600
                stop_grace_period: 4s
                healthcheck: { test: "wget -qO- http://ads/", interval: 500ms, start_period: 20s, start_interval: 500ms }
                deploy: { restart_policy: { delay: 300ms } }
            """
        );
        await WriteAsync(
            "chaos.yaml",
            """
            name: deep
            stack: [compose.yaml, worker.yaml]
            cluster: { managers: 1 }
            probes: [{ http: "http://ads/" }]
            cycles: [{ kind: kill, target: task of ads, outlast: worker }]
            """
        );
        Assert.Matches(text, await RunAsync(status, $"swarm chaos run chaos.yaml --offline {flags}"));
    }

    [Fact]
    public async Task Faults_that_the_tests_ask_for_are_not_held_against_the_application() =>
        Assert.Contains("seed 1: held", await RunAsync(0, "swarm chaos test compose.yaml --offline --only 1 -- pytest-3 -q"));

    [Fact]
    public Task Lab_ends_with_a_run_that_is_killed() =>
        RunAsync(
            0,
            $"""
            setsid --wait swarm chaos test compose.yaml --offline --lab {Lab} -- sh -c 'touch ran; kill -KILL 0' || test -e ran
            timeout 60 sh -c 'while swarm lab ls | grep -q {Lab}; do sleep 0.1; done'
            """
        );
}
