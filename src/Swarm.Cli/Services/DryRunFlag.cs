using Swarm.Api.Wire;

namespace Swarm.Cli.Services;

/// <summary>The flag of the commands that can show what they would do to the tasks.</summary>
internal sealed class DryRunFlag(FlagSet flags)
{
    private readonly Flag<bool> _flag = flags.Switch("dry-run", null, "Only show which tasks would start, move, stop and wait");

    public bool IsOn => _flag.Value;

    /// <summary>Prints the manager's sentences. They are the result and no progress, so --quiet keeps them.</summary>
    /// <returns>The exit status, which is 0 even if tasks would wait.</returns>
    public static async Task<int> ShowAsync(Invocation call, DryRunRequest request, string? credentials = null)
    {
        var result = await call.Session.Engine.DryRunAsync(request, call.Cancellation, credentials);
        foreach (var line in result.Lines)
        {
            await call.Session.Out.WriteLineAsync(line.Text);
        }

        // They come last, where a terminal still shows them after a long list.
        foreach (var warning in result.Warnings)
        {
            call.Session.Warn(warning);
        }

        return 0;
    }
}
