using Microsoft.Win32.SafeHandles;
using Swarm.Linux;

namespace Swarm.Cli.OwnCommands;

/// <summary>Asks for a line in the terminal, and does not show what is typed.</summary>
internal static class SecretPrompt
{
    private const int StandardInput = 0;

    /// <summary>Returns <c>null</c> if the standard input is no terminal.</summary>
    internal static async Task<string?> AskAsync(CliContext cli, string question, CancellationToken cancellation)
    {
        using var hidden = Terminal.HideInput(StandardInput);
        if (hidden is null)
        {
            return null;
        }

        await cli.Error.WriteAsync(question);

        // Console.In would echo the characters itself. A pending read cannot be cancelled, and ends with the process.
        var input = new StreamReader(new FileStream(new SafeFileHandle(StandardInput, false), FileAccess.Read, 0));
        var answer = await Task.Run(input.ReadLine, cancellation).WaitAsync(cancellation);
        await cli.Error.WriteLineAsync();
        return answer ?? "";
    }
}
