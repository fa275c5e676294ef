using System.Runtime.CompilerServices;

namespace Swarm.EndToEnd;

/// <summary>The contents of the packages. tests/packages/run installs them on machines of their own.</summary>
[Trait(Needs.Name, Needs.Tools)]
public sealed class PackageTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("swarm-e2e-package-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    [Trait(Needs.Name, Needs.Native)]
    public async Task Packages_are_complete_and_the_same_binary_gives_the_same_bytes()
    {
        // Scripts stand in for the programs, whose compression would take most of the time.
        await RunAsync(
            """
            mkdir bin; printf '#!/bin/sh\nexec %s "$@"\n' "$SWARM_BINARY" | tee bin/swarm >bin/swarm-shim; chmod +x bin/*
            kinds=(deb tar image); if command -v rpmbuild; then kinds+=(rpm); fi
            SWARM_BINARY=bin/swarm SWARM_PACKAGES=one "$root/swarm" package "${kinds[@]}"
            umask 077; touch -d 2001-01-01 bin/*
            HOME=$PWD TZ=Asia/Tokyo SWARM_BINARY=bin/swarm SWARM_PACKAGES=two "$root/swarm" package "${kinds[@]}"
            diff one/SHA256SUMS two/SHA256SUMS; cd one; sha256sum --check SHA256SUMS
            """
        );
        await RunAsync("dpkg-deb -x one/*.deb deb; mkdir tar; tar -xzf one/*-linux-*.tar.gz -C tar --strip-components=1");

        foreach (var (tree, prefix) in new[] { ("deb/usr", "/usr"), ("tar/files", "/usr/local") })
        {
            await RunAsync($"cd {tree}; ls bin/swarm-shim lib/swarm/teardown share/man/man1/swarm-run.1.gz share/zsh/*/_swarm");
            await RunAsync($"cd {tree}/share/doc/swarm-engine; ls README.md docs/reference/page.md chaos/examples/one-replica/chaos.yaml");
            var unit = await RunAsync($"cat {tree}/lib/systemd/system/swarm.service");
            Assert.All([$"ExecStart={prefix}/bin/swarm daemon", "WatchdogSec=", "Delegate=yes", "KillMode=process"], line =>
                Assert.Contains("\n" + line, unit, StringComparison.Ordinal)
            );
            await RunAsync($"cd {tree}/lib; test -x swarm/nightly; ls systemd/system/swarm-nightly.timer");
            await RunAsync($"grep -x ExecStart={prefix}/lib/swarm/nightly {tree}/lib/systemd/system/swarm-nightly.service");
            var notices = await RunAsync($"cat {tree}/share/doc/swarm-engine/THIRD-PARTY-NOTICES");
            Assert.All(
                [
                    @"\nYamlDotNet \S+ \(MIT\)",
                    @"\nGrpc.Net.Client \S+ \(Apache-2.0\)",
                    @"\nidiomorph \S+ \(0BSD\)",
                    @"\nxterm \S+ \(MIT\)",
                    "NETCore.App.Runtime",
                    "Permission is hereby granted",
                ],
                pattern => Assert.Matches(pattern, notices)
            );
        }

        // needrestart evaluates the file as Perl, and skips a unit that matches a pattern whose value is 0.
        const string skippedUnits = """
            perl -e 'do "./deb/etc/needrestart/conf.d/swarm.conf"; %rules = %{$nrconf{override_rc}};
                for $unit (@ARGV) { print $unit if grep { $unit =~ $_ && !$rules{$_} } keys %rules }' swarm.service swarm-other.service
            """;
        Assert.Equal("swarm.service", await RunAsync(skippedUnits));
        Assert.Equal("/etc/needrestart/conf.d/swarm.conf", await RunAsync("dpkg-deb --info one/*.deb conffiles"));
        await RunAsync("cmp tar/needrestart.conf deb/etc/needrestart/conf.d/swarm.conf");

        Assert.Equal(await RunAsync("source_version"), await RunAsync("stamped_version deb/usr/bin/swarm"));
        Assert.Contains(
            "/usr/bin/entrypoint",
            await RunAsync("skopeo inspect --config oci-archive:$(echo one/*.image.tar.gz)"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Different_sources_have_different_versions_and_commits_sort_in_their_order()
    {
        var output = await RunAsync(
            """
            root=$PWD; mkdir eng; echo 1.1 >eng/VERSION
            commit() { git add -A; git -c user.name=a -c user.email=a@example.com commit -q -m next; }
            show() { version=$(source_version | cut -d' ' -f1); echo "$version $(nuget_version "$version")"; }
            show; echo 1 >file; show; git init -q; commit; show
            echo 2 >file; show; echo 3 >file; show; echo 1 >new; show; echo 2 >new; show
            commit; show; echo 1.2 >eng/VERSION; commit; show
            """
        );

        var versions = output.Split(' ', '\n');
        Assert.Distinct(versions);
        var commits = versions.Where(one => one.Split('+') is [_, ['g', ..] and { Length: 9 }]).ToList();
        Assert.Equal(["1.1.0", "1.1.1", "1.2.0"], commits.Select(one => one.Split('+')[0]));
        var pairs = commits.Prepend("1.0.0~dev.1262.g3b693a1f").Zip(commits);
        await RunAsync(string.Join("; ", pairs.Select(pair => $"dpkg --compare-versions {pair.First} lt {pair.Second}")));
    }

    [Fact]
    public async Task Program_reports_its_stamp()
    {
        var stamp = (await RunAsync("""stamped_version "$SWARM_BINARY" || echo 1.0.0-dev unknown""")).Split(' ');

        Assert.Equal($"swarm version {stamp[0]}, build {stamp[1]}", await RunAsync("\"$SWARM_BINARY\" --version"));
    }

    private async Task<string> RunAsync(string script, [CallerFilePath] string file = "")
    {
        var result = await Shell.RunAsync(
            "bash",
            ["-euo", "pipefail", "-c", $"cd {_folder.FullName}; . \"$root/eng/version.sh\"; {script}"],
            ("root", Path.GetFullPath(Path.Combine(file, "../../.."))),
            ("SWARM_BINARY", LabFixture.Binary),
            ("SWARM_COMPRESSION", "1")
        );
        Assert.True(result.ExitCode == 0, result.ToString());
        return result.Output;
    }
}
