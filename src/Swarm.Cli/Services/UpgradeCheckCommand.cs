using Swarm.Api.Wire;
using Swarm.Cli.Output;
using Swarm.Compose.Mounts;
using Swarm.Model;
using MountClass = Swarm.Model.Templates.MountClass;
using Service = Swarm.Api.Wire.Service;

namespace Swarm.Cli.Services;

/// <summary>`swarm service upgrade-check`. It asks only what managers of release 1.4 answer too, so it works before an upgrade.</summary>
internal static class UpgradeCheckCommand
{
    private const string Waits = "waits for its node, and stops before its successor starts";

    public static Command Create()
    {
        var flags = new FlagSet();
        var format = flags.Text("format", null, "Format of the output: table, table TEMPLATE, json or TEMPLATE");
        return new Command(
            "",
            "List the services whose data or protection this version treats differently from release 1.4",
            flags,
            ArgumentCount.Between(0, 0),
            async call =>
            {
                var (engine, cancellation) = (call.Session.Engine, call.Cancellation);
                var data = await engine.DataAsync("", isLocal: false, cancellation);
                var volumes = await engine.ClusterVolumesAsync(withSizes: false, cancellation);
                var services = await engine.ServicesAsync(cancellation);
                var changes = services.SelectMany(service => ChangesOf(service, data.Data, volumes.Volumes)).Distinct();
                var ofAccess = AccessChanges.Of(services.Select(service => service.Spec!));
                changes = changes.Concat(ofAccess.Select(change => new Change(change.Service, Mount: "", change.Text)));
                FieldList<Change> fields = new()
                {
                    { "Service", "SERVICE", change => change.Service },
                    { "Mount", "MOUNT", change => TerminalText.Printable(change.Mount) },
                    { "Change", "CHANGE", change => change.Text },
                };
                await new ListFormat<Change>(fields, "{{.Service}}\t{{.Mount}}\t{{.Change}}").WriteAsync(
                    call.Session,
                    format.Value,
                    [.. changes.OrderBy(change => change.Service, StringComparer.Ordinal)]
                );
                Array.ForEach([.. volumes.Missing], call.Session.Warn);
                return 0;
            }
        );
    }

    private static IEnumerable<Change> ChangesOf(Service service, DataEntry[] all, IReadOnlyList<ClusterVolume> volumes)
    {
        var (spec, name) = (service.Spec!, service.Spec!.Name!);
        var data = Array.FindAll(all, entry => entry.NeededBy.Any(need => need.Service == name));
        var recorded = volumes.Where(volume => volume.Users.Any(user => user.Split('.')[0] == name)).ToList();
        var hasAnonymous =
            data.Any(entry => entry.Kind == "anonymous volume")
            || recorded.Exists(volume => volume.Labels?.ContainsKey(ProjectLabels.Anonymous) == true);
        if (hasAnonymous && spec.ClassOf(new() { Type = "volume" }).IsOwned)
        {
            yield return new(name, "anonymous volumes", $"keeps them, {Waits}");
        }

        foreach (var mount in spec.Mounts().Where(mount => mount.Type is "bind" or "volume").Select(spec.ClassOf))
        {
            if (TextOf(spec, mount, data, recorded.Exists(volume => IsFor(volume, mount))) is { } text)
            {
                yield return new(name, mount.Mount.Target, text);
            }
        }

        foreach (
            var record in MountRecord
                .Parse(spec.Label(ProjectLabels.Kinds))
                .Where(record => record is { Kind: SourceKind.Undeclared, Home: "" })
        )
        {
            if (
                spec.ClassOf(
                    new()
                    {
                        Type = "bind",
                        Source = record.Source,
                        Target = record.Target,
                    }
                ).IsSplit
            )
            {
                yield return new(name, record.Target, "continues, but needs a declaration if it is removed and deployed again");
            }
        }
    }

    private static bool IsFor(ClusterVolume volume, MountClass mount) =>
        volume.State != "local" && volume.Name.StartsWith(mount.Source.Split("{{")[0], StringComparison.Ordinal);

    /// <param name="isRecorded">Whether the cluster can move it. Otherwise a plain name stands for a volume with driver options.</param>
    private static string? TextOf(Api.Wire.ServiceSpec spec, MountClass mount, DataEntry[] data, bool isRecorded)
    {
        var isOfKernel = mount.Place == MountPlace.Path && MachinePaths.IsOfKernel(mount.Source);
        if (!mount.HoldsData || mount.Place == MountPlace.Anonymous || isOfKernel)
        {
            return null;
        }

        var isOnDisk = data.Any(entry => entry.Name == mount.Source && entry.Remains != DataEntry.OnServer);
        var wasTied =
            mount.Mount.Type == MountType.Bind && isOnDisk && spec.Mode?.Replicated is not null && !MachinePaths.Include(mount.Source);
        var isOfStack = spec.Label(ProjectLabels.KeepsVolumes) is not null;
        return mount switch
        {
            { IsSplit: true } => "continues, but needs a declaration if it is removed and created again",
            { IsOwned: false, Place: MountPlace.Volume } => null,
            { IsOwned: false } => "is saved by backup --all",
            _ when !isRecorded && !wasTied => Waits,
            _ when wasTied && spec.UpdateConfig?.Order == "start-first" => "stops before its successor starts",
            _ when !isOfStack && spec.TaskTemplate?.ContainerSpec?.Hostname is null or "" => "keeps one host name",
            _ => null,
        };
    }

    private sealed record Change(string Service, string Mount, string Text);
}
