using System.Globalization;

namespace Swarm.EndToEnd.Hostile;

/// <summary>
/// Sends malformed and hostile requests to a real node. It must answer them with client errors, keep running, and not
/// leak resources. The first requests have a single invalid value each, the others are random. SWARM_HOSTILE_REQUESTS
/// sets the number of random ones (100000 take minutes), SWARM_HOSTILE_SEED their seed.
/// </summary>
[Trait(Needs.Name, Needs.Native)]
public sealed class HostileRequestTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const int Workers = 16,
        Batch = 1000,
        MaximumFindings = 30;

    /// <summary>Allowed growth of open descriptors from the first to the last batch, for pooled threads and sockets.</summary>
    private const int DescriptorSlack = 40;

    /// <summary>Allowed memory growth once the heap has settled.</summary>
    private const double MaximumKilobytesPerThousand = 400;
    private const int BatchesToSettle = 40;

    private static readonly int Count = OneWrongValue.All.Count + FromEnvironment("SWARM_HOSTILE_REQUESTS", 3000),
        Seed = FromEnvironment("SWARM_HOSTILE_SEED", 1);
    private readonly Dictionary<int, int> _statuses = [];
    private readonly Dictionary<string, int> _docker500s = [];
    private readonly List<string> _findings = [];
    private OneNode _node = null!;

    public async ValueTask InitializeAsync() => _node = await OneNode.UpAsync("hostile", output.WriteLine);

    public async ValueTask DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    [Trait(Needs.Name, Needs.Night)]
    public async Task Hostile_requests_get_error_responses_and_leak_nothing()
    {
        var daemon = _node.DaemonPid;
        List<(int Descriptors, long Kilobytes)> usage = [];
        for (var first = 0; first < Count && _findings.Count < MaximumFindings; first += Batch)
        {
            await CreateTargetsAsync();
            var next = first - 1;
            var end = Math.Min(first + Batch, Count);
            await Task.WhenAll(
                Enumerable
                    .Range(0, Workers)
                    .Select(_ =>
                        Task.Run(async () =>
                        {
                            for (var number = Interlocked.Increment(ref next); number < end; number = Interlocked.Increment(ref next))
                            {
                                await SendAndCheckAsync(number);
                            }
                        })
                    )
            );
            await _node.EmptyAsync();
            Assert.True(_node.DaemonPid == daemon, $"the daemon exited during requests {first}..{end} of seed {Seed}\n{_node.Log()}");
            usage.Add((Directory.GetFiles($"/proc/{daemon}/fd").Length, ResidentKilobytes(daemon)));
            output.WriteLine($"{DateTime.UtcNow:HH:mm:ss} {end} requests: {usage[^1].Descriptors} descriptors, {usage[^1].Kilobytes} kB");
        }

        output.WriteLine(
            $"{OneWrongValue.All.Count} wrong values; "
                + string.Join(", ", _statuses.OrderBy(s => s.Key).Select(s => $"{s.Key}: {s.Value}"))
        );
        output.WriteLine("500 as in Docker: " + string.Join(", ", _docker500s.Select(s => $"{s.Key}: {s.Value}")));
        Assert.True(_findings.Count == 0, $"seed {Seed}:\n{string.Join("\n----\n", _findings)}\n{_node.Log()}");
        Assert.True(
            usage[^1].Descriptors <= usage[0].Descriptors + DescriptorSlack,
            $"descriptors after each batch: {string.Join(' ', usage.Select(k => k.Descriptors))}"
        );
        var settled = usage.Skip(BatchesToSettle).ToList();
        if (settled.Count > BatchesToSettle)
        {
            var slope = (settled[^1].Kilobytes - settled[0].Kilobytes) / (double)(settled.Count - 1);
            output.WriteLine($"{slope:0} kB per thousand requests");
            Assert.True(slope < MaximumKilobytesPerThousand, $"kB after each batch: {string.Join(' ', usage.Select(k => k.Kilobytes))}");
        }
    }

    private async Task SendAndCheckAsync(int number)
    {
        var request = number < OneWrongValue.All.Count ? OneWrongValue.All[number] : HostileRequest.Create(Seed, number);
        HostileResponse response;
        try
        {
            response = await HostileClient.SendAsync(_node.Paths.Socket, request);
        }
        catch (Exception e)
        {
            Report(number, request, $"the client could not send the request: {e}");
            return;
        }

        lock (_statuses)
        {
            _statuses[response.Status] = _statuses.GetValueOrDefault(response.Status) + 1;
        }

        // A test of an alert's receiver rightly fails with 502, because nothing listens at its URL.
        var isOfReceiver = response.Status == 502 && response.Text.Contains("\"the receiver ", StringComparison.Ordinal);
        if (
            response is { Status: >= 500 and not (501 or 503) }
            && !isOfReceiver
            && (request.WellFormed || response.Status != 505)
            && !IsDocker500(response)
        )
        {
            Report(number, request, response.Text);
        }
        else if (
            response.Status == 0
            && request is { WellFormed: true, Disconnects: false, MayStaySilent: false }
            && !(request.HalfClose && request.Body.Length > 0)
        )
        {
            Report(number, request, response.TimedOut ? "no response" : "connection closed without a response: " + response.Text);
        }
        else if (
            response.Status is >= 400 and not 426
            && request.WellFormed
            && !request.IsHead
            && !(response.IsJson && response.Text.Contains("\"message\":", StringComparison.Ordinal))
            && !IsFromHttpServer(response)
            && !IsLegacyVersion(request, response)
        )
        {
            Report(number, request, "the error does not have Docker's format: " + response.Text);
        }
    }

    /// <summary>
    /// Errors that have status 500 in Docker, too: failing to join another container's namespaces (required by Moby's
    /// tests), failures outside the daemon such as an unreachable registry, and a write interrupted by a lost quorum.
    /// </summary>
    private static readonly string[] Docker500Texts = ["failed to join ", "Get \\\"http", "the leader changed during the request"];

    private bool IsDocker500(HostileResponse response)
    {
        if (Array.Find(Docker500Texts, text => response.Text.Contains(text, StringComparison.Ordinal)) is not { } known)
        {
            return false;
        }

        var words = response.Text[response.Text.IndexOf(known, StringComparison.Ordinal)..].Split(' ');
        lock (_statuses)
        {
            var kind = string.Join(' ', words.Take(known.Contains("http", StringComparison.Ordinal) ? 1 : 4));
            _docker500s[kind] = _docker500s.GetValueOrDefault(kind) + 1;
        }

        return true;
    }

    /// <summary>
    /// Returns whether the HTTP server refused the request before routing, because the request line or headers were too
    /// long.
    /// </summary>
    private static bool IsFromHttpServer(HostileResponse response) =>
        response.Status is 400 or 408 or 413 or 414 or 431 && response.Text.Contains("Content-Length: 0", StringComparison.Ordinal);

    /// <summary>Returns whether an API version before 1.24 was requested, whose clients expect errors as plain text.</summary>
    private static bool IsLegacyVersion(HostileRequest request, HostileResponse response) =>
        request.ToString().Contains(" /v1.23/", StringComparison.Ordinal)
        && response.Text.Contains("Content-Type: text/plain", StringComparison.Ordinal);

    private void Report(int number, HostileRequest request, string problem)
    {
        lock (_findings)
        {
            _findings.Add($"request {number}:\n{request}\nproblem: {problem[..Math.Min(problem.Length, 1500)]}");
        }
    }

    /// <summary>Creates the targets of the requests: a running, a created and an exited container.</summary>
    private async Task CreateTargetsAsync()
    {
        // An earlier request may have removed the image.
        await _node.LoadBusyboxAsync();
        await _node.DockerAsync("run", "-d", "--name", "hostile-1", "--network", "none", "-v", "vol:/x", "busybox", "sleep", "1000");
        await _node.DockerAsync("create", "--name", "hostile-2", "-it", "--network", "none", "busybox", "sh");
        await _node.DockerAsync("run", "--name", "hostile-3", "--network", "none", "busybox", "true");
    }

    private static long ResidentKilobytes(int pid) =>
        long.Parse(
            File.ReadLines($"/proc/{pid}/status")
                .First(l => l.StartsWith("VmRSS:", StringComparison.Ordinal))
                .Split(' ', StringSplitOptions.RemoveEmptyEntries)[1],
            CultureInfo.InvariantCulture
        );

    private static int FromEnvironment(string name, int fallback) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : fallback;
}
