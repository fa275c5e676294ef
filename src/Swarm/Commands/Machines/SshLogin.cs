using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using Swarm.Api.Client;
using Swarm.Cli.OwnCommands;

namespace Swarm.Commands.Machines;

/// <summary>Runs scripts on a server through this machine's ssh. They share one connection, so ssh asks for a password once.</summary>
internal sealed class SshLogin : IAsyncDisposable
{
    /// <summary>Maximum number of lines of a failed script in the error message.</summary>
    private const int MaxErrorLines = 15;

    private readonly string[] _options;
    private readonly string _host;
    private readonly string _socket;

    /// <param name="target">[user@]host[:port]</param>
    /// <param name="options">Further arguments of ssh.</param>
    /// <param name="socket">An unused path for the shared connection.</param>
    /// <exception cref="CommandException">The target is invalid.</exception>
    public SshLogin(string target, IEnumerable<string> options, string socket)
    {
        if (
            !Uri.TryCreate("ssh://" + target, UriKind.Absolute, out var uri)
            || uri is not { PathAndQuery: "/", Fragment: "", Host: [not '-', ..] }
            || uri.UserInfo.Contains(':', StringComparison.Ordinal)
        )
        {
            // The target is not repeated, because it may contain a password.
            throw new CommandException("invalid server: use [user@]host[:port], and [address] for IPv6", CliContext.UsageError);
        }

        (Target, _host, _socket) = (target, EngineEndpoint.Parse("ssh://" + target).Host.Trim('[', ']'), socket);
        _options =
        [
            .. options,
            .. uri.UserInfo.Length > 0 ? (string[])["-l", Uri.UnescapeDataString(uri.UserInfo)] : [],
            .. uri.Port > 0 ? (string[])["-p", uri.Port.ToString(CultureInfo.InvariantCulture)] : [],
            "-T",
            "-oConnectTimeout=30",
            "-oServerAliveInterval=15",
            "-oControlMaster=auto",
            "-oControlPersist=600",
            "-oControlPath=" + socket,
        ];
    }

    public string Target { get; }

    /// <summary>Runs a script of sh, and returns its standard output.</summary>
    /// <param name="input">Writes the script's standard input.</param>
    /// <exception cref="CommandException">ssh or the script failed.</exception>
    public Task<string> RunAsync(string script, bool withSudo, CancellationToken cancellation, Func<Stream, Task>? input = null) =>
        StartAsync(Arguments(script, withSudo), input, cancellation);

    /// <summary>Connects to the server's daemon. Requests, and the tokens in them, travel through ssh's standard streams.</summary>
    public EngineClient Connect(bool withSudo) =>
        new(
            EngineEndpoint.Parse("ssh://" + Target),
            EngineTransport.OverSsh(Arguments($"exec swarm -H {EngineEndpoint.Default} system dial-stdio", withSudo))
        );

    public async ValueTask DisposeAsync()
    {
        if (File.Exists(_socket))
        {
            using var process = Process.Start(new ProcessStartInfo("ssh", [.. _options, "-q", "-O", "exit", "--", _host]))!;
            await process.WaitForExitAsync();
        }
    }

    /// <summary>The user's shell may be any, and all of them agree on single quotes. sudo may hide /usr/local/bin.</summary>
    private string[] Arguments(string script, bool withSudo)
    {
        var quoted = ("PATH=$PATH:/usr/local/bin:/usr/sbin; " + script).Replace("'", "'\\''", StringComparison.Ordinal);
        return [.. _options, "--", _host, $"{(withSudo ? "sudo -n " : "")}sh -euc '{quoted}'"];
    }

    private async Task<string> StartAsync(string[] arguments, Func<Stream, Task>? input, CancellationToken cancellation)
    {
        using var process = new Process();
        process.StartInfo = new ProcessStartInfo("ssh", arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        try
        {
            process.Start();
        }
        catch (Win32Exception e)
        {
            throw new CommandException($"cannot run ssh: {e.Message}");
        }

        await using var interruption = cancellation.Register(() => process.Kill());
        var (output, error) = (process.StandardOutput.ReadToEndAsync(cancellation), process.StandardError.ReadToEndAsync(cancellation));
        IOException? unsent = null;
        try
        {
            await using var stream = process.StandardInput.BaseStream;
            await (input?.Invoke(stream) ?? Task.CompletedTask);
        }
        catch (IOException e)
        {
            // If the script ended early, its own message is the better one.
            unsent = e;
        }

        await process.WaitForExitAsync(cancellation);
        var lines = string.Join("\n  ", (await error).Split('\n', StringSplitOptions.RemoveEmptyEntries).TakeLast(MaxErrorLines)).Trim();
        return process.ExitCode == 0 && unsent is null
            ? await output
            : throw new CommandException($"{Target}: {(lines.Length > 0 ? lines : unsent?.Message ?? $"exit status {process.ExitCode}")}");
    }
}
