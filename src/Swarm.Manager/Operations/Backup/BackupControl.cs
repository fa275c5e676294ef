using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Inventory;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Operations.Backup;

/// <summary>What a backup contains, and what the user should know about its restore.</summary>
public sealed record RestoreReport(
    int Services,
    int Networks,
    int Secrets,
    int Configs,
    IReadOnlyList<string> Warnings,
    IReadOnlyList<string> Awaited
);

/// <summary>
/// Saves the records of a cluster, and creates them in another one (docs/decisions/0087-restore-into-a-new-cluster.md).
/// A restore takes several transactions. It skips what exists, so a repetition completes an interrupted one.
/// </summary>
public sealed class BackupControl(IObjectStore store)
{
    /// <summary>Maximum size of a backup in bytes. It is held in memory.</summary>
    public const int MaxSize = 1 << 30;

    /// <summary>Number of small records per transaction. Others get one each, since one can fill a log entry.</summary>
    private const int SmallRecords = 16;

    /// <summary>Returns the state at one moment, not encrypted.</summary>
    public async Task<byte[]> SaveAsync(CancellationToken cancellation)
    {
        var view = await store.ReadAsync(cancellation);
        var cluster = view.Cluster ?? throw new NoLeaderException();
        var services = view.Services.Where(service => service is { PendingDelete: false, Run: null }).ToList();
        var data = new DataInventory(view);
        var bytes = Codec.Serialize(
            new StateBackup
            {
                // A restore keeps the keys of the new cluster, so these would only be a risk.
                Cluster = cluster with
                {
                    RootCa = new RootCa(),
                    Lock = null,
                    Ui = null,
                    Registry = RestoredRecords.WithNewKey(cluster.Registry),
                    OmittedReceivers = [.. view.Alerting?.Receivers.Select(receiver => receiver.Name) ?? []],
                },
                Nodes = [.. view.Nodes.Select(node => WithUnsavedData(data, node))],
                Networks = [.. view.Networks.Select(network => RestoredRecords.WithNewKeys(network, view.Now))],
                Secrets = [.. view.Secrets],
                Configs = [.. view.Configs],
                Services = [.. services.Select(service => service.WithTimes(view.TimeOfDay))],
                Volumes =
                [
                    .. from volume in view.Volumes
                    where volume.HasData() && data.OwnersOf(volume).Any()
                    select volume with
                    {
                        Writes = data.Map.IsUnwritten(volume) ? VolumeWrites.None : VolumeWrites.Unknown,
                    },
                ],
                Completions = [.. services.Where(service => service.Job is not null).SelectMany(job => CompletionsOf(view, job))],
            }
        );
        return bytes.Length <= MaxSize ? bytes : throw new ControlException(413, $"the cluster's state exceeds {MaxSize} bytes");
    }

    /// <param name="dryRun">Only checks that the backup could be restored.</param>
    /// <param name="withContent">Whether the client also restores the images and the sent files.</param>
    /// <exception cref="ControlException">400: the data is no backup. 409: this cluster is in use.</exception>
    public async Task<RestoreReport> RestoreAsync(ReadOnlyMemory<byte> bytes, bool dryRun, bool withContent, CancellationToken cancellation)
    {
        var backup = Decode(bytes);
        if (!withContent)
        {
            // No task waits for a volume that none had written to. A set has its files, perhaps with a write that was not yet reported.
            backup = backup with { Volumes = backup.Volumes.RemoveAll(volume => volume.Writes == VolumeWrites.None) };
        }

        var view = await store.ReadAsync(cancellation);
        EnsureUnused(view, backup);
        var report = new RestoreReport(
            backup.Services.Length,
            backup.Networks.Count(network => !network.Ingress),
            backup.Secrets.Length,
            backup.Configs.Length,
            [.. WarningsOf(view, backup), .. WarningsOfData(backup, withContent)],
            [.. new RestoredData(backup).AwaitedByTasks().Select(data => data.Reference).Distinct()]
        );
        if (dryRun)
        {
            return report;
        }

        await CommitAsync(now => Settings(now, backup), cancellation);
        foreach (var node in view.Nodes)
        {
            await CommitAsync(now => Labels(now.Nodes.Find(node.Id), backup), cancellation);
        }

        var hasIngress = store.View.Networks.Any(network => network.Ingress);
        var networks = backup.Networks.Where(network => !network.Ingress || !hasIngress);
        await CreateAsync(networks.Select(network => RestoredRecords.Network(network, store.View)), 1, cancellation);
        await CreateAsync(backup.Secrets, 1, cancellation);
        await CreateAsync(backup.Configs, 1, cancellation);
        await CreateAsync(
            new RestoredData(backup).Volumes().Select(volume => RestoredRecords.Volume(volume, view.Cluster!)),
            SmallRecords,
            cancellation
        );
        await CreateAsync(
            backup.Services.Select(service => RestoredRecords.Service(service.WithTimes(view.StoreTimeOf), view.Now)),
            1,
            cancellation
        );
        await CreateAsync(backup.Completions.Select(RestoredRecords.Completion), SmallRecords, cancellation);
        return report;
    }

