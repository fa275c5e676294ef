using System.Text.Json;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Cli.Backups;
using Swarm.Engine.Containers;

namespace Swarm.Cli.OwnCommands.Backups;

/// <summary>Finds the volumes and paths that a backup means.</summary>
internal sealed class VolumeSources(EngineClient client, TextWriter warnings)
{
    /// <summary>
    /// Returns all data of the inventory that nodes hold. It adds the volumes of tasks that have not reported a write, because the report
    /// may be on its way.
    /// </summary>
    public async Task<List<VolumeSource>> AllAsync(CancellationToken cancellation)
    {
        var copies = (await client.ClusterVolumesAsync(withSizes: false, cancellation)).Volumes;
        var entries = (await client.TryDataAsync(cancellation))?.Data.Where(entry => !entry.IsOnManagers).ToList() ?? [];
        var (own, self) = await SelfAsync(cancellation);
        var listed = entries.Select(entry => entry.ID).ToHashSet();
        List<VolumeSource> recorded =
        [
            .. from volume in copies
            where volume.ID.Length > 0 && (volume.Users.Count > 0 || listed.Contains(volume.ID))
            select Of(volume, own, self, followsService: true) with
            {
                IsUnwritten = !listed.Contains(volume.ID),
            },
        ];
        var others =
            from entry in entries
            where !recorded.Exists(volume => volume.Id == entry.ID || (volume.Name, volume.Node) == (entry.Name, entry.Node))
            group entry by (entry.Name, NodeId: entry.NodeID ?? entry.Node) into same
            let copy = copies.FirstOrDefault(copy => (copy.Name, copy.NodeID) == same.Key && copy.State is not ("aside" or "standby"))
            select Of([.. same], copy, own, self);
        return [.. recorded, .. WithEnclosingPaths([.. others])];
    }

    public async Task<List<VolumeSource>> FindAsync(IEnumerable<string> references, CancellationToken cancellation)
    {
        List<VolumeSource> sources = [];
        foreach (var reference in references)
        {
            sources.Add(
                reference.StartsWith('/') ? await FindPathAsync(reference, cancellation) : await FindAsync(reference, cancellation)
            );
        }

        await WarnOfMissingAsync(sources, cancellation);
        return [.. sources.DistinctBy(source => (source.Name, source.NodeId))];
    }

    /// <summary>A path is restored with the one that contains it, so both must be of one moment.</summary>
    private static IEnumerable<VolumeSource> WithEnclosingPaths(List<VolumeSource> sources)
    {
        var paths = sources.Where(source => source is { IsPath: true, MayBeGone: false }).ToLookup(path => path.NodeId, path => path.Name);
        return from source in sources
            let enclosing = paths[source.NodeId].Where(outer => !source.MayBeGone && Model.MountPaths.Contains(outer, source.Name))
            select source with
            {
                Users = [.. source.Users, .. enclosing],
            };
    }

    /// <param name="entries">Those of one name on one node. Each service that binds a path has its own.</param>
    /// <param name="copy">The volume as its node has listed it.</param>
    private static VolumeSource Of(List<DataEntry> entries, ClusterVolume? copy, VolumeOrigin own, string? self)
    {
        var (first, nodeId) = (entries[0], entries[0].NodeID ?? entries[0].Node);
        var mayBeGone = entries.TrueForAll(entry => entry is { IsInUse: false, Slots: [] });
        string[] users = [.. entries.SelectMany(entry => entry.Slots ?? []).Union(copy?.Users ?? [])];
        return new VolumeSource(first.Name, nodeId, VolumeOrigin.OfNode(first.Node, nodeId, own.Owner), users)
        {
            Node = first.Node,
            IsRemote = nodeId != self,
            Labels = copy?.Labels,
            Data = (copy?.DataID, copy?.Generation ?? 0),
            HasDriverOptions = copy?.HasDriverOptions == true,
            IsAnonymous = first.Kind == "anonymous volume",
            MayBeGone = mayBeGone,

            // A manager of 1.4 names no node. This check is deleted in 1.6.
            Obstacle = first.NodeID is null ? "the manager is of an earlier version, which cannot save it: upgrade the cluster" : null,
        };
    }

    private async Task<VolumeSource> FindPathAsync(string reference, CancellationToken cancellation) =>
        (await AllAsync(cancellation)).FindAll(source => source.IsCalled(reference)) switch
        {
            [var only] => only with { MayBeGone = false },
            [] => throw new CommandException($"no service has data in {reference}: see `swarm node data`"),
            var several => throw new CommandException(
                $"several nodes have such a path: write {string.Join(" or ", several.Select(source => source.Reference))}"
            ),
        };

    /// <param name="reference">NAME, or NAME@NODE.</param>
    private async Task<VolumeSource> FindAsync(string reference, CancellationToken cancellation)
    {
        var (own, self) = await SelfAsync(cancellation);
        var found = await VolumeOrigins.FindAsync(client, reference, warnings, cancellation);

        // The data of a service comes before that of one which was removed, and never before another's for being near.
        var used = found.FindAll(volume => volume is { ID.Length: > 0, Users.Count: > 0 });
        if (used.Count == 0 && found.Exists(volume => volume.Name == reference))
        {
            await RefuseStandInAsync(reference, cancellation);
        }

        found = used.Count > 0 ? used : found;
        if (found.Count == 0 || found.Exists(volume => volume.ID.Length == 0 && volume.NodeID == self))
        {
            await WarnOfOtherPartsAsync(found.FindAll(volume => volume.NodeID != self));
            var local = await LocalAsync(found.FirstOrDefault()?.Name ?? reference, own, self, cancellation);
            await WarnOnWorkerAsync(local, cancellation);
            return local with
            {
                Users = [.. local.Users, .. found.Where(volume => volume.NodeID == self).SelectMany(volume => volume.Users)],
            };
        }

        if (found is not [var only])
        {
            throw new CommandException(
                $"several nodes have such a volume: write {string.Join(" or ", found.Select(one => $"{one.Name}@{one.Node}"))}"
            );
        }

        return Of(only, own, self, followsService: only.ID.Length > 0 && reference == only.Name);
    }

