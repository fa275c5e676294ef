using Swarm.Api.Wire;
using Swarm.Compose.Conversion;
using SourceKind = Swarm.Model.SourceKind;

namespace Swarm.Compose.Mounts;

/// <summary>Says for each new or changed mount what happens to its writes, and whether its service can fail over.</summary>
internal sealed class MountTable(StackState state)
{
    private static readonly string[] Header = ["SERVICE", "MOUNT", "KIND", "WRITES", "FAILS OVER", "RULES"];

    /// <summary>Stands for the volumes of an image that no manager has.</summary>
    internal const string UnknownTarget = "any VOLUME of the image";

    /// <param name="planned">With the anonymous volumes of the images.</param>
    internal IEnumerable<string> Lines(Stack stack, IReadOnlyList<PlacedMount> planned, bool namesRules)
    {
        List<string[]> rows =
        [
            Header,
            .. from service in stack.Services
            let deployed = state.Deployed.FirstOrDefault(spec => spec.Name == service.Name && HasRecords(spec))
            let known = deployed is null ? [] : RowsOf(deployed, state.Current)
            from row in RowsOf(service.WithRecords(service.Spec), planned).ExceptBy(known.Select(row => row.Cells), row => row.Cells)
            select new[] { service.Key, row.Cells.Mount, row.Cells.Kind, row.Cells.Writes, row.Cells.Failover, row.Rules },
        ];
        var widths = Header.SkipLast(namesRules ? 0 : 1).Select((_, column) => rows.Max(row => row[column].Length)).ToList();
        var lines = rows.Select(row => string.Join("   ", row.Zip(widths, (cell, width) => cell.PadRight(width))).TrimEnd());
        return rows.Count > 1 ? lines.Select(Model.TerminalText.Printable) : [];
    }

    private static bool HasRecords(ServiceSpec spec) =>
        (spec.Label(Model.ProjectLabels.Kinds) ?? spec.Label(Model.ProjectLabels.KeepsVolumes)) is not null;

    private static string WritesOf(PlacedMount mount) =>
        mount switch
        {
            { Writes: false } => "read-only",
            { Home: InCopy, Kind: SourceKind.Undeclared, IsDisposable: false } => "set aside for 7 days",
            { Home: InAnonymous, Class.IsOwned: true } => "kept in an anonymous volume",
            { Home: InCopy or InAnonymous } => "discarded",
            { Home: OnNode } => mount.Home.Name == mount.Source ? "kept on the node" : $"kept in {mount.Home.Name}",
            { IsOnDevice: true } => "kept on its device",
            _ => StaysWithTask(mount) ? $"kept in {mount.Home}" : $"kept in each node's {mount.Home}",
        };

    /// <summary>Only a node knows what a path is, so the client leaves out those that are the kernel's on every machine.</summary>
    private static bool IsData(PlacedMount mount) =>
        mount switch
        {
            { Node: not null } => true,
            { Home: OnNode } => mount.Class is { Writes: true, Place: Model.MountPlace.Path } && !MachinePaths.IsOfKernel(mount.Home.Name),
            { Home: InAnonymous } => mount is { Class.HoldsData: true, Target: not UnknownTarget },
            { IsOnDevice: true } => mount.Class.Place == Model.MountPlace.Server ? mount.Class.IsOwned : mount.Class.HoldsData,
            _ => mount.Home is InVolume,
        };

    private static bool StaysWithTask(PlacedMount mount) => mount.Node is not null || mount.Class.IsOwned;

    private IEnumerable<((string Mount, string Kind, string Writes, string Failover) Cells, string Rules)> RowsOf(
        ServiceSpec spec,
        IEnumerable<PlacedMount> all
    )
    {
        var own = all.Where(mount => mount.Service == spec.Name).ToList();
        var failover = FailoverOf(spec, own.FindAll(IsData));
        return from mount in own
            let kind = mount.Home is InAnonymous ? "anonymous" : Model.MountRecord.NameOf(mount.Kind)
            select (($"{mount.Source}:{mount.Target}".TrimStart(':'), kind, WritesOf(mount), failover), string.Join(", ", mount.Reasons));
    }

    private string FailoverOf(ServiceSpec spec, List<PlacedMount> data)
    {
        var constraints = spec.TaskTemplate?.Placement?.Constraints ?? [];
        var isPinned = constraints.Any(constraint => constraint.Split("==")[0].Trim() is "node.hostname" or "node.id");
        var waits = state.Records.WaitsForVolumes ? data.FindAll(StaysWithTask) : [];
        return (isPinned || spec.IsGlobal(), waits) switch
        {
            (true, _) => "no",
            (_, []) => data.Count > 0 ? "yes, without its data" : "yes",
            _ when !waits.TrueForAll(IsUnwritten) => "no",
            _ => data.Count > waits.Count ? "yes, without its data" : "until a task writes",
        };

        bool IsUnwritten(PlacedMount mount) =>
            (mount.Kind == SourceKind.Undeclared || mount.Home is InAnonymous) && !state.MayBeWritten(mount.Home.Name);
    }
}
