using Swarm.Model;
using Swarm.Store;
using static Swarm.Ui.Pages.Parts;

namespace Swarm.Ui.Pages;

/// <summary>The settings of a service, as lines of text.</summary>
internal static class ServiceSettings
{
    /// <summary>Characters of a digest that are shown, as in `docker images`.</summary>
    private const int ShortDigest = 12;

    /// <param name="isReadOnly">Leaves out the values of variables, and the commands, into which compose files often insert them.</param>
    internal static Html Of(StoreView view, ServiceSpec spec, bool isReadOnly) =>
        Facts(Read(view, spec, isReadOnly).Select(setting => (setting.Name, Lines(setting.Lines))));

    /// <summary>Returns a table of the lines that differ.</summary>
    internal static Html Changes(StoreView view, ServiceSpec now, ServiceSpec next)
    {
        var changes = All(now)
            .Zip(All(next), (one, other) => (one.Name, Now: one.Lines.Except(other.Lines), Next: other.Lines.Except(one.Lines)))
            .Where(change => change.Now.Any() || change.Next.Any());
        return Table(
            changes.ToList(),
            $"They differ in nothing that this page shows.",
            ("Setting", change => Text(change.Name)),
            ("Now", change => Lines(change.Now.DefaultIfEmpty("none"))),
            ("Afterwards", change => Lines(change.Next.DefaultIfEmpty("none")))
        );

        Setting[] All(ServiceSpec spec) =>
            [
                new("Replicas", $"{spec.Replicas}"),
                new("Image", ImageOf(spec)),
                new("Ports", PortsOf(spec.Endpoint?.Ports ?? [])),
                .. Read(view, spec, isReadOnly: false),
            ];
    }

    /// <summary>Names the settings in which two tasks differ, without their values.</summary>
    internal static IEnumerable<string> NamesOfChanges(StoreView view, TaskSpec before, TaskSpec after) =>
        Read(view, new() { Task = before }, isReadOnly: false)
            .Zip(Read(view, new() { Task = after }, isReadOnly: false))
            .Where(pair => !pair.First.Lines.SequenceEqual(pair.Second.Lines))
            .Select(pair => pair.First.Name.ToLowerInvariant());

    internal static string ImageOf(ServiceSpec? spec) =>
        spec?.Task.Container.Image.Split("@sha256:") switch
        {
            [var name, { Length: > ShortDigest } digest] => $"{name}@{digest[..ShortDigest]}",
            _ => spec?.Task.Container.Image ?? "",
        };

    internal static IEnumerable<string> PortsOf(IEnumerable<PortConfig> ports) =>
        from port in ports
        let published = port.PublishedPort == 0 ? "any" : $"{port.PublishedPort}"
        let place = port.PublishMode == PublishMode.Host ? " on the task's node" : ""
        select $"{published} → {port.TargetPort}/{Word(port.Protocol)}{place}";

    /// <summary>Returns a line for each mount. The options of volumes may hold passwords, and are left out.</summary>
    internal static IEnumerable<string> MountsOf(IEnumerable<Mount> mounts) =>
        from mount in mounts
        let source = $"{Word(mount.Type)} {mount.Source}".TrimEnd()
        select $"{source} at {mount.Target}{(mount.ReadOnly ? ", read-only" : "")}";

    /// <summary>A mistyped variable, such as "PASSWORD: x", has its value before any equals sign.</summary>
    private static string NameOf(string variable) =>
        string.Concat(variable.TakeWhile(letter => char.IsLetterOrDigit(letter) || letter is '_' or '.' or '-'));

    private static Setting[] Read(StoreView view, ServiceSpec spec, bool isReadOnly)
    {
        var (task, container) = (spec.Task, spec.Task.Container);
        return
        [
            new("Command", Command([.. container.Command, .. container.Args])),
            new("Variables", container.Env.Select(variable => isReadOnly ? NameOf(variable) : variable)),
            new("User", container.User),
            new("Health check", Command([.. container.Healthcheck?.Test ?? []])),
            new("Mounts", MountsOf(container.Mounts)),
            new("Secrets", container.Secrets.Select(file => $"{file.Name} at {file.TargetPath}")),
            new("Configs", container.Configs.Select(file => $"{file.Name} at {file.TargetPath}")),
            new(
                "Networks",
                task.Networks.Concat(spec.Networks).Select(one => view.Networks.Find(one.Target)?.Annotations.Name ?? one.Target)
            ),
            new("Constraints", task.Placement.Constraints),
            new("Limits", AmountsOf(task.Limits)),
            new("Reservations", AmountsOf(task.Reservations)),
        ];

        string Command(string[] words) => isReadOnly && words.Length > 0 ? "hidden" : string.Join(' ', words.Select(Quoted));
    }

    private static string Quoted(string word) => word.Length == 0 || word.Contains(' ', StringComparison.Ordinal) ? $"\"{word}\"" : word;

    private static string[] AmountsOf(Resources? resources) =>
        [
            resources is { NanoCpus: > 0 } ? FormattableString.Invariant($"{resources.NanoCpus / 1e9} CPUs") : "",
            resources is { MemoryBytes: > 0 } ? $"{Shared.Size(resources.MemoryBytes)} of memory" : "",
        ];

    private sealed class Setting(string name, params IEnumerable<string> lines)
    {
        internal string Name => name;

        internal string[] Lines { get; } = [.. lines.Where(line => line.Length > 0)];
    }
}
