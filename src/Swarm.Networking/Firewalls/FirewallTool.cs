using System.ComponentModel;
using System.Diagnostics;
using Swarm.Linux;

namespace Swarm.Networking.Firewalls;

/// <summary>Runs the command of another firewall in the host's namespace.</summary>
internal sealed class FirewallTool(NetworkNamespace host, TimeProvider time)
{
    /// <summary>All changes of networks wait for the command.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    /// <returns>The command's output.</returns>
    /// <exception cref="IOException">The command is missing, fails or hangs.</exception>
    public async Task<string> RunAsync(string program, IEnumerable<string> arguments, string input = "")
    {
        using var timeout = new CancellationTokenSource(Limit, time);
        using var process = Start(program, arguments);
        try
        {
            var output = process.StandardOutput.ReadToEndAsync(timeout.Token);
            var errors = process.StandardError.ReadToEndAsync(timeout.Token);
            await process.StandardInput.WriteAsync(input.AsMemory(), timeout.Token);
            process.StandardInput.Close();
            await process.WaitForExitAsync(timeout.Token);
            if (process.ExitCode != 0)
            {
                throw new IOException($"{program} failed: {(await errors).Trim()}");
            }

            return await output;
        }
        catch (OperationCanceledException)
        {
            process.Kill();
            throw new IOException($"{program} did not end within {Limit.TotalSeconds} seconds");
        }
    }

    private Process Start(string program, IEnumerable<string> arguments)
    {
        var command = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        try
        {
            return host.Start(command);
        }
        catch (Win32Exception error)
        {
            throw new IOException($"cannot start {program}: {error.Message}", error);
        }
    }
}