    /// <summary>Warns of the other volumes of the same tasks, whose backups would be of another moment.</summary>
    private async Task WarnOfMissingAsync(List<VolumeSource> sources, CancellationToken cancellation)
    {
        var users = sources.Where(source => source.Id.Length > 0).SelectMany(source => source.Users).ToList();
        if (users.Count == 0)
        {
            return;
        }

        var all = (await client.ClusterVolumesAsync(withSizes: false, cancellation)).Volumes;
        foreach (var other in all.Where(volume => volume.ID.Length > 0 && !sources.Exists(source => source.Id == volume.ID)))
        {
            if (other.Users.Intersect(users).FirstOrDefault() is { } user)
            {
                await warnings.WriteLineAsync(
                    $"WARNING: {user} also has volume {other.Name}: name both in one command, so that their backups are consistent"
                );
            }
        }
    }

    private static VolumeSource Of(ClusterVolume volume, VolumeOrigin own, string? self, bool followsService)
    {
        var origin = followsService
            ? own.OfServiceOn(volume.Node, volume.DataID ?? "")
            : VolumeOrigin.OfNode(volume.Node, volume.NodeID, own.Owner);
        var isReadable = volume.State is not ("away" or "switching" or "missing" or "unclear");
        return new VolumeSource(volume.Name, volume.NodeID, origin, volume.Users)
        {
            Id = volume.ID,
            Node = volume.Node,
            IsRemote = volume.NodeID != self,
            IsMoving = volume.State is "moving" or "switching",
            HasDriverOptions = volume.HasDriverOptions,
            Labels = volume.Labels,
            Data = (volume.DataID, volume.Generation),
            Obstacle = isReadable ? null : $"volume {volume.Name} cannot be read now ({volume.Note})",
        };
    }

    /// <summary>After `stack deploy --keep-data`, the name in the compose file stands for the volume that had the data before.</summary>
    private async Task RefuseStandInAsync(string name, CancellationToken cancellation)
    {
        var adopted =
            from service in await client.ServicesAsync(cancellation)
            let spec = service.Spec
            from record in Model.MountRecord.Parse(spec.Labels?.GetValueOrDefault(Model.ProjectLabels.Kinds))
            where record.Source == name && record.Home is [not '/', ..] && record.Home != name
            select $"service {spec.Name} keeps the data of {name} in volume {record.Home}: back that up with --volume {record.Home}";
        if (adopted.FirstOrDefault() is { } mistake)
        {
            throw new CommandException($"{mistake}. To save the unused volume anyway, write {name}@NODE");
        }
    }

    private async Task WarnOfOtherPartsAsync(List<ClusterVolume> others)
    {
        if (others is [var first, ..])
        {
            await warnings.WriteLineAsync(
                $"WARNING: this saves only the part of volume {first.Name} that the engine's own node has. "
                    + $"Save the others with {string.Join(" ", others.Select(other => $"--volume {other.Name}@{other.Node}"))}"
            );
        }
    }

    private async Task WarnOnWorkerAsync(VolumeSource local, CancellationToken cancellation)
    {
        if (await client.InfoAsync(cancellation) is not { Swarm: { NodeID.Length: > 0, ControlAvailable: false } })
        {
            return;
        }

        var tasks = await client.ContainersAsync(
            all: true,
            cancellation,
            KeyValuePair.Create("volume", local.Name),
            KeyValuePair.Create("is-task", "true")
        );
        if (tasks.Count > 0 || local.Labels?.ContainsKey(Model.StackName.Label) == true)
        {
            await warnings.WriteLineAsync(
                $"WARNING: a worker cannot tell whether other nodes or volumes have data of volume {local.Name}: back it up on a manager"
            );
        }
    }

    private async Task<(VolumeOrigin Own, string? NodeId)> SelfAsync(CancellationToken cancellation) =>
        (await VolumeOrigins.OfNodeAsync(client, cancellation), (await client.InfoAsync(cancellation)).Swarm?.NodeID);

    private async Task<VolumeSource> LocalAsync(string name, VolumeOrigin origin, string? self, CancellationToken cancellation)
    {
        using var response = await client.RequestAsync(HttpMethod.Get, "/volumes/" + Uri.EscapeDataString(name), cancellation);
        using var volume = JsonDocument.Parse(await response.Content.ReadAsByteArrayAsync(cancellation));
        if (!volume.RootElement.TryGetProperty("Name", out var found) || found.GetString() != name)
        {
            throw new CommandException($"invalid volume name \"{name}\"", CliContext.UsageError);
        }

        var data = response.Headers.TryGetValues(SwarmHeaders.Data, out var values) ? values.First().Split(' ') : [];
        var users = await client.ContainersAsync(all: true, cancellation, KeyValuePair.Create("volume", name));
        var view = volume.Deserialize(EngineJson.Default.VolumeView)!;
        return new VolumeSource(name, self ?? "", origin, [.. users.Select(container => container.Id)])
        {
            Node = (await client.InfoAsync(cancellation)).Name ?? "",
            HasDriverOptions = view.Options?.Count > 0,
            Labels = view.Labels?.ToDictionary(),
            Data = data is [var id, var number] && long.TryParse(number, out var generation) ? (id, generation) : default,
        };
    }
}
