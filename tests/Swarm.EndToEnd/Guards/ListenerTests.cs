using System.Net;
using System.Net.Sockets;

namespace Swarm.EndToEnd.Guards;

/// <summary>The listeners of a manager that believes to have 256 MiB, and strangers who open more connections than fit.</summary>
public sealed class ListenerTests
{
    private const string Own = "127.0.0.1";
    private const int Flood = 800;

    [Fact]
    public async Task Every_listener_serves_a_client_during_a_flood_of_idle_connections()
    {
        await using var environment = await DaemonEnvironment.OpenAsync();
        environment.Prefix = ["env", "DOTNET_GCTotalPhysicalMemory=10000000"];
        await using var daemon = await DaemonProcess.RunAsync(environment, "a", "--metrics-addr", $"{Own}:9323");
        await daemon.DockerOkAsync("swarm", "init", "--advertise-addr", Own);
        await SwarmAsync(daemon, "registry", "enable");
        await SwarmAsync(daemon, "ui");
        using var visitor = new Visitor(environment.NamespaceFile);
        foreach (
            var url in (string[])
                [$"https://{Own}:9443/", $"https://{Own}:5000/v2/", $"http://{Own}:9323/metrics", $"https://{Own}:2377/v2/"]
        )
        {
            List<Socket> flood = [];
            for (var i = 0; i < Flood; i++)
            {
                flood.Add(await visitor.ConnectAsync(Own, new Uri(url).Port));
            }

            using var request = new HttpRequestMessage(HttpMethod.Get, url) { Version = HttpVersion.Version20 };
            using var response = await visitor.Http.SendAsync(request);
            Assert.True(
                response.StatusCode is HttpStatusCode.OK or HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden,
                $"{url}: {response}"
            );
            Assert.True(flood.Exists(socket => socket.Poll(0, SelectMode.SelectRead)), $"{url} has closed none");
            flood.ForEach(socket => socket.Dispose());
        }
    }

    [Fact]
    public async Task Page_listens_only_on_the_chosen_addresses()
    {
        await using var environment = await DaemonEnvironment.OpenAsync();
        await using var daemon = await DaemonProcess.RunAsync(environment, "a");
        await daemon.DockerOkAsync("swarm", "init", "--advertise-addr", Own);
        using var visitor = new Visitor(environment.NamespaceFile);
        await SwarmAsync(daemon, "ui");
        Assert.StartsWith("https://127.0.0.2:9443/#", await SwarmAsync(daemon, "ui", "--address", "127.0.0.2", "--address", "192.0.2.9"));
        await visitor.Http.GetStringAsync("https://127.0.0.2:9443/");
        await Assert.ThrowsAsync<SocketException>(() => visitor.ConnectAsync(Own, 9443));

        var refused = await Shell.RunAsync(LabFixture.Binary, ["-H", daemon.Host, "ui", "--address", "192.0.2.9"]);
        Assert.Contains("this manager has none of the addresses 192.0.2.9", refused.Error);
        await SwarmAsync(daemon, "ui", "--address", "0.0.0.0");
        await visitor.Http.GetStringAsync($"https://{Own}:9443/");
    }

    private static async Task<string> SwarmAsync(DaemonProcess daemon, params string[] arguments)
    {
        var result = await Shell.RunAsync(LabFixture.Binary, ["-H", daemon.Host, .. arguments]);
        Assert.True(result.ExitCode == 0, $"{result}\n{daemon.Log}");
        return result.Output;
    }
}
