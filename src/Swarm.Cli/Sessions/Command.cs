using Swarm.Api.Client;

namespace Swarm.Cli.Sessions;

/// <summary>A command with its flags and its action.</summary>
/// <param name="usage">What follows the command's name, such as CONTAINER [CONTAINER...]. [OPTIONS] is added if there are flags.</param>
internal sealed class Command(string usage, string summary, FlagSet flags, ArgumentCount count, Func<Invocation, Task<int>> run)
{
    public string Usage { get; } = usage;
    public string Summary { get; } = summary;

    /// <summary>Longer text for the help. By default the summary.</summary>
    public string Description { get; init; } = summary;

    /// <summary>
    /// Plugin command that replaces this one if the plugin is installed, such as `buildx build` for `build`. `null` if
    /// there is none.
    /// </summary>
    public string[]? Plugin { get; init; }
    public FlagSet Flags { get; } = flags;
    public ArgumentCount Count { get; } = count;

    /// <returns>The exit status.</returns>
    public Func<Invocation, Task<int>> Run { get; } = run;
}

/// <summary>An invocation of a command.</summary>
/// <param name="Path">The command with its groups, such as docker container rm.</param>
internal sealed record Invocation(Session Session, string Path, IReadOnlyList<string> Arguments, CancellationToken Cancellation)
{
    /// <summary>Whether -- stands before the arguments, by which the user says that none of them is a flag.</summary>
    public bool HasEndOfFlags { get; init; }

    /// <summary>
    /// Runs the action for each argument and prints the arguments that succeed. A failure does not stop the others.
    /// </summary>
    public Task<int> ForEachAsync(Func<string, Task> action) =>
        ForEachAsync(async argument =>
        {
            await action(argument);
            return argument;
        });

    /// <summary>Removes each object. With <paramref name="force"/>, one that does not exist is reported, but is no failure.</summary>
    /// <param name="remove">Returns the line to print.</param>
    public Task<int> RemoveEachAsync(bool force, Func<string, Task<string>> remove) =>
        ForEachAsync(async argument =>
        {
            try
            {
                return await remove(argument);
            }
            catch (EngineClientException e) when (force && e.Status == System.Net.HttpStatusCode.NotFound)
            {
                await Session.FlushAsync();
                await Session.Error.WriteLineAsync(Failures.Describe(e, Session));
                return null;
            }
        });

    /// <param name="action">Returns the line to print, or `null` for none.</param>
    public async Task<int> ForEachAsync(Func<string, Task<string?>> action)
    {
        var status = 0;
        foreach (var argument in Arguments)
        {
            try
            {
                if (await action(argument) is { } line)
                {
                    await Session.Out.WriteLineAsync(line);
                }
            }
            catch (Exception e) when (Failures.Describe(e, Session) is { } message && e is not EngineUnreachableException)
            {
                await Session.FlushAsync();
                await Session.Error.WriteLineAsync(message);
                status = 1;
            }
        }

        return status;
    }
}
