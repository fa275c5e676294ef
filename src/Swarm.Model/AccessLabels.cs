using System.Collections.Immutable;

namespace Swarm.Model;

/// <summary>The service labels that limit who reaches a site or a published port (docs/reference/private.md).</summary>
public static class AccessLabels
{
    public const string SiteAllow = SiteLabels.Name + ".allow",
        SiteUsers = SiteLabels.Name + ".users",
        PortAllow = "swarm.ingress.allow";

    /// <summary>The value that ends a protection. Nodes treat it like a missing label.</summary>
    public const string None = "none";

    public static readonly ImmutableArray<string> All = [SiteAllow, SiteUsers, PortAllow];

    private const int MaxNetworks = 200,
        MaxNameLength = 64;

    private static readonly char[] Separators = [',', ' ', '\n', '\r', '\t'];

    /// <summary>Returns those of these labels that nodes must enforce.</summary>
    public static IEnumerable<string> In(ServiceSpec spec) => All.Where(label => ValueOf(spec, label) is not null);

    /// <summary>Returns those that keep strangers out.</summary>
    public static IEnumerable<string> Guarding(ServiceSpec spec) =>
        In(spec).Where(label => !ValueOf(spec, label)!.Split(Separators).Contains("0.0.0.0/0"));

    /// <summary>Returns those that say that everybody may come.</summary>
    public static IEnumerable<string> Waived(ServiceSpec spec) => All.Where(spec.Annotations.Labels.ContainsKey).Except(Guarding(spec));

    /// <summary>Returns a sentence for each label that seems to protect something, and does not.</summary>
    internal static IEnumerable<string> MistakesIn(ServiceSpec spec)
    {
        foreach (var name in spec.Annotations.Labels.Keys.Union(spec.Task.Container.Labels.Keys))
        {
            if (MeantBy(name) is { } meant)
            {
                yield return TerminalText.Printable($"unknown label {name} (did you mean {meant}?)");
            }
        }

        foreach (var (label, value) in spec.Task.Container.Labels.Where(label => All.Contains(label.Key)))
        {
            if (spec.Annotations.Labels.GetValueOrDefault(label, value) != value)
            {
                yield return $"the label {label} protects nothing on containers, and the service has another value: use only deploy.labels";
            }
        }

        foreach (var label in In(spec))
        {
            if (label == PortAllow && spec.Endpoint is not { Ports: [_, ..] })
            {
                yield return $"the label {label} has no effect without a published port. Remove it, or use {SiteAllow} for a site";
            }
            else if (label != PortAllow && !spec.Annotations.Labels.ContainsKey(SiteLabels.Name))
            {
                yield return $"the label {label} has no effect without {SiteLabels.Name}. Remove it, or use {PortAllow} for a port";
            }
        }
    }

    /// <summary>Returns the one of these labels that another name resembles, or <c>null</c>.</summary>
    internal static string? MeantBy(string name)
    {
        if (name.Length > MaxNameLength || All.Contains(name))
        {
            return null;
        }

        var isOfPorts = name.StartsWith("swarm.ingress.", StringComparison.Ordinal);
        return isOfPorts ? PortAllow : Suggestions.Nearest(name.Trim().ToLowerInvariant(), All);
    }

    internal static bool IsOnHostNetwork(ServiceSpec spec) =>
        spec.Task.Networks.Concat(spec.Networks).Any(network => network.Target == "host");

    /// <exception cref="FormatException">A label is invalid, or would protect nothing.</exception>
    public static void Check(ServiceSpec spec)
    {
        var misplaced = All.Where(spec.Task.Container.Labels.ContainsKey).Except(spec.Annotations.Labels.Keys);
        if (misplaced.FirstOrDefault() is { } label)
        {
            throw new FormatException(
                $"the label {label} protects nothing on containers: use deploy.labels instead of labels, "
                    + "or --label instead of --container-label"
            );
        }

        if (NetworksOf(spec, PortAllow) is null)
        {
            return;
        }

        if (spec.Endpoint?.Ports.FirstOrDefault(one => one.PublishMode == PublishMode.Host) is { } port)
        {
            throw new FormatException(
                $"label {PortAllow} cannot limit port {port.TargetPort}, which is published on the host or at one address: "
                    + "publish it without mode=host and without an address"
            );
        }

        if (IsOnHostNetwork(spec))
        {
            throw new FormatException($"label {PortAllow} cannot limit a service on the network host: use a firewall");
        }
    }

    /// <summary>Returns the networks of a label in CIDR notation, or <c>null</c> if it is not set.</summary>
    /// <exception cref="FormatException">The label is invalid.</exception>
    internal static ImmutableArray<string>? NetworksOf(ServiceSpec spec, string label)
    {
        if (ValueOf(spec, label) is not { } text)
        {
            return null;
        }

        var parts = text.Split(Separators, StringSplitOptions.RemoveEmptyEntries);
        if (parts.Length is 0 or > MaxNetworks)
        {
            throw Invalid($"expected 1 to {MaxNetworks} addresses or networks, such as 10.0.0.0/8,203.0.113.7");
        }

        return [.. parts.Select(part => NetworkText.TryRead(part) ?? throw Invalid($"\"{part}\" is no IP address or network")).Distinct()];

        FormatException Invalid(string problem) => new($"invalid value of label {label}: {problem}");
    }

    /// <summary>Returns the allowed addresses, or <c>null</c> for all. A malformed list from an older manager denies all.</summary>
    public static ImmutableArray<string>? PortClientsOf(ServiceSpec spec)
    {
        try
        {
            return NetworksOf(spec, PortAllow);
        }
        catch (FormatException)
        {
            return [];
        }
    }

    /// <summary>Returns the name of the secret with the users of a site, or <c>null</c>.</summary>
    public static string? SecretOf(ServiceSpec spec) => ValueOf(spec, SiteUsers);

    /// <summary>Returns whether a site's users are in the secret of that name if it exists, which includes <see cref="None"/>.</summary>
    public static bool NamesSecret(ServiceSpec spec, string name) => spec.Annotations.Labels.GetValueOrDefault(SiteUsers) == name;

    /// <summary>Gives the target of a rollback today's protection, so that it opens nothing and replaces no password.</summary>
    /// <param name="earlier">A spec whose labels the target replaces on purpose. Only those that were set since then are kept.</param>
    public static ServiceSpec Keep(ServiceSpec target, ServiceSpec current, ServiceSpec? earlier = null)
    {
        var kept = current.Annotations.Labels.Where(label =>
            All.Contains(label.Key) && earlier?.Annotations.Labels.Contains(label) != true
        );

        // Undoing the end of a protection brings it back.
        var labels = target.Annotations.Labels.SetItems(kept.Where(label => label.Value != None || !Guarding(target).Contains(label.Key)));
        return ReferenceEquals(labels, target.Annotations.Labels)
            ? target
            : target with
            {
                Annotations = target.Annotations with { Labels = labels },
            };
    }

    private static string? ValueOf(ServiceSpec spec, string label) =>
        spec.Annotations.Labels.GetValueOrDefault(label) is { } value and not None ? value : null;
}
