using System.Net;
using System.Net.Sockets;
using System.Text;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Probes;
using Swarm.Chaos.Stacks;
using Swarm.Chaos.Stores;

namespace Swarm.Chaos.Tests.Stores;

/// <summary>Runs real commands, programs and requests, on this machine instead of in a lab.</summary>
public sealed class StoreClientTests : IDisposable
{
    private static readonly StoreRequest Add = new(StoreRequest.Add, "s1", "70000001");
    private readonly StackFolder _folder = new("services: { db: { image: db } }");

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("read line; [ \"$line\" = 'add s1 70000001' ] && echo ok", Outcome.Ok, "")]
    [InlineData("read _; printf 'ok\\r\\n'", Outcome.Ok, "")]
    [InlineData("read _; echo fail read-only", Outcome.Failed, "read-only")]
    [InlineData("read _; echo unknown timeout", Outcome.Unknown, "timeout")]
    [InlineData("read _; echo okay", Outcome.Unknown, "does not begin with ok, fail or unknown")]
    [InlineData("read _; printf 'ok\\nok\\n'", Outcome.Unknown, "several lines")]
    [InlineData("read _; printf ok", Outcome.Unknown, "ended with exit status 0")]
    [InlineData("echo no module >&2; exit 3", Outcome.Unknown, "ended with exit status 3: no module")]
    public async Task Line_of_a_program_gives_the_outcome(string script, Outcome outcome, string error)
    {
        _folder.Write("client", script);
        var operation = await CallAsync("kind: set, program: [sh, client]", Add);
        Assert.Equal(outcome, operation.Outcome);
        Assert.Contains(error, operation.Error ?? "", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("'test {value} = 70000001'", Outcome.Ok)]
    [InlineData("'test {value} = 2'", Outcome.Unknown)]
    [InlineData("{ command: 'echo ERR {value}', expect: OK }", Outcome.Unknown)]
    [InlineData("{ command: 'echo READONLY {value} >&2; false', refused: READONLY }", Outcome.Failed)]
    [InlineData("'tail -f /dev/null {value}', timeout: 50ms", Outcome.Unknown)]
    public async Task Command_is_refused_only_by_its_text(string add, Outcome outcome) =>
        Assert.Equal(outcome, (await CallAsync($"kind: set, list: 'true', add: {add}", Add)).Outcome);

    [Theory]
    [InlineData("201 Created", Outcome.Ok)]
    [InlineData("409 Conflict", Outcome.Failed)]
    [InlineData("408 Request Timeout", Outcome.Unknown)]
    [InlineData("302 Found", Outcome.Unknown)]
    [InlineData("503 Service Unavailable", Outcome.Unknown)]
    public async Task Status_of_a_request_gives_the_outcome(string status, Outcome outcome)
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        var call = CallAsync(
            $"kind: set, list: 'true', add: {{ http: 'http://{server.LocalEndpoint}/{{key}}', body: '[{{value}}]' }}",
            Add
        );
        using var socket = await server.AcceptSocketAsync();
        var (request, buffer) = ("", new byte[1024]);
        while (!request.EndsWith(']') && await socket.ReceiveAsync(buffer) is > 0 and var count)
        {
            request += Encoding.ASCII.GetString(buffer, 0, count);
        }

        await socket.SendAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 {status}\r\nContent-Length: 0\r\n\r\n"));
        Assert.Equal(outcome, (await call).Outcome);
        Assert.Matches(@"(?s)^POST /s1 .*Content-Type: application/json.*\[70000001\]$", request);
    }

    [Fact]
    public async Task Long_list_is_read_whole() =>
        Assert.Equal(
            50_000,
            (await CallAsync("kind: set, add: ': {value}', list: seq 70000001 70050000", new(StoreRequest.List))).Values!.Count
        );

    [Fact]
    public async Task Wrong_answer_is_recorded_as_it_came()
    {
        var read = await CallAsync("kind: register, write: ': {value}', read: echo null", new(StoreRequest.Read));
        Assert.Equal((Outcome.Ok, "null"), (read.Outcome, read.Answer));
    }

    [Theory]
    [InlineData("kind: set, add: 'echo {value} >> data', list: head -1 data", "must return all pages")]
    [InlineData("kind: register, write: ': {value}', read: echo LOADING", "cannot be understood: 'LOADING'")]
    [InlineData("kind: transfer, transfer: 'echo {amount} >> data', balances: cat data", "was 9 before a transfer")]
    [InlineData("kind: lock, lease: 1m, acquire: ': {value}', release: ': {value}'", "was not refused while 70000001 held")]
    public async Task Mistake_in_the_operations_is_named_by_the_trial(string operations, string problem)
    {
        _folder.Write("data", "9\n");
        using var workload = Workload(operations);
        Assert.Contains(problem, Assert.Single(await workload.TryAsync(CancellationToken.None)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("kind: transfer, accounts: [a, b]", "balances t1|transfer t1 70000001 a b 1|balances t1")]
    [InlineData("kind: lock, lease: 1m", "acquire l1 70000001|acquire l1 70000002|release l1 70000001 42")]
    public async Task Program_gets_each_operation_as_a_line(string kind, string lines)
    {
        _folder.Write(
            "client",
            "while read line; do echo $line >> lines; case $line in *70000002) echo fail ;; *) echo ok 42 ;; esac; done"
        );
        using var workload = Workload(kind + ", program: [sh, client]");
        Assert.Empty(await workload.TryAsync(CancellationToken.None));
        Assert.Equal("setup|" + lines, string.Join('|', await File.ReadAllLinesAsync(_folder.PathOf("lines"))));
    }

    [Fact]
    public async Task Operations_that_do_not_fit_together_fail_before_the_faults()
    {
        using var workload = Workload("kind: set, add: 'echo {value} >> one', list: 'true'");
        Assert.Contains("it lacks the value of", Assert.Single(await workload.TryAsync(CancellationToken.None)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Store_that_is_emptied_has_lost_its_write()
    {
        using var workload = Workload("kind: set, add: 'echo {value} >> data', list: cat data");
        Assert.Empty(await workload.TryAsync(CancellationToken.None));
        _folder.Write("data", "");
        var (finding, anomalies) = await workload.JudgeAsync(
            TimeProvider.System.GetUtcNow(),
            TimeSpan.Zero,
            _ => { },
            CancellationToken.None
        );
        Assert.Equal((Verdict.Violated, "lost"), (finding.Verdict, anomalies.First().Value));

        // An interrupted run cannot wait for a store that may still replay its log, but it names the missing writes.
        var seen = workload.JudgeSeen(TimeProvider.System.GetUtcNow()).Finding;
        Assert.Equal(Verdict.Unknown, seen.Verdict);
        Assert.Contains("acknowledged writes are missing", seen.Summary, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Store_is_judged_while_writes_are_open()
    {
        // An add stores its value, and then withholds its answer while the file 'hold' exists.
        using var workload = Workload(
            "kind: set, every: 1m, list: cat data, add: 'echo {value} >> data; while [ -e hold ]; do touch held; sleep 0.01; done'"
        );
        Assert.Empty(await workload.TryAsync(CancellationToken.None));
        _folder.Write("hold", "");
        await using var clients = new BackgroundWork(stop => workload.RunAsync(1, stop), CancellationToken.None);
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (!File.Exists(_folder.PathOf("held")))
        {
            await Task.Delay(10, limit.Token);
        }

        var judged = await workload.JudgeAsync(TimeProvider.System.GetUtcNow(), TimeSpan.Zero, _ => { }, CancellationToken.None);
        File.Delete(_folder.PathOf("hold"));
        Assert.Equal(Verdict.Held, judged.Finding.Verdict);
        Assert.EndsWith("1 unknown", judged.Finding.Summary, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Trial_of_a_slow_workload_exceeds_small_pages()
    {
        using var workload = Workload("kind: set, every: 2s, add: 'echo {value} >> data', list: head -15 data");
        Assert.Contains("has 15 of", Assert.Single(await workload.TryAsync(CancellationToken.None)), StringComparison.Ordinal);
    }

    private StoreSpec Spec(string workload) =>
        _folder.With(workload.Contains("timeout", StringComparison.Ordinal) ? workload : workload + ", timeout: 1m").Stack!.Stores[0];

    private StoreWorkload Workload(string workload) => new(Spec(workload), [new ThisMachine(Spec(workload))], TimeProvider.System);

    private async Task<Operation> CallAsync(string workload, StoreRequest request)
    {
        var spec = Spec(workload);
        using var client = new StoreClient(
            spec,
            1,
            new ThisMachine(spec),
            new StoreValues(0),
            new HistoryRecorder(TimeProvider.System),
            TimeProvider.System
        );
        return await client.CallAsync(request, CancellationToken.None);
    }

    private sealed class ThisMachine(StoreSpec spec) : IClientPlace
    {
        public string Member => "";
        public bool IsAlive => true;

        public Task<IStoreConnection> OpenAsync(CancellationToken cancellation) =>
            Task.FromResult<IStoreConnection>(
                spec.Program is null
                    ? new CallConnection(spec.Calls, ConnectAsync, (command, token) =>
                        LocalCommand.RunAsync(null, command, spec.Variables, token, HttpCall.MaxAnswer)
                    )
                    : new ProgramConnection(LocalCommand.Start(null, spec.Program, spec.Variables))
            );

        public Task LeaveAsync(IStoreConnection connection) => throw new InvalidOperationException("this machine does not end");

        public IClientPlace Another() => this;

        public void Dispose() { }

        private static async Task<Socket> ConnectAsync(string host, int port, CancellationToken cancellation)
        {
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(host, port, cancellation);
            return socket;
        }
    }
}
