namespace Swarm.Model;

/// <summary>What the source of a project's mount is (docs/reference/mounts.md).</summary>
public enum SourceKind
{
    Undeclared,
    Files,
    Data,
    Node,
}

/// <summary>
/// What a deployment has decided for one mount. The label <see cref="ProjectLabels.Kinds"/> has an entry SOURCE:TARGET:KIND:HOME[:NODE]
/// for each, separated by commas. The fields are percent-encoded.
/// </summary>
/// <param name="Source">A path relative to the project, an absolute path on nodes, or the name of a volume.</param>
/// <param name="Home">The volume or the path that the task mounts. It is empty for a copy.</param>
public sealed record MountRecord(string Source, string Target, SourceKind Kind, string Home)
{
    /// <summary>Says why the files of an undeclared mount cannot change.</summary>
    public const string Conflict =
        "tasks have written to another version of it. Add :files to its mount to get the project's files, "
        + "or :data to keep what is there, and deploy the stack again";

    /// <summary>For a path on nodes: the host name of the only node on which the deployment has found files there.</summary>
    public string? Node { get; init; }

    public static string Format(IEnumerable<MountRecord> records) =>
        string.Join(
            ',',
            from record in records
            let fields = new[] { record.Source, record.Target, NameOf(record.Kind), record.Home, record.Node }
            select string.Join(':', fields.OfType<string>().Select(Escape))
        );

    /// <summary>Leaves out entries that it cannot read, because anyone can set a label.</summary>
    public static IEnumerable<MountRecord> Parse(string? label)
    {
        foreach (var entry in (label ?? "").Split(','))
        {
            var fields = Array.ConvertAll(entry.Split(':'), Uri.UnescapeDataString);
            if (
                fields is [var source, var target, var name, var home, ..]
                && Enum.TryParse<SourceKind>(name, ignoreCase: true, out var kind)
            )
            {
                yield return new MountRecord(source, target, kind, home) { Node = fields.ElementAtOrDefault(4) };
            }
        }
    }

    /// <summary>Returns <c>null</c> for a service that an earlier version has deployed.</summary>
    public static SourceKind? KindOf(IReadOnlyDictionary<string, string> serviceLabels, string target) =>
        Parse(serviceLabels.GetValueOrDefault(ProjectLabels.Kinds)).FirstOrDefault(record => record.Target == target)?.Kind;

    public static string NameOf(SourceKind kind) => kind.ToString().ToLowerInvariant();

    private static string Escape(string text) => string.Join('/', text.Split('/').Select(Uri.EscapeDataString));
}
