using System.Diagnostics;
using Swarm.Architecture.Tests;
using Swarm.Networking.Nftables;
using Swarm.Testing;

namespace Swarm.Tests;

/// <summary>Runs install.sh with an empty /etc and /usr/local. The programs that would change the machine do nothing.</summary>
public sealed class InstallerTests
{
    private const string Preparation = """
        cp "$0"/* .
        mount -t tmpfs tmpfs /etc
        mount -t tmpfs tmpfs /usr/local
        mkdir -p files/bin files/lib/swarm stubs
        for stub in files/bin/swarm files/lib/swarm/setup files/lib/swarm/teardown stubs/apt-get stubs/systemctl purge; do
            echo '#!/bin/sh' >$stub
            chmod +x $stub
        done
        PATH=$PWD/stubs:$PATH rule=/etc/needrestart/conf.d/swarm.conf
        """;

    [Fact]
    public void Teardown_knows_each_kind_of_firewall_table()
    {
        var purposes = typeof(HostTables).GetFields().Select(field => field.GetRawConstantValue());
        var script = File.ReadAllText(Path.Combine(Repository.Root, "eng/packaging/node/teardown"));
        Assert.Contains($"swarm_({string.Join('|', purposes)})?$name", script, StringComparison.Ordinal);
    }

    [Fact]
    public Task Installation_keeps_needrestart_from_the_daemon_until_it_is_purged() =>
        RunAsync(
            """
            sh install.sh
            cmp needrestart.conf $rule
            /usr/local/lib/swarm/uninstall --purge
            test ! -e /etc/needrestart
            """
        );

    [Fact]
    public Task Rule_of_the_administrator_outlasts_an_upgrade_and_a_removal() =>
        RunAsync(
            """
            sh install.sh
            echo own >$rule
            sh install.sh
            /usr/local/lib/swarm/uninstall
            grep -qx own $rule
            """
        );

    private static async Task RunAsync(string script)
    {
        Requires.Root();
        Requires.That(!File.Exists("/usr/lib/swarm/setup"), "a machine without the package swarm-engine");
        using var folder = new TemporaryFolder();
        string[] arguments = ["--mount", "sh", "-euc", $"{Preparation}\n{script}", Path.Combine(Repository.Root, "eng/packaging/node")];
        var start = new ProcessStartInfo(Requires.Program("unshare"), arguments)
        {
            WorkingDirectory = folder.Path,
            RedirectStandardError = true,
        };
        using var process = Process.Start(start)!;
        var errors = await process.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.True(process.ExitCode == 0, errors);
    }
}
