using System.Diagnostics;
using System.Text;

namespace Swarm.EndToEnd;

/// <param name="Output">Standard output without the trailing line breaks.</param>
/// <param name="Error">Standard error without the trailing line breaks.</param>
public sealed record ShellResult(int ExitCode, string Output, string Error)
{
    public override string ToString() => $"exit {ExitCode}\n{Output}\n{Error}";
}

/// <summary>Runs external programs.</summary>
public static class Shell
{
    /// <summary>A command that takes longer has hung, even if it shares the processor with several labs.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(240 * Waiting.Slowness);

    public static async Task<ShellResult> RunAsync(
        string program,
        IEnumerable<string> arguments,
        params (string Name, string Value)[] environment
    )
    {
        var argumentList = arguments.ToList();
        var info = new ProcessStartInfo(program, argumentList)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            RedirectStandardInput = true,
        };
        foreach (var (name, value) in environment)
        {
            info.Environment[name] = value;
        }

        using var process = Process.Start(info) ?? throw new InvalidOperationException($"{program} did not start");
        process.StandardInput.Close();
        using var limit = new CancellationTokenSource(Limit);
        var output = ReadAsync(process.StandardOutput, limit.Token);
        var error = ReadAsync(process.StandardError, limit.Token);
        try
        {
            await process.WaitForExitAsync(limit.Token);
            return new ShellResult(process.ExitCode, await output, await error);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            throw new TimeoutException($"{program} {string.Join(' ', argumentList)} did not exit within {Limit.TotalSeconds:0} s");
        }
    }

    private static async Task<string> ReadAsync(StreamReader reader, CancellationToken cancellation)
    {
        var text = new StringBuilder();
        while (await reader.ReadLineAsync(cancellation) is { } line)
        {
            text.Append(line).Append('\n');
        }

        return text.ToString().TrimEnd('\n');
    }
}
