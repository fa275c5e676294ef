using System.ComponentModel;
using Swarm.Linux;

namespace Swarm.Cli.Registries;

/// <summary>A program that keeps credentials: docker-credential-NAME.</summary>
internal static class CredentialHelper
{
    /// <param name="input">Goes to the helper's standard input, where no other process sees it.</param>
    /// <exception cref="CommandException">The helper cannot run, or refuses.</exception>
    public static async Task RunAsync(string helper, string action, string input, CancellationToken cancellation)
    {
        try
        {
            var call = new ProgramCall($"docker-credential-{helper}", action) { Input = input, Errors = ErrorOutput.Shared };
            if (await call.RunAsync(cancellation) is { ExitCode: not 0 } result)
            {
                throw new CommandException($"docker-credential-{helper} {action} failed: {result.Output.Trim()}");
            }
        }
        catch (Win32Exception e)
        {
            throw new CommandException($"cannot run docker-credential-{helper}: {e.Message}");
        }
    }
}
