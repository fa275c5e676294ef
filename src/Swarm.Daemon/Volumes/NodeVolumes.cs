using System.Collections.Immutable;
using Swarm.Daemon.Tasks;
using Swarm.Engine.Containers;
using Swarm.Engine.Volumes;
using Swarm.Images;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Volumes;

namespace Swarm.Daemon.Volumes;

/// <summary>Serves the requests of managers about this node's volumes, and sends offered volumes to other nodes.</summary>
/// <param name="idMap">See <see cref="OfferedVolume.IdMap"/>.</param>
internal sealed class NodeVolumes(ContainerEngine engine, VolumePulls pulls, ServiceData services, string idMap, TimeProvider time)
    : IVolumeHost
{
    private static readonly (long Size, DateTimeOffset ModifiedAt) Unmeasured = (-1, default);

    private readonly VolumeOffers _offers = new(time);

    internal VolumePulls Pulls => pulls;

    internal ServiceData Services => services;

    /// <summary>Runs work on files on a thread of its own, and turns its expected failures into those of a call.</summary>
    internal static Task RunBlockingAsync(Action work) =>
        AnswerAsync(() => Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default));

    internal static async Task AnswerAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (EngineException e) when (e.Status == VolumeStore.LateCall)
        {
            throw new RpcFault(RpcStatus.LaterGeneration, e.Message, inner: e);
        }
        catch (Exception e) when (e is EngineException or IOException or UnauthorizedAccessException)
        {
            throw new RpcFault(RpcStatus.FailedPrecondition, DiskFull.Text(e), inner: e);
        }
    }

    public Task<CopyList> ListAsync(CopyQuery query, CancellationToken cancellation)
    {
        var names = query.Names.ToHashSet();
        return RunBlockingAsync(() =>
            new CopyList
            {
                Missing = [.. engine.Volumes.Missing()],
                Copies = [.. engine.Volumes.Copies().Where(IsWanted).Select(copy => Describe(copy, query, cancellation))],
                Removed = engine.Volumes.Ledger.Current.Removed,
            }
        );

        bool IsWanted(StoredCopy copy) => names.Count == 0 || StateOf(copy) == CopyState.Incoming || names.Contains(copy.Record!.Name);
    }

    public async Task<OfferedVolume> OfferAsync(VolumeOffer offer, CancellationToken cancellation)
    {
        await RunBlockingAsync(() => engine.Volumes.RequireData(offer.Name, offer.SourceCopyId));
        if (engine.Volumes.Find(offer.Name) is not { } volume)
        {
            return new OfferedVolume();
        }

        if (volume.Options.Count > 0)
        {
            throw new RpcFault(RpcStatus.FailedPrecondition, $"volume {offer.Name} mounts a device, whose data does not move");
        }

        var uses = engine.Volumes.UsesOf(offer.Name);
        if (!offer.IsForStandby)
        {
            EnsureIdle(offer.Name, exceptTasks: !offer.IsFinal);
        }

        if (_offers.SizeOf(offer.CopyId) is not { } size)
        {
            size = await RunBlockingAsync(() => StoredCopy.Measure(engine.Volumes.DataPath(offer.Name), cancellation).Size);
        }

        _offers.Add(offer, size, uses);
        return new OfferedVolume
        {
            Exists = true,
            Size = size,
            Labels = Sorted(volume.Labels),
            IdMap = idMap,
            CanFreeze = true,
        };
    }

    public Task SendAsync(string callerNodeId, VolumePull pull, Stream manifest, Stream changes, CancellationToken cancellation)
    {
        var offers = pull.FrozenCopyIds.DefaultIfEmpty(pull.CopyId).Select(id => _offers.For(callerNodeId, id)).ToList();
        return RunBlockingAsync(() =>
        {
            offers.ForEach(offer => engine.Volumes.RequireData(offer.Name, offer.SourceCopyId));

            // The limit is the manager's, because the caller may be any worker.
            var limit = offers.Min(offer => offer.FreezeLimit);
            if (!pull.FrozenCopyIds.IsEmpty)
            {
                engine.StandbyRounds.SendLast(offers.ConvertAll(offer => offer.Name), limit, manifest, changes, cancellation);
            }
            else if (pull.IsFinal)
            {
                engine.Volumes.Send(offers[0].Name, manifest, changes, isFinal: true, cancellation);
            }
            else if (offers[0].IsForStandby)
            {
                engine.StandbyRounds.SendFirst(offers[0].Name, limit, manifest, changes, cancellation);
            }
            else
            {
                engine.VolumeMoments.SendLive(offers[0].Name, limit, manifest, changes, cancellation);
            }
        });
    }

    public Task<PassProgress> PullAsync(VolumePull pull, CancellationToken cancellation)
    {
        Check(pull, isMove: true);
        return pulls.PullAsync(pull, cancellation);
    }

    public Task<PassProgress> RefreshAsync(StandbyPass pass, CancellationToken cancellation)
    {
        foreach (var pull in pass.Pulls)
        {
            Check(pull, isMove: pull.IsFinal);
        }

        return pulls.RefreshAsync(pass, cancellation);
    }

    public Task ImportAsync(VolumeImport import, Stream archive, CancellationToken cancellation) => pulls.ReplaceAsync(import.CopyId, () =>
        {
            EnsureIdle(import.Name, exceptTasks: true);
            if (engine.Volumes.Copies().Any(copy => copy.Id == import.CopyId && copy.Record is null))
            {
                engine.Volumes.Discard(import.CopyId);
            }

            if (engine.Volumes.OpenIncoming(import.CopyId, import.Name, import.Labels) is not { } copy)
            {
                return;
            }

            if (import.IsTree)
            {
                engine.VolumeArchives.Receive(copy, archive, cancellation);
            }
            else
            {
                engine.VolumeArchives.Fill(copy, archive);
            }
        });

    public Task<bool> TryFillAsync(DataFill fill, Stream archive, CancellationToken cancellation)
    {
        var target = new FillTarget(fill.Name, fill.Labels.ToDictionary(), fill.DataId, fill.NeedsDevice);
        return RunBlockingAsync(() => engine.Fills.TryFill(target, fill.IsDryRun ? null : archive, cancellation));
    }

    public Task ExportAsync(VolumeExport export, Stream archive, CancellationToken cancellation)
    {
        var request = new ExportRequest(
            [export.Name, .. export.Others],
            export.Pause,
            export.PauseLimit,
            export.IsSparse,
            ListsChanges: true
        )
        {
            ReportsFreeze = export.ReportsFreeze,
        };
        return RunBlockingAsync(() =>
        {
            try
            {
                engine.VolumeExporter.Export(request, archive, cancellation);
            }
            catch (EngineException e) when (e.Status == 404)
            {
                throw new RpcFault(RpcStatus.NotFound, e.Message, inner: e);
            }
        });
    }

    public Task ChangeAsync(CopyChange change, CancellationToken cancellation) =>
        change.Action switch
        {
            CopyAction.Install => pulls.ReplaceAsync(change.CopyId, () => Install(change)),
            CopyAction.SetAside => RunBlockingAsync(() => SetAside(change)),
            CopyAction.Discard => pulls.ReplaceAsync(change.CopyId, () => engine.Volumes.Discard(change.CopyId, change.Data?.Generation)),
            CopyAction.Remove => RunBlockingAsync(() => Remove(change.CopyId)),
            _ => throw new RpcFault(RpcStatus.InvalidArgument, $"this node does not know action {change.Action}"),
        };

    internal static async Task<T> RunBlockingAsync<T>(Func<T> work)
    {
        T result = default!;
        await RunBlockingAsync(() =>
        {
            result = work();
        });
        return result;
    }

    private static (long Size, DateTimeOffset ModifiedAt) TryMeasure(StoredCopy copy, CancellationToken cancellation)
    {
        try
        {
            return StoredCopy.Measure(copy.DataPath, cancellation);
        }
        catch (IOException)
        {
            // One volume that is too deep or damaged must not hide the others. Its size is unknown, and a move reports the error.
            return Unmeasured;
        }
    }

    private static CopyState StateOf(StoredCopy copy) =>
        copy switch
        {
            { IsLive: true } => CopyState.Live,
            { IsSetAside: true } => CopyState.SetAside,
            _ => CopyState.Incoming,
        };

    private static ImmutableSortedDictionary<string, string> Sorted(Dictionary<string, string> labels) =>
        labels.ToImmutableSortedDictionary(StringComparer.Ordinal);

    private void Install(CopyChange change) =>
        engine.Volumes.Install(change.CopyId, change.Data is { } data ? (data.Id, data.Generation) : null, name => EnsureIdle(name));

    private void SetAside(CopyChange change) => engine.Volumes.SetAside(change.CopyId, change.Data?.Generation, name => EnsureIdle(name));

    /// <summary>The containers of ended tasks stay only for their logs, so they do not count as users.</summary>
    private void Remove(string copyId)
    {
        if (engine.Volumes.Copies().FirstOrDefault(copy => copy.Id == copyId && copy.IsLive)?.Record?.Name is { } name)
        {
            engine.VolumeUsers.Remove(name, container =>
                TaskContainer.TaskIdOf(container.Record) is not null && !container.State.IsRunning
            );
        }
    }

    private void Check(VolumePull pull, bool isMove)
    {
        if (pull.IdMap != idMap)
        {
            throw new RpcFault(RpcStatus.FailedPrecondition, "the two nodes have different settings of userns-remap: use a backup instead");
        }

        // A volume with the same name must make way after the switch, when the move can no longer fail.
        if (isMove)
        {
            EnsureIdle(pull.Name, exceptTasks: true);
        }
    }

    /// <summary>A device is not looked into, because a file server may not answer.</summary>
    private VolumeCopy Describe(StoredCopy copy, CopyQuery query, CancellationToken cancellation)
    {
        var (name, labels, isDevice) = (copy.Record?.Name ?? "", copy.Record?.Labels ?? [], copy.Record?.Options.Count > 0);
        var isReadable = !isDevice && StateOf(copy) != CopyState.Incoming;
        var (size, modifiedAt) = query.Measures && isReadable ? TryMeasure(copy, cancellation) : Unmeasured;
        var (dataId, generation) = copy.Record is { } record ? VolumeStore.DataOf(record) : ("", 0);
        var isOfProject = labels.ContainsKey(ProjectLabels.Path) || labels.ContainsKey(ProjectLabels.Anonymous);
        return new VolumeCopy
        {
            Name = name,
            Id = copy.Id,
            State = StateOf(copy),
            IsUnbound = isDevice || VolumeLabel.IsDisposable(labels),
            IsEmpty = !isReadable || copy.IsEmpty,
            IsUnwritten = isReadable && isOfProject && !WriteWatch.IsWritten(copy.DataPath),
            HasContainers = engine.VolumeUsers.Of(name).Any(),
            Size = size,
            ModifiedAt = modifiedAt,
            Labels = Sorted(labels),
            Path = copy.DataPath,
            DataId = dataId,
            Generation = generation,
            TakenAt = copy.Record?.TakenAt,
            Damage = query.Verifies ? VolumeStore.DamageOf(copy, cancellation) : "",
        };
    }

    private void EnsureIdle(string volume, bool exceptTasks = false)
    {
        var running = engine.VolumeUsers.Of(volume).Where(container => container.State.IsRunning);
        if (running.FirstOrDefault(container => !exceptTasks || TaskContainer.TaskIdOf(container.Record) is null) is { } user)
        {
            throw new RpcFault(
                RpcStatus.FailedPrecondition,
                $"container {user.Record.Name.TrimStart('/')} runs with a volume called {volume}"
            );
        }
    }
}
