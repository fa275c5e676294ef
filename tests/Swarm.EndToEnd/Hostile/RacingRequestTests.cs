using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Text;

namespace Swarm.EndToEnd.Hostile;

/// <summary>
/// Sends valid requests for the same container, image, volume and network from many clients at once. A request that loses
/// a race must get a client error. SWARM_RACING_REQUESTS sets the number of requests.
/// </summary>
public sealed class RacingRequestTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const int Clients = 16;

    private const string Create = """
        POST /containers/create?name=web {"Image":"busybox","Cmd":["sleep","1000"],"HostConfig":{"Binds":["data:/v"],"CpuQuota":50000}}
        """;

    private static readonly string[] Archives = ["GET /containers/web/export", "GET /containers/web/archive?path=/v"];

    /// <summary>Method, path and body. Requests that create something are repeated, so that the others often find it.</summary>
    private static readonly string[] Requests =
    [
        .. Enumerable.Repeat(Create, 4),
        .. Enumerable.Repeat("POST /containers/web/start", 5),
        .. Enumerable.Repeat("GET /containers/web/top", 4),
        "POST /containers/web/kill",
        "POST /containers/web/stop?t=0",
        "POST /containers/web/restart?t=0",
        "POST /containers/web/pause",
        "POST /containers/web/unpause",
        "DELETE /containers/web?force=1",
        "POST /containers/prune",
        """POST /containers/web/update {"PidsLimit":100,"CpuQuota":50000}""",
        """POST /containers/web/update {"PidsLimit":-1,"CpuQuota":-1}""",
        """POST /containers/web/exec {"Cmd":["true"]}""",
        "POST /containers/web/resize?h=20&w=80",
        "POST /containers/web/attach?logs=1&stdout=1",
        "GET /containers/web/json?size=1",
        "GET /containers/web/stats?stream=0&one-shot=1",
        "GET /containers/web/logs?stdout=1",
        "GET /containers/web/changes",
        .. Archives,
        "HEAD /containers/web/archive?path=/v",
        "PUT /containers/web/archive?path=/tmp",
        "GET /containers/json?all=1&size=1",
        "POST /commit?container=web&repo=i",
        "GET /images/i/json",
        "GET /images/i/history",
        "GET /images/i/get",
        "POST /images/i/tag?repo=j",
        """POST /containers/create?name=db {"Image":"i"}""",
        "DELETE /containers/db",
        "DELETE /images/i?force=1",
        "DELETE /images/j",
        "POST /images/prune",
        "GET /images/json?shared-size=1",
        "GET /volumes/data",
        "DELETE /volumes/data",
        """POST /volumes/create {"Name":"data","DriverOpts":{"type":"tmpfs","device":"tmpfs"}}""",
        "POST /volumes/data/export?pause=true",
        "POST /volumes/data/import",
        """POST /networks/create {"Name":"n"}""",
        """POST /networks/n/connect {"Container":"web"}""",
        """POST /networks/n/disconnect {"Container":"web"}""",
        "GET /networks/n",
        "DELETE /networks/n",
        "GET /system/df",
    ];

    private static readonly int Count = int.Parse(
        Environment.GetEnvironmentVariable("SWARM_RACING_REQUESTS") ?? "2000",
        CultureInfo.InvariantCulture
    );

    private OneNode _node = null!;

    public async ValueTask InitializeAsync() => _node = await OneNode.UpAsync("racing", output.WriteLine);

    public async ValueTask DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task Requests_that_race_get_no_server_error_and_leave_nothing_behind()
    {
        await _node.LoadBusyboxAsync();
        using var http = UnixHttp.Open(_node.Paths.Socket);
        var random = new Random(1);
        var requests = Enumerable.Range(0, Count).Select(_ => Requests[random.Next(Requests.Length)]).ToList();
        ConcurrentQueue<string> findings = [];
        ConcurrentDictionary<string, bool> succeeded = [];

        await Parallel.ForEachAsync(requests, new ParallelOptions { MaxDegreeOfParallelism = Clients }, async (request, _) =>
        {
            var (status, text) = await SendAsync(http, request);

            // Only a broken connection tells the client that the container of an archive was removed.
            if (status is null ? !Archives.Contains(request) : status >= HttpStatusCode.InternalServerError)
            {
                findings.Enqueue($"{request}: {text}");
            }
            else if (status < HttpStatusCode.BadRequest)
            {
                succeeded[request] = true;
            }
        });

        Assert.True(findings.IsEmpty, string.Join('\n', findings.Concat(_node.Errors())));
        Assert.True(succeeded.Count > Requests.Distinct().Count() / 2, $"only these succeeded:\n{string.Join('\n', succeeded.Keys)}");
        await _node.EmptyAsync();
    }

    /// <summary>Returns the status and the text of an error. The status is <c>null</c> if the daemon broke the connection.</summary>
    private static async Task<(HttpStatusCode? Status, string Text)> SendAsync(HttpClient http, string request)
    {
        var parts = request.Split(' ', 3);
        using var message = new HttpRequestMessage(new HttpMethod(parts[0]), parts[1])
        {
            Content = parts is [_, _, var body] ? new StringContent(body, Encoding.UTF8, "application/json") : null,
        };
        try
        {
            using var response = await http.SendAsync(message);
            return (response.StatusCode, response.IsSuccessStatusCode ? "" : await response.Content.ReadAsStringAsync());
        }
        catch (HttpRequestException e)
        {
            return (null, e.Message);
        }
    }
}
