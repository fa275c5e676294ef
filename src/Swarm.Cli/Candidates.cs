using Swarm.Api.Client;

namespace Swarm.Cli;

/// <summary>
/// Completes the last word of a command line with commands, flags, and names of objects that the engine has.
/// </summary>
internal sealed class Candidates(Session session, CommandTree tree, IReadOnlyList<OwnCommand> ownCommands)
{
    /// <summary>Limits the time that a shell waits for the engine.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    /// <param name="words">The words after the program's name. The last is the one to complete, and may be empty.</param>
    public async Task<IReadOnlyList<(string Text, string Description)>> FindAsync(
        IReadOnlyList<string> words,
        CancellationToken cancellation
    )
    {
        var last = words.Count > 0 ? words[^1] : "";
        var found =
            tree.Find([.. words.SkipLast(1)]) is { } command ? await OfCommandAsync(command, last, cancellation)
            : words.Count > 1 && tree.Group(words[0]) is { } group ? group.Commands.Select(entry => (entry.Name, entry.Create().Summary))
            : TopLevel();
        return
        [
            .. found
                .Where(one => one.Item1.Length > 0 && one.Item1.StartsWith(last, StringComparison.Ordinal))
                .DistinctBy(one => one.Item1)
                .OrderBy(one => one.Item1, StringComparer.Ordinal),
        ];
    }

    private IEnumerable<(string, string)> TopLevel() =>
        tree
            .Shortcuts.Select(shortcut => (shortcut.Name, tree.Find([shortcut.Name])!.Command.Summary))
            .Concat(tree.Groups.Select(group => (group.Name, group.Summary)))
            .Concat(tree.Single.Select(entry => (entry.Name, entry.Create().Summary)))
            .Concat(ownCommands.Select(own => (own.Name, own.Summary)));

    private async Task<IEnumerable<(string, string)>> OfCommandAsync(FoundCommand found, string last, CancellationToken cancellation)
    {
        if (last.StartsWith('-'))
        {
            return found.Command.Flags.All.Where(flag => !flag.IsHidden).Select(flag => ("--" + flag.Name, flag.Help));
        }

        var kind = found.Command.Usage.TrimStart('[').Split([' ', '[', ':', '|', '='], 2)[0];
        if (kind == "CONTEXT")
        {
            return new ContextStore(session.Configuration.Folder).All.Select(context => (context.Name, context.Description));
        }

        return await NamesAsync(kind, cancellation);
    }

    /// <param name="kind">The placeholder in the usage line.</param>
    private async Task<IEnumerable<string?>> AskAsync(string kind, CancellationToken cancellation) =>
        kind switch
        {
            "CONTAINER" => (await session.Engine.ContainersAsync(all: true, cancellation))
                .SelectMany(container => container.Names ?? [])
                .Select(name => name.TrimStart('/')),
            "IMAGE" => (await session.Engine.ImagesAsync(cancellation)).SelectMany(image => image.RepoTags ?? []),
            "NETWORK" => (await session.Engine.NetworksAsync(cancellation)).Select(network => network.Name),
            "VOLUME" => (await session.Engine.VolumesAsync(cancellation)).Select(volume => volume.Name),
            "SERVICE" => (await session.Engine.ServicesAsync(cancellation)).Select(service => service.Spec?.Name),
            "NODE" => (await session.Engine.NodesAsync(cancellation)).Select(node => node.Description?.Hostname),
            "SECRET" => (await session.Engine.SecretsAsync(cancellation)).Select(secret => secret.Spec?.Name),
            "CONFIG" => (await session.Engine.ConfigsAsync(cancellation)).Select(config => config.Spec?.Name),
            "STACK" => (await session.Engine.ServicesAsync(cancellation)).Select(service =>
                service.Spec?.Labels?.GetValueOrDefault(Model.StackName.Label)
            ),
            _ => [],
        };

    private async Task<IEnumerable<(string, string)>> NamesAsync(string kind, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(Timeout);
        try
        {
            return (await AskAsync(kind, limit.Token)).Select(name => (name ?? "", ""));
        }
        catch (Exception e)
            when (e is EngineClientException or EngineUnreachableException or CommandException or OperationCanceledException)
        {
            // Without an engine there are no names to offer.
            return [];
        }
    }
}
