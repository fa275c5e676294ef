using System.Globalization;
using System.Text.RegularExpressions;

namespace Swarm.EndToEnd;

/// <summary>The published ports of containers are elements of the daemon's table, which change without a reload.</summary>
public sealed class BridgeFirewallTests : IAsyncLifetime
{
    /// <summary>Red Hat builds nft with readline, which prints a prompt and echoes its input, even on a pipe.</summary>
    private const string NftWithReadline = """
        #!/bin/sh
        PATH=${PATH#*:}
        [ "$1" = -i ] || exec nft "$@"
        while read -r line; do echo "nft> $line"; nft "$line"; done
        """;

    private DaemonEnvironment _environment = null!;

    public async ValueTask InitializeAsync() => _environment = await DaemonEnvironment.OpenAsync();

    public async ValueTask DisposeAsync() => await _environment.DisposeAsync();

    [Fact]
    public async Task Ports_change_without_a_reload_and_equal_those_that_nft_writes()
    {
        var nft = Path.Combine(_environment.Folder, "nft");
        await File.WriteAllTextAsync(nft, NftWithReadline);
        File.SetUnixFileMode(nft, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        _environment.Prefix = ["env", $"PATH={_environment.Folder}:{Environment.GetEnvironmentVariable("PATH")}"];
        await InsideAsync("ip", "address", "add", "192.0.2.1/32", "dev", "lo");
        await InsideAsync("ip", "address", "add", "2001:db8::1/128", "dev", "lo", "nodad");
        await using var daemon = await DaemonProcess.RunAsync(_environment, "d", "--allow-direct-routing");
        await daemon.DockerOkAsync("import", _environment.Image, "image");
        await daemon.DockerOkAsync("network", "create", "--ipv6", "--subnet", "10.9.0.0/24", "--subnet", "fd00:9::/64", "both");
        var (table, handle) = await TableAsync();

        string[] ports = ["8081:80", "5353:53/udp", "192.0.2.1:8082:80", "[2001:db8::1]:8083:80", "9000-9049:7000-7049"];
        string[] server = ["image", "busybox", "httpd", "-f", "-h", "/bin"];
        await daemon.DockerOkAsync(["run", "-d", "--name=web", "--network=both", .. ports.Select(port => "--publish=" + port), .. server]);
        var elements = await ElementsAsync(table);
        Assert.Superset(
            new HashSet<string>
            {
                "tcp . 8081 : 10.9.0.2 . 80",
                "tcp . 8081 : fd00:9::2 . 80",
                "udp . 5353 : 10.9.0.2 . 53",
                "udp . 5353 : fd00:9::2 . 53",
                "192.0.2.1 . tcp . 8082 : 10.9.0.2 . 80",
                "2001:db8::1 . tcp . 8083 : fd00:9::2 . 80",
                "tcp . 9000 : 10.9.0.2 . 7000",
                "tcp . 9049 : fd00:9::2 . 7049",
                "10.9.0.2 . udp . 53",
                "fd00:9::2 . tcp . 80",
            },
            elements
        );
        foreach (var address in (string[])["192.0.2.1:8081", "192.0.2.1:8082", "[2001:db8::1]:8081", "[2001:db8::1]:8083"])
        {
            await daemon.UntilAsync($"{address} answers", async () =>
                (await _environment.InsideAsync("curl", "-sfI", "--noproxy", "*", $"http://{address}/sh")).ExitCode == 0 ? "yes" : null
            );
        }

        Assert.Equal((table, handle), await TableAsync());

        // A new network replaces the table, whose elements nft then writes.
        await daemon.DockerOkAsync("network", "create", "other");
        var reloaded = await TableAsync();
        Assert.NotEqual(handle, reloaded.Handle);
        Assert.Equal(elements, await ElementsAsync(table));

        await daemon.DockerOkAsync("rm", "-f", "web");
        Assert.Empty(await ElementsAsync(table));
        Assert.Equal(reloaded, await TableAsync());
        Assert.DoesNotContain("Reloading", daemon.Log, StringComparison.Ordinal);
    }

    /// <summary>The kernel gives each new table another handle.</summary>
    private async Task<(string Name, int Handle)> TableAsync()
    {
        var table = Regex.Match(
            await InsideAsync("nft", "--handle", "list", "ruleset"),
            @"table inet (swarm_(?!transit_)\w+) \{ # handle (\d+)"
        );
        return (table.Groups[1].Value, int.Parse(table.Groups[2].Value, CultureInfo.InvariantCulture));
    }

    private async Task<HashSet<string>> ElementsAsync(string table) =>
        [
            .. Regex
                .Matches(await InsideAsync("nft", "list", "table", "inet", table), @"elements = \{([^}]*)\}")
                .SelectMany(set => set.Groups[1].Value.Split(',', StringSplitOptions.TrimEntries)),
        ];

    private async Task<string> InsideAsync(params string[] command)
    {
        var result = await _environment.InsideAsync(command);
        Assert.True(result.ExitCode == 0, result.ToString());
        return result.Output;
    }
}