    /// <summary>Notes all data of a node that no set has, so that a restore can wait for it.</summary>
    private static Node WithUnsavedData(DataInventory data, Node node)
    {
        var unowned =
            from volume in data.View.Volumes
            where volume.NodeId == node.Id && volume.HasData() && !data.OwnersOf(volume).Any()
            select new LocalVolume { Name = volume.Name };
        return node with { LocalVolumes = [.. data.LocalVolumesOf(node), .. unowned] };
    }

    private static IEnumerable<SwarmTask> CompletionsOf(StoreView view, Service job) =>
        view.TasksOfService(job.Id).Where(task => task.JobIteration == job.Job!.Iteration && task.Status.State == TaskState.Complete);

    private static StateBackup Decode(ReadOnlyMemory<byte> bytes)
    {
        const string invalid = "the data is not a backup of a cluster's state";
        StateBackup? backup;
        try
        {
            backup = Codec.Deserialize<StateBackup?>(bytes);
        }
        catch (MessagePack.MessagePackSerializationException e)
        {
            throw new ControlException(400, invalid, e);
        }

        if (
            backup?.Cluster is null
            || RecordsOf(backup).Concat(backup.Nodes).Concat(backup.Completions).Concat(backup.Volumes).Any(one => one?.Id is null or "")
        )
        {
            throw new ControlException(400, invalid);
        }

        return backup.Unknown is null
            ? backup
            : throw new ControlException(400, "the backup has kinds of objects that this version does not know: upgrade the managers");
    }

    private static IEnumerable<IStoreObject> RecordsOf(StateBackup backup) =>
        [.. backup.Networks, .. backup.Secrets, .. backup.Configs, .. backup.Services];

    private static void EnsureUnused(StoreView view, StateBackup backup)
    {
        const string advice = "Restore into a new cluster, right after `swarm init`";
        if ((view.Cluster ?? throw new NoLeaderException()).Id == backup.Cluster!.Id)
        {
            throw new ControlException(409, $"the backup was made from this cluster. {advice}");
        }

        var saved = RecordsOf(backup).Select(record => record.Id).ToHashSet(StringComparer.Ordinal);
        IEnumerable<IStoreObject> present =
        [
            .. view.Services,
            .. view.Secrets,
            .. view.Configs,
            .. view.Networks.Where(one => !one.Ingress),
        ];
        if (present.FirstOrDefault(record => !saved.Contains(record.Id)) is { } other)
        {
            var kind = other.Table.ToString().ToLowerInvariant();
            throw new ControlException(409, $"this cluster already has the {kind} {other.UniqueName ?? other.Id}. {advice}");
        }
    }

    private static IEnumerable<string> WarningsOf(StoreView view, StateBackup backup)
    {
        var hosts = view.Nodes.Select(node => node.Description.Hostname).ToHashSet(StringComparer.Ordinal);
        foreach (var node in backup.Nodes.Where(one => !one.Spec.Annotations.Labels.IsEmpty && !hosts.Contains(one.Description.Hostname)))
        {
            var labels = string.Join(", ", node.Spec.Annotations.Labels.Select(label => $"{label.Key}={label.Value}"));
            yield return $"no node is called {node.Description.Hostname}, which had the labels {labels}";
        }

        if (backup.Cluster!.OmittedReceivers is [_, ..] receivers)
        {
            yield return $"a backup has no receivers of alerts: add {string.Join(", ", receivers)} again with `swarm alert add`";
        }

        var completed = backup.Completions.CountBy(task => task.ServiceId).ToDictionary();
        foreach (var service in backup.Services)
        {
            var name = service.Spec.Annotations.Name;
            if (
                service.Spec.Task.Placement.Constraints.Any(one =>
                    one.TrimStart().StartsWith("node.id", StringComparison.OrdinalIgnoreCase)
                )
            )
            {
                yield return $"service {name} has a constraint on node.id, and all nodes have new ids";
            }

            if (CanaryLabel.Limits(service))
            {
                yield return $"service {name} had canaries that were not promoted, so their update begins again";
            }
            else if (service.UpdateStatus?.State is UpdateState.Paused or UpdateState.RollbackPaused)
            {
                yield return $"service {name} had a paused update, and all its tasks now start with the spec of that update";
            }

            var wanted = service.Spec.Mode.IsPerNode() ? 1 : service.Spec.TotalCompletions;
            if (service is { Job: not null, Cron: null } && (ulong)completed.GetValueOrDefault(service.Id) < wanted)
            {
                yield return $"job {name} had not completed: run it with `swarm service update --force {name}`";
            }
        }
    }

