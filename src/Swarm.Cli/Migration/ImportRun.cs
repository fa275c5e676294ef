using System.Net;
using Swarm.Api.Client;

namespace Swarm.Cli.Migration;

/// <summary>The two engines of an import, and its report: one line for each object. A failure does not stop the others.</summary>
/// <param name="stacks">The stacks to copy. Empty for everything.</param>
internal sealed class ImportRun(
    Session session,
    EngineClient source,
    bool isDry,
    IReadOnlyList<string> stacks,
    CancellationToken cancellation
)
{
    /// <summary>Marks what an import creates for its own use, and the volumes that it copies.</summary>
    public const string Label = "swarm.import";

    private int _copied,
        _kept,
        _failed;

    public Session Session => session;
    public EngineClient Source => source;
    public EngineClient Target => session.Engine;
    public bool IsDry => isDry;
    public IReadOnlyList<string> Stacks => stacks;
    public CancellationToken Cancellation => cancellation;

    public bool Selects(string? stack) => stacks.Count == 0 || stacks.Contains(stack);

    public bool Selects<T>(IReadOnlyDictionary<string, T>? labels) =>
        Selects(labels is null ? null : labels.GetValueOrDefault(Model.StackName.Label) as string);

    /// <summary>Waits for the removal of an object that may not exist.</summary>
    public static async Task RemoveAsync(Task removal)
    {
        try
        {
            await removal;
        }
        catch (EngineClientException e) when (e.Status == HttpStatusCode.NotFound)
        {
            return;
        }
    }

    /// <exception cref="CommandException">Source and target are the same, or not managers.</exception>
    public async Task CheckEnginesAsync(bool needsManagers)
    {
        var (from, to) = (await source.InfoAsync(cancellation), await Target.InfoAsync(cancellation));
        foreach (var (engine, info) in new[] { (source, from), (Target, to) })
        {
            if (needsManagers && info.Swarm?.ControlAvailable != true)
            {
                throw new CommandException($"{engine.Endpoint} is not a manager: without --volumes or --images, both engines must be");
            }
        }

        if (needsManagers ? from.Swarm!.Cluster?.ID == to.Swarm!.Cluster?.ID : from.ID == to.ID)
        {
            throw new CommandException($"{source.Endpoint} and {Target.Endpoint} are the same {(needsManagers ? "cluster" : "engine")}");
        }
    }

    /// <summary>Runs the copy unless this is a dry run, and reports it.</summary>
    /// <returns>Whether the object exists now, or would.</returns>
    public async Task<bool> CopyAsync(string kind, string name, Func<Task> copy, params IEnumerable<string> notes)
    {
        try
        {
            await (isDry ? Task.CompletedTask : copy());
        }
        catch (Exception e) when (e is EngineClientException or CommandException)
        {
            await FailAsync(kind, name, e.Message);
            return false;
        }

        _copied++;
        await SayAsync(kind, name, string.Join("\n  note: ", notes.Prepend(isDry ? "would be copied" : "copied")));
        return true;
    }

    public Task KeepAsync(string kind, string name, string reason = "exists, left unchanged")
    {
        _kept++;
        return SayAsync(kind, name, reason);
    }

    public Task FailAsync(string kind, string name, string reason)
    {
        _failed++;
        return SayAsync(kind, name, "not copied: " + reason);
    }

    /// <returns>The exit status.</returns>
    public async Task<int> ConcludeAsync()
    {
        await session.Out.WriteLineAsync($"{_copied} {(isDry ? "to copy" : "copied")}, {_kept} skipped, {_failed} failed");
        return _failed > 0 ? 1 : 0;
    }

    private async Task SayAsync(string kind, string name, string text)
    {
        await session.Out.WriteLineAsync($"{kind} {name}: {text}");
        await session.FlushAsync();
    }
}
