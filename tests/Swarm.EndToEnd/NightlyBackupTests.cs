namespace Swarm.EndToEnd;

/// <summary>Runs the nightly backup of the packages in two clusters that share a host name and a location.</summary>
public sealed class NightlyBackupTests
{
    [Theory]
    [InlineData(@"k7\Qz-9p")]
    [InlineData("\"blue\"horse")]
    [InlineData("`id` $HOME #1 'a=b")]
    [InlineData(@"last\")]
    public async Task Script_reads_the_passphrase_as_it_is_written(string passphrase)
    {
        var folder = Directory.CreateTempSubdirectory("swarm-nightly-");
        var (settings, swarm) = ($"{folder.FullName}/nightly.env", $"{folder.FullName}/swarm");
        await File.WriteAllTextAsync(
            settings,
            $"# it's a comment\r\nLOCATION=\"/b c/\"\r\nSWARM_BACKUP_PASSPHRASE={passphrase}\r\nKEEP=3\nEXCLUDE=/srv/a b\nEXCLUDE=cache"
        );

        // Another test's child could inherit a file that this process has open for writing, and it would then not run.
        const string echo = """[ $1 != backup ] || printf "%s|" "$SWARM_BACKUP_PASSPHRASE" "$@" """;
        var result = await Shell.RunAsync(
            "sh",
            [
                "-ec",
                $"printf '#!/bin/sh\\n%s\\n' \"$0\" >{swarm}; chmod +x {swarm}; sh {AppContext.BaseDirectory}/nightly {settings}",
                echo,
            ],
            ("PATH", $"{folder.FullName}:{Environment.GetEnvironmentVariable("PATH")}")
        );
        folder.Delete(recursive: true);

        Assert.Equal($"{passphrase}|backup|/b c/|--all|--keep|3|--exclude|/srv/a b|--exclude|cache|", result.Output + result.Error);
    }

    [Fact]
    public async Task Script_saves_a_running_service_and_each_cluster_gets_its_own_data_back()
    {
        await using var environment = await DaemonEnvironment.OpenAsync();
        await using var daemon = await DaemonProcess.RunAsync(environment, "a");
        var nightly = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "nightly"));
        const string run = "swarm run --rm --network none -v db:/db box";
        const string create =
            "swarm service create -q --name db --no-resolve-image --stop-signal KILL --mount src=db,dst=/db box sleep 1000";
        File.CreateSymbolicLink($"{environment.Folder}/swarm", LabFixture.Binary);

        await RunAsync($"swarm import {environment.Image} box; swarm init --advertise-addr 127.0.0.1; {run} sh -c 'echo first >/db/f'");
        var first = (await RunAsync("swarm info --format '{{.Swarm.Cluster.ID}}'")).Output[..12];
        await RunAsync(create);
        await RunAsync(nightly);

        await RunAsync($"swarm leave --force; swarm init --advertise-addr 127.0.0.1; {run} sh -c 'echo second >/db/f'");
        await RunAsync(create);
        Assert.DoesNotContain("Deleted", (await RunAsync(nightly)).Output, StringComparison.Ordinal);
        Assert.StartsWith("Running", (await RunAsync("swarm service ps --format '{{.CurrentState}}' db")).Output, StringComparison.Ordinal);

        var own = await RestoreAsync("own", "");
        Assert.Equal(("second", ""), (own.Output, own.Error));
        var other = await RestoreAsync("other", $"--origin {first}");
        Assert.Equal("first", other.Output);
        Assert.Contains($"from another cluster or engine: {first}", other.Error, StringComparison.Ordinal);

        await RunAsync("swarm leave --force; swarm volume rm db; swarm init --advertise-addr 127.0.0.1");
        await RunAsync($"swarm restore $LOCATION --all --origin {first}");
        Assert.Equal("first", (await RunAsync($"{run} cat /db/f")).Output);
        Assert.Contains(
            "Kept volume db",
            (await RunAsync($"swarm restore $LOCATION --all --origin {first}")).Output,
            StringComparison.Ordinal
        );
        await RunAsync("swarm leave --force");

        Task<ShellResult> RestoreAsync(string name, string flags) =>
            RunAsync($"swarm restore $LOCATION --volume db --as {name} {flags} >/dev/null; swarm run --rm -v {name}:/db box cat /db/f");

        async Task<ShellResult> RunAsync(string script)
        {
            var result = await environment.InsideAsync([
                "env",
                $"PATH={environment.Folder}:{Environment.GetEnvironmentVariable("PATH")}",
                $"DOCKER_HOST={daemon.Host}",
                $"LOCATION={environment.Folder}/backups/",
                .. "KEEP=1 SWARM_BACKUP_PASSPHRASE=word sh -ec".Split(' '),
                script,
            ]);
            Assert.True(result.ExitCode == 0, $"{script}: {result}\n{daemon.Log}");
            return result;
        }
    }
}
