using System.CommandLine;
using Swarm.Lab;
using Swarm.Lab.State;

namespace Swarm.Commands.Labs;

/// <summary>--cpus and --memory, which give a size to all nodes, or to one as NODE=VALUE.</summary>
internal sealed class SizeFlags
{
    public Option<string[]> Cpus { get; } =
        new("--cpus") { HelpName = "[NODE=]number", Description = "Processors that nodes report and are held to, for example 0.5" };

    public Option<string[]> Memory { get; } =
        new("--memory") { HelpName = "[NODE=]size", Description = "Memory that nodes report and are held to, for example w1=512m" };

    /// <summary>Returns the sizes of those of the nodes that have one.</summary>
    /// <exception cref="LabException">A value is invalid, or names another node.</exception>
    public Dictionary<string, NodeSize> Read(ParseResult parsed, IReadOnlyList<string> nodes)
    {
        var sizes = nodes.Select(node => (Node: node, Size: NodeSize.Parse(ValueOf(Cpus, node), ValueOf(Memory, node))));
        return sizes.Where(one => one.Size is not null).ToDictionary(one => one.Node, one => one.Size!);

        string? ValueOf(Option<string[]> flag, string node)
        {
            var values = (parsed.GetValue(flag) ?? []).Select(text => text.Split('=', 2)).ToList();
            if (values.Find(value => value.Length == 2 && !nodes.Contains(value[0])) is [var unknown, _])
            {
                throw new LabException($"{flag.Name} names '{unknown}', which is no node that this command creates");
            }

            return (values.FindLast(value => value is [var name, _] && name == node) ?? values.FindLast(value => value.Length == 1))?[^1];
        }
    }
}
