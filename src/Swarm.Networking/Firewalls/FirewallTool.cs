using System.ComponentModel;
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
        try
        {
            var result = await new ProgramCall(program, arguments) { Input = input, Start = host.Start }.RunAsync(timeout.Token);
            return result.ExitCode == 0 ? result.Output : throw new IOException($"{program} failed: {result.Error.Trim()}");
        }
        catch (OperationCanceledException)
        {
            throw new IOException($"{program} did not end within {Limit.TotalSeconds} seconds");
        }
        catch (Win32Exception error)
        {
            throw new IOException($"cannot start {program}: {error.Message}", error);
        }
    }
}
