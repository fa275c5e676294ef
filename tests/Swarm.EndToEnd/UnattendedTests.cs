using System.Diagnostics;

namespace Swarm.EndToEnd;

/// <summary>Schedules, automatic updates and backups, on a single manager beside Debian's docker-registry with a password.</summary>
[Trait(Needs.Name, Needs.Native)]
public sealed class UnattendedTests : IAsyncLifetime
{
    private const string Registry = "127.0.0.1:5000";
    private const string Image = Registry + "/app:1";

    /// <summary>The user anna with the password secret-word, as htpasswd -B writes it.</summary>
    private const string PasswordLine = "anna:$2y$05$abcdefghijklmnopqrstuuUOabO4v2PoT/v47Y.znQK.9MsMDnesq\n";

    private DaemonEnvironment _environment = null!;
    private DaemonProcess _daemon = null!;
    private Process _registry = null!;

    private string Folder => _environment.Folder;

    public async ValueTask InitializeAsync()
    {
        _environment = await DaemonEnvironment.OpenAsync();
        await WriteAsync("htpasswd", PasswordLine);
        await WriteAsync(
            "registry.yml",
            $"version: 0.1\nlog:\n  level: error\n  accesslog:\n    disabled: true\nstorage:\n  delete:\n    enabled: true\n"
                + $"  filesystem:\n    rootdirectory: {Folder}/registry\nhttp:\n  addr: {Registry}\n"
                + $"auth:\n  htpasswd:\n    realm: test\n    path: {Folder}/htpasswd\n"
        );
        await WriteAsync("config.json", $$$"""{"credHelpers":{"{{{Registry}}}":"test"}}""");
        await WriteAsync("docker-credential-test", $"#!/bin/sh\nread -r server\ncat {Folder}/login\n");
        File.SetUnixFileMode($"{Folder}/docker-credential-test", UnixFileMode.UserRead | UnixFileMode.UserExecute);
        await SetPasswordAsync("secret-word");
        _registry = Process.Start(
            new ProcessStartInfo("nsenter", [$"--net={_environment.NamespaceFile}", "docker-registry", "serve", $"{Folder}/registry.yml"])
            {
                RedirectStandardError = true,
                RedirectStandardOutput = true,
            }
        )!;
        _environment.Prefix = ["env", $"DOCKER_CONFIG={Folder}", $"PATH={Folder}:{Environment.GetEnvironmentVariable("PATH")}"];
        _daemon = await DaemonProcess.RunAsync(_environment, "a");
        await OkAsync("init", "--advertise-addr", "127.0.0.1");
        await OkAsync("import", _environment.Image, "box");
        await _daemon.UntilAsync("the registry responds", async () =>
            (await _environment.InsideAsync("curl", "-s", $"http://{Registry}/v2/")).ExitCode == 0 ? "yes" : null
        );
    }

    public async ValueTask DisposeAsync()
    {
        await SwarmAsync("leave", "--force");
        await _daemon.DisposeAsync();
        _registry.Kill();
        await _registry.WaitForExitAsync();
        _registry.Dispose();
        await _environment.DisposeAsync();
    }

