using System.Text;
using Swarm.Model;

namespace Swarm.Manager.Control.Requests;

/// <summary>Advises on nodes that share a host name. A reinstalled server joins as a new node, and its dead record stays.</summary>
internal static class Namesakes
{
    /// <summary>Lists nodes of one name, and says how to remove those that were replaced.</summary>
    internal static string Describe(IReadOnlyList<Node> named)
    {
        var nodes = named.OrderBy(node => node.Meta.CreatedAt).ToList();
        var states = string.Join(", ", nodes.Select(node => $"{node.Id} is {node.Status.State.ToString().ToLowerInvariant()}"));
        var removals = string.Join(" && ", nodes.Where(IsDead).Select(dead => Removal(dead, nodes)));
        return removals.Length == 0 || nodes.TrueForAll(IsDead)
            ? $"{states}. Use an id"
            : $"{states}. Use an id, or remove the dead record if its machine will not return: {removals}";
    }

    /// <summary>Returns the command that removes a record. It first passes on the labels, which would be lost with it.</summary>
    internal static string Removal(Node old, IEnumerable<Node> nodes)
    {
        var demotion = old.Spec.Role == NodeRole.Manager ? $"swarm node demote {old.Id}" : null;
        string?[] steps = [MissingLabels(old, nodes)?.Command, demotion, $"swarm node rm {old.Id}"];
        return string.Join(" && ", steps.OfType<string>());
    }

    /// <summary>Finds the labels that a later, live node of the same name lacks. One with another value was set on purpose.</summary>
    internal static (string Labels, string Command)? MissingLabels(Node old, IEnumerable<Node> nodes)
    {
        var heir = nodes
            .Where(node => node.Description.Hostname == old.Description.Hostname && !IsDead(node))
            .MaxBy(node => node.Meta.CreatedAt);
        if (!IsDead(old) || heir is null || heir.Meta.CreatedAt < old.Meta.CreatedAt)
        {
            return null;
        }

        var labels = old
            .Spec.Annotations.Labels.Where(label => !heir.Spec.Annotations.Labels.ContainsKey(label.Key))
            .OrderBy(label => label.Key, StringComparer.Ordinal)
            .Select(label => Quote($"{label.Key}={label.Value}"))
            .ToList();
        var flags = string.Join(' ', labels.Select(label => $"--label-add {label}"));
        return labels.Count == 0 ? null : (string.Join(", ", labels), $"swarm node update {flags} {heir.Id}");
    }

    private static bool IsDead(Node node) => node.Status.State is NodeState.Down or NodeState.Disconnected;

    /// <summary>Returns printable text from which a shell reads exactly this word.</summary>
    private static string Quote(string word)
    {
        if (word.Any(char.IsControl))
        {
            return $"$'{string.Concat(Encoding.UTF8.GetBytes(word).Select(Escape))}'";
        }

        return word.All(IsPlain) ? word : $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";
    }

    private static string Escape(byte code) => IsPlain((char)code) ? $"{(char)code}" : @"\" + Convert.ToString(code, 8).PadLeft(3, '0');

    private static bool IsPlain(char letter) => char.IsAsciiLetterOrDigit(letter) || letter is '=' or '.' or '_' or '-' or '/' or ':';
}
