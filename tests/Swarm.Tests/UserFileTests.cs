using System.CommandLine;
using System.Text;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Swarm.Cli.OwnCommands;
using Swarm.Cli.OwnCommands.Backups;
using Swarm.Commands.Labs;
using Swarm.Daemon.Logging;

namespace Swarm.Tests;

/// <summary>Our own commands neither garble the files and addresses of users, nor repeat their secrets.</summary>
public sealed class UserFileTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();
    private readonly StringWriter _error = new();

    public void Dispose() => File.Delete(_file);

    [Theory]
    [InlineData("{\n\"debug\": true,\n\"labels\": [\"a=\\ud83d\"]\n}", @"line 3: invalid JSON: a \u escape")]
    [InlineData("{\n\"debug\": true,\n\"mtu\": 1400,\n}", "line 3: invalid JSON: remove the comma after the last value")]
    [InlineData("{\n\"debug\": true\n\"mtu\": 1400\n}", "line 3: invalid JSON: unexpected text in column 1")]
    [InlineData("{\n\"labels\": [\"a=ä\"]\n}", "line 2: invalid UTF-8")]
    public async Task Error_in_the_daemons_file_names_the_line(string text, string message)
    {
        File.WriteAllText(_file, text, Encoding.Latin1);
        Assert.Equal(1, await RunAsync("daemon", "--validate", "--config-file", _file));
        Assert.Contains($"{_file}: {message}", _error.ToString());
    }

    [Theory]
    [InlineData("""{"selinux-enabled": true}""", "selinux-enabled has no effect")]
    [InlineData("""{"live-restore": false}""", "live-restore is always on")]
    [InlineData("""{"ip6tables": false}""", "ip6tables has no effect")]
    [InlineData("""{"containerd": "/run/c.sock"}""", "containerd has no effect")]
    [InlineData("""{"resolv-conf": "/etc/other"}""", "resolv-conf has no effect")]
    [InlineData("""{"graph": "/a", "data-root": "/b"}""", "graph is deprecated")]
    [InlineData("""{"tlscacert": "/ca.pem"}""", "tlscacert has no effect without tlsverify")]
    [InlineData("""{"tlskey": "/key.pem"}""", "tlskey has no effect without tls")]
    [InlineData("""{"features": {"containerd-snapshotter": true}}""", "features can switch only")]
    [InlineData("""{"icc": false, "icc": true}""", "icc is given twice")]
    [InlineData("""{"log-opts": {"max-size": "1m", "max-size": "2m"}}""", "log-opts.max-size is given twice")]
    [InlineData("""{"builder": {"gc": {"defaultKeepStorage": "ten"}}}""", "builder.gc is invalid")]
    [InlineData("""{"builder": {"gc": {"policy": [{"keepStorge": "1GB"}]}}}""", "builder.gc.policy.keepStorge has no effect")]
    [InlineData("""{"builder": {"entitlements": {"network-host": false}}}""", "builder.entitlements has no effect")]
    [InlineData("""{"default-ulimits": {"nofile": {"Soft": "1024", "Hard": 2048}}}""", "default-ulimits.nofile.Soft is read as 0")]
    [InlineData("""{"runtimes": {"r": {"path": "/bin/true", "runtimeargs": ["-x"]}}}""", "runtimes.r.runtimeargs has no effect")]
    [InlineData("""{"runtimes": {"r": {"path": "/bin/true", "runtimeArgs": "-x"}}}""", "because it is no list")]
    public async Task Value_that_the_daemon_would_ignore_fails_the_validation_but_not_the_start(string text, string message)
    {
        File.WriteAllText(_file, text);
        string[] daemon = ["daemon", "--default-runtime", "/bin/true", "--config-file", _file];
        Assert.Equal(1, await RunAsync([.. daemon, "--validate"]));
        Assert.Contains(message, _error.ToString());
        Assert.Equal(0, await RunAsync(daemon));
    }

    [Theory]
    [InlineData("""{"live-restore": true, "experimental": false, "ip6tables": true, "containerd": "", "cpu-rt-period": 0}""")]
    [InlineData("""{"features": {"buildkit": true, "containerd-snapshotter": false}, "log-opts": {"max-size": "1m"}}""")]
    [InlineData("""{"builder": {"gc": {"enabled": true, "policy": [{"keepStorage": "1GB", "all": true}]}}}""")]
    [InlineData("""{"default-ulimits": {"nofile": {"Name": "nofile", "Soft": 1024, "Hard": 2048}}}""")]
    public async Task Value_that_asks_for_what_the_daemon_does_is_valid(string text)
    {
        File.WriteAllText(_file, text);
        var status = await RunAsync("daemon", "--default-runtime", "/bin/true", "--validate", "--config-file", _file);
        Assert.Equal((0, ""), (status, _error.ToString()));
    }

    [Fact]
    public void Lab_file_that_is_not_UTF8_is_refused()
    {
        File.WriteAllText(_file, "managers: 1\nlabels: {m1: {city: Köln}}\n", Encoding.Latin1);
        var refusal = Assert.ThrowsAny<IOException>(() => LabFileCommands.Read(_file));
        Assert.StartsWith($"{_file}:2: invalid UTF-8", refusal.Message);
    }

    [Fact]
    public async Task Passphrase_that_is_not_UTF8_makes_no_backup_but_opens_an_old_one()
    {
        File.WriteAllText(_file, "grüße\n", Encoding.Latin1);
        var arguments = new BackupArguments(new CliContext(TextWriter.Null, _error, TimeProvider.System));
        var parsed = new Command("backup") { arguments.PassphraseFile }.Parse(["--passphrase-file", _file]);

        var refusal = await Assert.ThrowsAnyAsync<IOException>(() => arguments.PassphraseAsync(parsed, isNew: true, default));
        Assert.StartsWith($"{_file}:1: invalid UTF-8", refusal.Message);

        Assert.Equal("gr\uFFFD\uFFFDe", await arguments.PassphraseAsync(parsed, isNew: false, default));
        Assert.StartsWith("WARNING: ", _error.ToString());
    }

    [Theory]
    [InlineData("https://bob:SECRET@host.invalid")]
    [InlineData("s3://bob:SECRET@bucket/a")]
    [InlineData("registry://bob:SECRET/1@host.invalid/a")]
    public async Task Location_of_a_backup_is_refused_without_its_password(string location)
    {
        Assert.Equal(125, await RunAsync("restore", location));
        Assert.Contains("bob:xxxxx@", _error.ToString());
        Assert.DoesNotContain("SECRET", _error.ToString());
    }

    [Fact]
    public void Log_of_the_daemon_has_no_control_characters()
    {
        var entry = new LogEntry<string>(LogLevel.Error, "Agent", 7, "a\n\e]0;M\a", null, (text, _) => text);
        new TextLogLines(TimeProvider.System).Write(entry, null, _error);
        Assert.EndsWith("Z fail: Agent[7] a  ]0;M \n", _error.ToString());
    }

    [Fact]
    public void Log_of_the_daemon_has_no_password_of_a_URL_in_either_format()
    {
        const string url = "https://bob:MARKER@host/";
        var entry = new LogEntry<string>(LogLevel.Error, "Agent", 7, url, new IOException(url), (text, _) => text);
        new TextLogLines(TimeProvider.System).Write(entry, null, _error);
        new JsonLogLines(TimeProvider.System).Write(entry, null, _error);
        Assert.Equal(4, _error.ToString().AsSpan().Count("https://bob:xxxxx@host/"));
    }

    [Theory]
    [InlineData("/no/such/file", LogLevel.Warning, false)]
    [InlineData("/no/such/file", LogLevel.Error, true)]
    [InlineData(null, LogLevel.Warning, true)]
    public void Log_of_the_daemon_has_a_stack_trace_only_for_what_it_does_not_expect(string? path, LogLevel level, bool hasTrace)
    {
        var failure = Assert.ThrowsAny<Exception>(() => File.ReadAllText(path!));
        new TextLogLines(TimeProvider.System).Write(new LogEntry<string>(level, "Agent", 7, "", failure, (text, _) => text), null, _error);
        Assert.Contains(failure.Message, _error.ToString(), StringComparison.Ordinal);
        Assert.Equal(hasTrace, _error.ToString().Contains("   at System.", StringComparison.Ordinal));
    }

    private Task<int> RunAsync(params string[] words) =>
        SwarmCommandLine.InvokeAsync(words, (_, _) => Task.FromResult(0), TextWriter.Null, _error);
}
