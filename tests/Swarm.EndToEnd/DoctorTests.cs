namespace Swarm.EndToEnd;

/// <summary>The trial container of `swarm doctor` finds what no version tells.</summary>
public sealed class DoctorTests : IAsyncLifetime
{
    private DaemonEnvironment _environment = null!;

    public async ValueTask InitializeAsync() => _environment = await DaemonEnvironment.OpenAsync();

    public async ValueTask DisposeAsync() => await _environment.DisposeAsync();

    [Fact]
    public async Task Trial_passes_and_leaves_nothing_until_a_firewall_closes_the_port()
    {
        await using var daemon = await DaemonProcess.RunAsync(_environment, "good");
        var passed = await DoctorAsync(daemon);
        Assert.Matches(@"(?s)container +ok.*seccomp +ok.*limits +ok.*published port +ok", passed.Output);
        Assert.Equal(("", ""), (await daemon.DockerOkAsync("ps", "-aq"), await daemon.DockerOkAsync("images", "-aq")));

        await _environment.InsideAsync("nft", "table ip wall { chain out { type filter hook output priority 0; tcp dport 80 reject; }; }");
        await _environment.InsideAsync("ip", "link", "add", "closed0", "type", "bridge");
        await _environment.InsideAsync("sysctl", "-w", "net.ipv4.conf.closed0.forwarding=0");
        var failed = await DoctorAsync(daemon);
        Assert.Matches(@"published port +failure +a trial container is not reachable from this machine", failed.Output);
        Assert.Matches("forwarding +warning +link closed0 does not forward", failed.Output);
        Assert.Equal(1, failed.ExitCode);
    }

    [Fact]
    public async Task Runtime_that_ignores_the_filter_and_a_limit_fails()
    {
        const string script = """[ ! -e config.json ] || sed -i 's/"seccomp":/"a":/; s/"pids":/"b":/' config.json; exec runc "$@" """;
        await using var daemon = await WithRuntimeAsync(script);
        var result = await DoctorAsync(daemon);
        Assert.Matches(@"(?s)seccomp +failure +a trial container has no filter.*limits +failure +[a-z ]+: pids\n", result.Output);
        Assert.Equal(1, result.ExitCode);
    }

    [Fact]
    public async Task Container_that_does_not_start_fails_with_the_reason()
    {
        await using var daemon = await WithRuntimeAsync("""echo '{"msg":"no luck"}' >runtime.log; exit 1""");
        Assert.Matches(@"container +failure +a trial container does not run: .*no luck", (await DoctorAsync(daemon)).Output);
        Assert.Equal("", await daemon.DockerOkAsync("ps", "-aq"));
    }

    [Fact]
    public async Task Library_that_an_update_replaced_is_named_until_the_daemon_restarts()
    {
        var libc = File.ReadLines("/proc/self/maps").First(line => line.EndsWith("/libc.so.6", StringComparison.Ordinal)).Split(' ')[^1];
        var original = Path.Combine(Path.GetDirectoryName(libc)!, "libresolv.so.2");
        var library = Path.Combine(_environment.Folder, "libcopy.so.2");
        File.Copy(original, library);
        _environment.Prefix = ["env", "LD_PRELOAD=" + library];
        await using (var daemon = await DaemonProcess.RunAsync(_environment, "d"))
        {
            Assert.DoesNotContain("libraries", (await DoctorAsync(daemon)).Output, StringComparison.Ordinal);
            File.Copy(original, library + ".new");
            File.Move(library + ".new", library, overwrite: true);
            Assert.Matches(
                @"(?s)libraries +warning +the daemon still uses the old libcopy\.so\.2, which .*systemctl restart swarm",
                (await DoctorAsync(daemon)).Output
            );
        }

        await using var restarted = await DaemonProcess.RunAsync(_environment, "d");
        Assert.DoesNotContain("libraries", (await DoctorAsync(restarted)).Output, StringComparison.Ordinal);
    }

    private async Task<DaemonProcess> WithRuntimeAsync(string script)
    {
        var program = Path.Combine(_environment.Folder, "runtime");
        await File.WriteAllTextAsync(program, $"#!/bin/sh\ncase \"$*\" in *--version) exec runc --version; esac\n{script}\n");
        File.SetUnixFileMode(program, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        return await DaemonProcess.RunAsync(_environment, "odd", "--add-runtime", "odd=" + program, "--default-runtime", "odd");
    }

    private static Task<ShellResult> DoctorAsync(DaemonProcess daemon) =>
        Shell.RunAsync(LabFixture.Binary, ["doctor", "--all"], ("DOCKER_HOST", daemon.Host));
}
