using System.Globalization;
using System.Text;

namespace Swarm.EndToEnd;

/// <summary>Memory usage of the daemon as reported by the kernel.</summary>
public sealed class DaemonMemoryTests
{
    private const int LabelSize = 12 << 20,
        Requests = 15;

    /// <summary>Kilobytes: several times the memory of an idle daemon, but less than the sum of all requests.</summary>
    private const int MaxMemory = 200 << 10;

    [Fact]
    public async Task Memory_used_by_large_requests_is_released()
    {
        await using var environment = await DaemonEnvironment.OpenAsync();
        await using var daemon = await DaemonProcess.RunAsync(environment, "m");
        await daemon.DockerOkAsync("import", environment.Image, "box");
        using var http = UnixHttp.Open(daemon.Host);
        var body = $$$"""{"Image":"box","Cmd":["true"],"Labels":{"large":"{{{new string('x', LabelSize)}}}"}}""";
        for (var i = 0; i < Requests; i++)
        {
            using var created = await http.PostAsync(
                "containers/create?name=large",
                new StringContent(body, Encoding.UTF8, "application/json")
            );
            Assert.True(created.IsSuccessStatusCode, daemon.Log);
            using var removed = await http.DeleteAsync("containers/large");
            Assert.True(removed.IsSuccessStatusCode, daemon.Log);
        }

        var status = $"/proc/{(await File.ReadAllTextAsync(daemon.PidFile)).Trim()}/smaps_rollup";
        await daemon.UntilAsync($"the daemon uses less than {MaxMemory} kB", () =>
            Task.FromResult(Anonymous(status) < MaxMemory ? "yes" : null)
        );
    }

    /// <summary>Returns the anonymous memory in kilobytes.</summary>
    private static int Anonymous(string status) =>
        int.Parse(
            File.ReadLines(status).First(line => line.StartsWith("Anonymous:", StringComparison.Ordinal)).Split(' ')[^2],
            CultureInfo.InvariantCulture
        );
}
