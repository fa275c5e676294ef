using System.Text;
using Swarm.Api.Wire;
using Swarm.Cli.Output;
using Swarm.Contracts.Values;
using static System.FormattableString;

namespace Swarm.Cli.Nodes;

/// <summary>`docker node inspect --pretty`.</summary>
internal static class NodeText
{
    public static string Describe(Node node, TimeZoneInfo zone)
    {
        var text = new StringBuilder($"ID:\t\t\t{node.ID}\n");
        var (description, engine) = (node.Description ?? new NodeDescription(), node.Description?.Engine);
        text.Append(node.Spec?.Name is { Length: > 0 } name ? $"Name:\t\t\t{name}\n" : "");
        text.Append(
            node.Spec?.Labels is { Count: > 0 } labels
                ? $"Labels:\n{string.Concat(Labels.Sorted(labels).Select(label => $" - {label}\n"))}"
                : ""
        );
        text.Append(
            $"Hostname:              \t{Model.TerminalText.Printable(description.Hostname ?? "")}\n"
                + $"Joined at:             \t{Units.Time(node.CreatedAt, zone).ToLowerInvariant()}\n"
        );
        text.Append($"Status:\n State:\t\t\t{Capitalize(node.Status?.State)}\n");
        text.Append(node.Status?.Message is { Length: > 0 } message ? $" Message:              \t{Capitalize(message)}\n" : "");
        text.Append($" Availability:         \t{Capitalize(node.Spec?.Availability)}\n Address:\t\t{node.Status?.Addr}\n");
        if (node.ManagerStatus is { } manager)
        {
            text.Append(
                $"Manager Status:\n Address:\t\t{manager.Addr}\n Raft Status:\t\t{Capitalize(manager.Reachability)}\n"
                    + $" Leader:\t\t{(manager.Leader == true ? "Yes" : "No")}\n"
            );
        }

        text.Append($"Platform:\n Operating System:\t{description.Platform?.OS}\n Architecture:\t\t{description.Platform?.Architecture}\n");
        text.Append(
            $"Resources:\n CPUs:\t\t\t{(description.Resources?.NanoCPUs ?? 0) / 1_000_000_000}\n"
                + $" Memory:\t\t{HumanUnits.BinarySize(description.Resources?.MemoryBytes ?? 0)}\n"
        );
        if (node.Status?.Reserved is { NanoCPUs: { } cpus, MemoryBytes: { } memory })
        {
            text.Append(Invariant($"Reserved:\n CPUs:\t\t\t{cpus / 1e9:0.###}{Share(cpus, description.Resources?.NanoCPUs)}\n"));
            text.Append($" Memory:\t\t{HumanUnits.BinarySize(memory)}{Share(memory, description.Resources?.MemoryBytes)}\n");
        }

        if (engine?.Plugins is { Count: > 0 } plugins)
        {
            text.Append("Plugins:\n");
            foreach (var kind in plugins.GroupBy(plugin => plugin.Type).OrderBy(kind => kind.Key, StringComparer.Ordinal))
            {
                text.Append($" {kind.Key}:\t\t{string.Join(", ", kind.Select(plugin => plugin.Name))}\n");
            }
        }

        text.Append($"Engine Version:\t\t{engine?.EngineVersion}");
        if (description.TLSInfo is { TrustRoot.Length: > 0 } tls)
        {
            text.Append(
                $"\nTLS Info:\n TrustRoot:\n{tls.TrustRoot}\n Issuer Subject:\t{Convert.ToBase64String(tls.CertIssuerSubject ?? [])}\n"
                    + $" Issuer Public Key:\t{Convert.ToBase64String(tls.CertIssuerPublicKey ?? [])}"
            );
        }

        return text.ToString();
    }

    public static string Capitalize(string? word) => string.IsNullOrEmpty(word) ? "" : char.ToUpperInvariant(word[0]) + word[1..];

    private static string Share(long part, long? total) => total > 0 ? Invariant($" ({100.0 * part / total:0.0}%)") : "";
}
