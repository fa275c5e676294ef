using System.CommandLine;
using Swarm.Chaos.Faults;
using Swarm.Lab;
using Swarm.Lab.Nodes;
using Swarm.Linux;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.Commands.Labs;

/// <summary>Completes the names of labs, nodes, snapshots and faults. It only reads, so it needs no root.</summary>
internal sealed class LabCandidates(LabContext context, Command root)
{
    /// <param name="words">The words from the command's name up to the one that is completed, without that.</param>
    public IEnumerable<string> After(IReadOnlyList<string> words)
    {
        if (words[^1] == context.Name.Name)
        {
            return Labs();
        }

        var parsed = root.Parse(words);
        var next = parsed.CommandResult.Command.Arguments.FirstOrDefault(argument =>
            (parsed.GetResult(argument)?.Tokens.Count ?? 0) < argument.Arity.MaximumNumberOfValues
        );
        var createsName = parsed.CommandResult.Command.Name is "up" or "demo" or "create";
        return (next?.HelpName ?? next?.Name) switch
        {
            _ when createsName => [],
            "NAME" => Labs(),
            "NODE" or "GROUPS" => Nodes(parsed),
            LabViewCommands.Target => [.. Nodes(parsed), .. Labs()],
            "SNAPSHOT" => Selected(parsed)?.Snapshots().Select(snapshot => snapshot.Name) ?? [],
            "KIND" => FaultCatalog.Kinds,
            _ => [],
        };
    }

    /// <summary>Of a lab that was created with sudo, a user sees only the sockets.</summary>
    private bool ReadsRecords => FileDescriptors.IsWritable(context.Host.DataRoot);

    private IEnumerable<string> Labs() =>
        ReadsRecords ? LabApi.Names(context.Host) : NodeSocket.Usable(context.Host).Select(socket => socket.Lab).Distinct();

    private IEnumerable<string> Nodes(ParseResult parsed) =>
        ReadsRecords
            ? Selected(parsed)?.Record.Nodes.Select(node => node.Name) ?? []
            : NodeSocket.Usable(context.Host).Select(socket => socket.Node).Distinct();

    private LabApi? Selected(ParseResult parsed)
    {
        var name = (parsed.GetResult(context.Name.Name) as System.CommandLine.Parsing.OptionResult)?.Tokens.LastOrDefault()?.Value;
        if (!ReadsRecords)
        {
            return null;
        }

        name ??= context.OfDockerHost() ?? LabApi.Current(context.Host);
        return LabApi.Names(context.Host).Contains(name) ? LabApi.Open(context.Host, name!) : null;
    }
}