    [Fact]
    public async Task Service_follows_a_private_tag_and_a_broken_image_is_rolled_back()
    {
        await PushAsync("sleep 1000");
        await OkAsync([
            .. "service create --quiet --name web --stop-signal KILL --update-monitor 1s --rollback-monitor 1ms".Split(' '),
            .. "--label swarm.update=digest --label swarm.update.credentials=manager --label swarm.update.interval=off".Split(' '),
            Image,
        ]);
        await PushAsync("sleep 2000");
        await SetPasswordAsync("expired");
        Assert.Contains("unauthorized", await FailsAsync("autoupdate", "check", "web"), StringComparison.Ordinal);
        await SetPasswordAsync("secret-word");

        var hook = $"http://swarm/hooks/update/web?token={await OkAsync("autoupdate", "token", "web")}";
        var called = await Shell.RunAsync("curl", ["-sf", "-d", "{}", "--unix-socket", _daemon.Host["unix://".Length..], hook]);
        Assert.Contains("\"updating\"", called.Output, StringComparison.Ordinal);
        await OkAsync("autoupdate", "check", "web");

        await OkAsync("service", "update", "--detach", "--update-monitor", "1m", "web");
        await PushAsync("exit 3");
        Assert.Matches(@"rolled back.*exit \(3\)", await FailsAsync("autoupdate", "check", "web"));
        Assert.Contains("blocked", await FailsAsync("autoupdate", "check", "web"), StringComparison.Ordinal);
        Assert.Contains("rolled back", (await SwarmAsync("service", "ls")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Scheduled_job_and_its_volume_and_secret_continue_in_a_new_cluster()
    {
        const string location = $"registry://{Registry}/backups";
        await WriteAsync("key", "s3cret\n");
        foreach (var word in new[] { "first", "changed" })
        {
            await WriteAsync(
                "stack.yml",
                $$"""
                services:
                  job:
                    image: box
                    command: sh -c 'cat /run/secrets/key >>/data/log; echo {{word}}'
                    network_mode: none
                    secrets: [key]
                    volumes: [data:/data]
                    deploy: {mode: replicated-job, restart_policy: {condition: none}, labels: {swarm.cron: "off"} }
                secrets: {key: {file: ./key} }
                volumes: {data: {} }
                """
            );
            await OkAsync("stack", "deploy", "--detach=false", "--resolve-image", "never", "-c", $"{Folder}/stack.yml", "s");
        }

        await OkAsync("cron", "run", "s_job");
        await OkAsync("backup", location, "--volume", "s_data", "--pause");
        await OkAsync("backup", $"{Folder}/state");
        Assert.Contains("not empty", await FailsAsync("restore", location, "--volume", "s_data"), StringComparison.Ordinal);

        await OkAsync("leave", "--force");
        await OkAsync("volume", "rm", "s_data");
        await OkAsync("init", "--advertise-addr", "127.0.0.1");
        await OkAsync("restore", location, "--volume", "s_data");
        Assert.DoesNotContain("Deleted", await OkAsync("backup", location, "--volume", "s_data", "--keep", "1"), StringComparison.Ordinal);
        await OkAsync("restore", $"{Folder}/state");
        await OkAsync("cron", "run", "s_job");
        Assert.Equal("s3cret\ns3cret", await OkAsync("run", "--rm", "--network=none", "-v", "s_data:/data", "box", "cat", "/data/log"));

        // The volume belongs to its service again, which begins a new series.
        await OkAsync("backup", location, "--volume", "s_data");
        Assert.Contains(
            "Deleted volume-s_data_",
            await OkAsync("backup", location, "--volume", "s_data", "--keep", "1"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Backup_of_the_first_format_is_restored()
    {
        await WriteAsync("passphrase", "sample-passphrase");
        var sample = Path.Combine(AppContext.BaseDirectory, "Released", "b8cbeda1.backup");
        await OkAsync("restore", "--passphrase-file", $"{Folder}/passphrase", sample);
        Assert.Equal("after-the-crash\nreport\nshop", await OkAsync("service", "ls", "--format", "{{.Name}}"));
        Assert.Equal("key", await OkAsync("secret", "ls", "--format", "{{.Name}}"));
        Assert.Contains("@daily", await OkAsync("cron", "ls"), StringComparison.Ordinal);
        Assert.Contains("https://shop.test", await OkAsync("proxy", "ls"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Backup_of_the_second_format_is_restored()
    {
        await WriteAsync("passphrase", "sample-passphrase");
        var sample = Path.Combine(AppContext.BaseDirectory, "Released", "c5ef0c75.backup");
        await OkAsync("restore", "--passphrase-file", $"{Folder}/passphrase", "--volume", "notes", sample);
        var data = await OkAsync("volume", "inspect", "--format", "{{.Mountpoint}}", "notes");
        Assert.Equal("order\n", await File.ReadAllTextAsync($"{data}/f"));
    }

    [Fact]
    public async Task First_backup_with_all_volumes_is_restored_with_its_holes()
    {
        await OkAsync("restore", "--all", Path.Combine(AppContext.BaseDirectory, "Released"));
        var data = await OkAsync("volume", "inspect", "--format", "{{.Mountpoint}}", "state");
        Assert.Equal(("order\n", 1L << 40), (await File.ReadAllTextAsync($"{data}/f"), new FileInfo($"{data}/sparse").Length));
    }

    private async Task PushAsync(string command)
    {
        await OkAsync("import", "--change", $"CMD [\"sh\", \"-c\", \"{command}\"]", _environment.Image, Image);
        await OkAsync("push", Image);
        await OkAsync("rmi", Image);
    }

    private Task SetPasswordAsync(string password) => WriteAsync("login", $$"""{"Username":"anna","Secret":"{{password}}"}""");

    private Task WriteAsync(string name, string text) => File.WriteAllTextAsync(Path.Combine(Folder, name), text);

    private Task<ShellResult> SwarmAsync(params string[] arguments) =>
        _environment.InsideAsync([
            .. _environment.Prefix,
            $"DOCKER_HOST={_daemon.Host}",
            "SWARM_BACKUP_PASSPHRASE=word",
            LabFixture.Binary,
            .. arguments,
        ]);

    private async Task<string> OkAsync(params string[] arguments)
    {
        var result = await SwarmAsync(arguments);
        Assert.True(result.ExitCode == 0, $"swarm {string.Join(' ', arguments)}: {result}\n{_daemon.Log}");
        return result.Output;
    }

    private async Task<string> FailsAsync(params string[] arguments)
    {
        var result = await SwarmAsync(arguments);
        Assert.True(result.ExitCode == 1, $"swarm {string.Join(' ', arguments)}: {result}");
        return result.Error;
    }
}
