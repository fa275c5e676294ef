using System.Diagnostics;

namespace Swarm.Compose.Mounts;

/// <summary>Words what <see cref="DataLosses"/> finds.</summary>
internal static class LossTexts
{
    /// <summary>Describes each loss with its remedy.</summary>
    /// <param name="remaining">The losses of the plan that has adopted all data.</param>
    internal static IEnumerable<string> Describe(this DataLosses losses, DataLosses remaining) =>
        losses.Refusals(remaining).Select(loss => TextOf(loss, losses.StackName));

    /// <summary>Names the writes that a declaration has given up.</summary>
    internal static IEnumerable<string> Notes(this DataLosses losses) =>
        losses.GivenUp().Select(mount => $"tasks now get {mount.Source} as it is here. What they have written stays in {mount.Home}");

    private static string TextOf(DataLoss loss, string stack) =>
        loss switch
        {
            DataLoss.Detachment(var service, var old, var remedy) =>
                $"{service.Place}: {old.Target} would lose the data that service {old.Service} has in {PlaceOf(old)}. "
                    + TextOf(remedy, old, stack),
            DataLoss.Disposal(var service, var old) => $"{service.Place}: with {Model.VolumeLabel.Name}={Model.VolumeLabel.Disposable}, "
                + $"a task may start without the data of {old.Target}. "
                + $"Remove the label. {Model.VolumeLabel.DisposableTargets} takes the targets of just those mounts that are caches",
            DataLoss.Namesake(var mount, var other) =>
                $"{mount.Use!.Details.Place}: {other.Source} already stands for {mount.Home}. Use another source",
            DataLoss.SecondWriter(var mount, var writer, HasLeft: true) =>
                $"{DangerOf(mount, writer)}. It has left the file, so replace it with `swarm stack deploy --prune {stack}`",
            DataLoss.SecondWriter(var mount, var writer, _) =>
                $"{DangerOf(mount, writer)}. Use another source, or run `swarm service rm {writer}` first",
            DataLoss.UnselectedWriter(var mount, var writer) =>
                $"{DangerOf(mount, writer)}. It keeps that mount until it is deployed, so name {writer} too",
        };

    private static string TextOf(LossRemedy remedy, PlacedMount old, string stack) =>
        remedy switch
        {
            LossRemedy.KeepData => $"To continue with it, run `swarm stack deploy --keep-data {stack}` with your other options",
            LossRemedy.RestoreMount when old.Source is ['.' or '/', ..] => $"Keep the mount {old.Source}:{old.Target}",

            // The record has the name of a volume, and not its key in the compose file.
            LossRemedy.RestoreMount => $"Keep the mount of the volume that is named {old.Source}",
            LossRemedy.NameVolumeFirst => "First mount a named volume there under the old name of the service, and deploy with --keep-data",
            LossRemedy.KeepMount => $"Keep the mount as it was, or save the files with `swarm cp {old.Service}:{old.Target} DIRECTORY`",
            _ => throw new UnreachableException(),
        };

    private static string PlaceOf(PlacedMount old) => old.Home is InAnonymous ? "an anonymous volume" : $"{old.Home}";

    private static string DangerOf(PlacedMount mount, string writer) =>
        $"{mount.Use!.Details.Place}: service {writer} also writes to {mount.Home}, and two writers can corrupt the data";
}
