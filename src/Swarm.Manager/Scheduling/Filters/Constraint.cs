using System.Collections.Immutable;
using System.Net;
using Swarm.Model;

namespace Swarm.Manager.Scheduling.Filters;

/// <summary>A placement constraint, <c>key==value</c> or <c>key!=value</c>, which ignores case.</summary>
public sealed record Constraint(string Key, bool Equal, string Value)
{
    private const string NodeLabels = "node.labels.";
    private const string EngineLabels = "engine.labels.";

    private readonly string _key = Key.ToLowerInvariant();

    /// <summary>
    /// Parses all <paramref name="expressions"/>. Returns <c>null</c> and Docker's error text if one is invalid.
    /// </summary>
    public static ImmutableArray<Constraint>? Parse(ImmutableArray<string> expressions, out string? error)
    {
        var parsed = ImmutableArray.CreateBuilder<Constraint>(expressions.IsDefault ? 0 : expressions.Length);
        foreach (var expression in expressions.IsDefault ? [] : expressions)
        {
            error = ParseOne(expression, out var constraint);
            if (error is not null)
            {
                return null;
            }

            parsed.Add(constraint!);
        }

        error = null;
        return parsed.ToImmutable();
    }

    /// <summary>
    /// Returns whether <paramref name="node"/> satisfies this constraint. No node satisfies an unknown key.
    /// </summary>
    public bool IsSatisfiedBy(Node node) =>
        ValueOn(node) switch
        {
            null => false,
            { } actual when _key == "node.ip" => MatchesAddress(actual),
            { } actual when _key == "node.platform.arch" => MatchesArchitecture(actual),
            { } actual => Matches(actual),
        };

    /// <summary>The name of the node's label that the key means, if it means one.</summary>
    internal string? NodeLabel { get; } = Key.StartsWith(NodeLabels, StringComparison.OrdinalIgnoreCase) ? Key[NodeLabels.Length..] : null;

    /// <summary>Returns what the node has for the key, or <c>null</c> for an unknown key.</summary>
    internal string? ValueOn(Node node) =>
        _key switch
        {
            "node.id" => node.Id,
            "node.hostname" => node.Description.Hostname,
            "node.ip" => node.Status.Address,
            "node.role" => node.Role == NodeRole.Manager ? "manager" : "worker",
            "node.platform.os" => node.Description.Platform.Os,
            "node.platform.arch" => node.Description.Platform.Architecture,
            _ when NodeLabel is { } label => node.Spec.Annotations.Labels.GetValueOrDefault(label, ""),
            _ when _key.StartsWith(EngineLabels, StringComparison.Ordinal) => node.Description.EngineLabels.GetValueOrDefault(
                Key[EngineLabels.Length..],
                ""
            ),
            _ => null,
        };

    private static string? ParseOne(string expression, out Constraint? constraint)
    {
        constraint = null;
        var equal = expression.Contains("==", StringComparison.Ordinal);
        var at = expression.IndexOf(equal ? "==" : "!=", StringComparison.Ordinal);
        if (at < 0)
        {
            return "constraint expected one operator from ==, !=";
        }

        var key = expression[..at].Trim();
        if (
            key.Length < 2
            || !(char.IsAsciiLetter(key[0]) || key[0] == '_')
            || !key.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.')
        )
        {
            return $"key '{key}' is invalid";
        }

        var value = expression[(at + 2)..].Trim();
        if (value.Length == 0 || !value.All(c => char.IsAsciiLetterOrDigit(c) || char.IsWhiteSpace(c) || @":-_.*()?+[]\^$|/".Contains(c)))
        {
            return $"value '{value}' is invalid";
        }

        constraint = new Constraint(key, equal, value);
        return null;
    }

    private bool Matches(string actual) => string.Equals(Value, actual, StringComparison.OrdinalIgnoreCase) == Equal;

    /// <summary>Compares architectures, which may use the names of uname or of Go.</summary>
    private bool MatchesArchitecture(string actual) =>
        string.Equals(PlatformNames.Architecture(Value), PlatformNames.Architecture(actual), StringComparison.Ordinal) == Equal;

    private bool MatchesAddress(string address)
    {
        if (!IPAddress.TryParse(address, out var actual))
        {
            return false;
        }

        if (IPAddress.TryParse(Value, out var single))
        {
            return single.Equals(actual) == Equal;
        }

        return IPNetwork.TryParse(Value, out var network) && network.Contains(actual) == Equal;
    }
}
