using Swarm.Compose.Mounts;
using SourceKind = Swarm.Model.SourceKind;

namespace Swarm.Compose.Placing;

/// <summary>Says what is new about where data keeps the services of a stack.</summary>
internal sealed class DataPlaces(StackState state, List<PlacedMount> planned)
{
    /// <param name="filled">The volumes that get the client's data.</param>
    internal IEnumerable<string> Lines(IEnumerable<string> filled) =>
        Earlier(filled).Concat(Together()).Concat(OnlyNodes()).Distinct().Select(Model.TerminalText.Printable);

    private static IEnumerable<IGrouping<string, PlacedMount>> Owned(IEnumerable<PlacedMount> mounts) =>
        mounts
            .Where(mount => mount is { Home: InVolume, IsOnDevice: false, IsDisposable: false } && mount.Spec.IsSingle())
            .GroupBy(mount => mount.Home.Name);

    private IEnumerable<string> Earlier(IEnumerable<string> filled) =>
        from volume in Owned(planned).Select(same => same.Key).Except(filled).Except(state.Current.Select(mount => mount.Home.Name))
        where state.MayBeWritten(volume)
        let nodes = state.HoldersOf(volume) is [_, ..] holders
            ? string.Join(", ", holders)
            : state.Nodes(node => node.WithData.Contains(volume))
        select $"Continuing with the earlier volume {volume}" + (nodes is [_, ..] ? $" on node {nodes}" : "");

    private IEnumerable<string> Together() =>
        from same in Owned(planned)
        let services = same.Select(mount => mount.Use!.Service.Key).Distinct().ToList()
        let before = state.Current.Where(mount => mount.Home.Name == same.Key).Select(mount => mount.Service)
        where services.Count > 1 && same.Select(mount => mount.Service).Except(before).Any()
        let first = same.First()
        let remedy = first.Kind == SourceKind.Undeclared
            ? $"If they only read it, write {first.Use!.LineFor(SourceKind.Files)}"
            : "To let them run apart, give each its own source"
        select $"Services {string.Join(", ", services)} run on one node, because they share {first.Source}. {remedy}";

    private IEnumerable<string> OnlyNodes() =>
        from mount in planned
        where mount.Node is not null && state.Survey.Nodes.Length > 1
        where !state.Current.Exists(old => old.Service == mount.Service && old.Node == mount.Node)
        select $"Service {mount.Use!.Service.Key} runs on node {mount.Node} if its constraints allow, "
            + $"because no other has files in {mount.Home.Name}";
}
