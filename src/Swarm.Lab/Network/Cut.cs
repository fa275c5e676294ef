using Swarm.Lab.State;

namespace Swarm.Lab.Network;

/// <summary>
/// A one-way cut of the network: packets from <paramref name="From"/> do not reach <paramref name="To"/>.
/// </summary>
/// <param name="Path">Traffic that is dropped.</param>
public sealed record Cut(string From, string To, CutPath Path = CutPath.All)
{
    /// <summary>Exceeds a full mesh of the largest possible lab, so a longer list is a mistake.</summary>
    public const int MaxEdges = 65536;

    /// <summary>Stands for the lab's published ports, and drops no packet itself. No node can have this name.</summary>
    public const string Outside = Fabric.BridgeName;

    private const string Usage = "use 'm1->m2' to drop packets from m1 to m2";

    /// <summary>Parses links such as `m1->m2 m2>m3`, separated by spaces or commas.</summary>
    /// <exception cref="LabException">A link is malformed.</exception>
    public static IReadOnlyList<(string From, string To)> Parse(IEnumerable<string> words)
    {
        var edges = new List<(string, string)>();
        foreach (var word in string.Join(' ', words).Split([' ', ','], StringSplitOptions.RemoveEmptyEntries))
        {
            var ends = word.Split("->");
            ends = ends.Length == 2 ? ends : word.Split('>');
            if (ends.Length != 2 || ends.Any(e => e.Length == 0 || e.Contains('>', StringComparison.Ordinal)))
            {
                throw new LabException($"invalid link '{word}': use 'm1->m2' for what m1 sends to m2");
            }

            edges.Add((ends[0], ends[1]));
        }

        return edges;
    }

    /// <summary>Validates the edges and returns them without duplicates.</summary>
    /// <exception cref="LabException">An unknown node, a node cut off from itself, or no edge at all.</exception>
    public static IReadOnlyList<Cut> Checked(LabRecord lab, IReadOnlyList<(string From, string To)> edges, CutPath path = CutPath.All)
    {
        if (edges.Count is 0 or > MaxEdges)
        {
            throw new LabException(
                edges.Count == 0
                    ? $"no cuts given: {Usage}, or 'heal' to end all cuts"
                    : $"too many cuts: {edges.Count}, at most {MaxEdges}"
            );
        }

        var cuts = edges.Select(e => new Cut(Known(e.From), Known(e.To), path)).Distinct().ToList();
        return cuts.FirstOrDefault(c => c.From == c.To) is { } self
            ? throw new LabException($"cannot cut {self.From} off from itself: {Usage}")
            : cuts;

        string Known(string name) => name == Outside ? name : lab.Node(name).Name;
    }

    public override string ToString() => $"{From}->{To}" + (Path == CutPath.All ? "" : $" ({Path.ToString().ToLowerInvariant()} path)");
}