    private static IEnumerable<string> WarningsOfData(StateBackup backup, bool withContent)
    {
        if (!withContent && backup.Cluster!.Registry is { IsEnabled: true })
        {
            yield return "the cluster's registry has its settings and users, but no images: push them again";
        }

        var archives = backup.Secrets.Select(secret => secret.Annotations.Labels).Where(labels => labels.ContainsKey(ProjectLabels.Blob));
        if (!withContent && archives.Select(labels => labels.GetValueOrDefault(ProjectLabels.Path)).Distinct().ToList() is [_, ..] paths)
        {
            yield return $"these sent files are not restored, so deploy their stacks again: {string.Join(", ", paths)}";
        }

        var data = new RestoredData(backup);

        // The client that restores a set also restores its volumes, and names those that the set lacks.
        if (!withContent && data.Volumes().Select(volume => volume.Name).ToList() is [_, ..] volumes)
        {
            yield return $"tasks wait until the data of these volumes is found or restored: {string.Join(", ", volumes)}";
        }

        foreach (var awaited in data.AwaitedByTasks().DistinctBy(one => (one.Service, one.Reference)))
        {
            yield return $"service {awaited.Service} waits for {awaited.Reference}, which is not in the backup. "
                + $"If it is not found, {awaited.Remedy}";
        }
    }

    private static StoreTransaction Settings(StoreView view, StateBackup backup)
    {
        // A repeated restore must not wait again for data that an operator has given up.
        var awaited = view.Cluster!.AwaitedData.Where(IsRestored)
            .Concat(new RestoredData(backup).Awaited().Where(data => !IsRestored(data)));
        var transaction = new StoreTransaction().Update(
            RestoredRecords.Settings(backup.Cluster!, view.Cluster) with
            {
                AwaitedData = [.. awaited],
            }
        );

        // A different ingress network could overlap the networks of the backup.
        return
            view.Networks.FirstOrDefault(network => network.Ingress) is { } ingress
            && !backup.Networks.Any(saved => saved.Id == ingress.Id || RestoredRecords.IsSameIngress(saved, ingress))
            ? transaction.Delete(ingress)
            : transaction;

        bool IsRestored(AwaitedData data) => view.Services.FindByName(data.Service) is not null;
    }

    /// <summary>Gives a node the labels of the saved node with its host name. Labels that it already has stay.</summary>
    private static StoreTransaction Labels(Node? node, StateBackup backup)
    {
        var saved = backup.Nodes.Where(one => one.Description.Hostname == node?.Description.Hostname).MaxBy(one => one.Meta.CreatedAt);
        if (node is null || saved is null || saved.Spec.Annotations.Labels.IsEmpty)
        {
            return new StoreTransaction();
        }

        var annotations = node.Spec.Annotations with { Labels = saved.Spec.Annotations.Labels.SetItems(node.Spec.Annotations.Labels) };
        return new StoreTransaction().Update(node with { Spec = node.Spec with { Annotations = annotations } });
    }

    private async Task CreateAsync(IEnumerable<IStoreObject> records, int perTransaction, CancellationToken cancellation)
    {
        foreach (var chunk in records.Chunk(perTransaction))
        {
            await CommitAsync(
                view =>
                    chunk
                        .Where(one => view.Find(one.Table, one.Id) is null)
                        .Aggregate(new StoreTransaction(), (all, one) => all.Create(one)),
                cancellation
            );
        }
    }

    private Task<bool> CommitAsync(Func<StoreView, StoreTransaction> decide, CancellationToken cancellation) =>
        store.CommitAsync(
            view => (decide(view), true),
            () => new ControlException(409, "an object with a name of the backup was created during the restore: remove it and try again"),
            cancellation,
            readsOtherObjects: false
        );
}
