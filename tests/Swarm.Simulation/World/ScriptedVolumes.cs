using Swarm.Model.Templates;
using Swarm.Rpc;
using Swarm.Rpc.Volumes;

namespace Swarm.Simulation.World;

/// <summary>A copy of a volume. Its content is the number of orders that it has.</summary>
public sealed class ScriptedCopy(string id, string name)
{
    public string Id { get; } = id;

    public string Name { get; } = name;

    public CopyState State { get; set; }

    public bool IsWhole { get; set; } = true;

    public bool IsDevice { get; set; }

    public long Orders { get; set; }

    public (string Id, long Generation) Data { get; set; } = (id, 1);
}

/// <summary>A machine's volumes. A call over a stalled link takes effect when the link is healed, long after its caller gave up.</summary>
public sealed class ScriptedVolumes(SimulatedCluster world, Machine machine) : INodeVolumes
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    private readonly List<Action> _late = [];

    /// <summary>The copies on a disk that is not mounted.</summary>
    private readonly List<ScriptedCopy> _unmounted = [];

    private readonly List<string> _removed = [];

    public List<ScriptedCopy> Copies { get; } = [];

    public IEnumerable<ScriptedCopy> Stored => Copies.Concat(_unmounted);

    /// <summary>The names of the volumes that the leader has said services have.</summary>
    public List<string> Used { get; set; } = [];

    /// <summary>Whether the node lists its volumes in its heartbeats.</summary>
    public bool AnswersInSession { get; set; }

    public bool IsFull { get; set; }

    /// <summary>Fails every call, while the node's session stays well.</summary>
    public RpcFault? Fault { get; set; }

    private bool IsReachable => machine.IsUp && !machine.Link.IsCut && !machine.Link.IsStalled;

    public ScriptedCopy? Live(string name) => Copies.Find(copy => copy.State == CopyState.Live && copy.Name == name);

    /// <summary>Returns the volume that a container gets, which is created if it does not exist.</summary>
    public ScriptedCopy Mount(string name)
    {
        if (Live(name) is null)
        {
            Copies.Add(new ScriptedCopy(Model.Ids.New(world.Random), name));
        }

        return Live(name)!;
    }

    /// <summary>Is `volume rm --force`.</summary>
    public void Remove(string name)
    {
        _removed.Add(Live(name)!.Id);
        Copies.Remove(Live(name)!);
    }

    public void Prune()
    {
        foreach (var name in Copies.Where(copy => copy.State == CopyState.Live).Select(copy => copy.Name).Except(Used).ToList())
        {
            Remove(name);
        }
    }

    /// <summary>The mount point has no room, so that nothing is hidden when the disk returns.</summary>
    public void Unmount()
    {
        _unmounted.AddRange(Copies);
        Copies.Clear();
    }

    public void MountDisk()
    {
        Copies.AddRange(_unmounted);
        _unmounted.Clear();
    }

    /// <summary>A real node also remembers its volumes by itself. This one relies on the managers alone.</summary>
    public string? MissingDataOf(Model.SwarmTask task) =>
        task.ExclusiveVolumes.Zip(task.VolumeCopyIds).Any(pair => Lacks(pair.First, pair.Second) && !_removed.Contains(pair.Second))
            ? "the data is missing"
            : null;

    public Task<CopyList> ListInSessionAsync(CancellationToken cancellation) =>
        AnswersInSession ? Task.FromResult(List(new CopyQuery())) : Task.FromException<CopyList>(new IOException("no answer"));

    public void DeliverLateCalls()
    {
        foreach (var call in _late)
        {
            // The caller has gone, and does not get a refusal.
            Assert.True(Record.Exception(call) is null or RpcFault);
        }

        _late.Clear();
    }

    public Task<CopyList> ListAsync(CopyQuery query, CancellationToken cancellation) => CallAsync(() => List(query), cancellation);

    /// <summary>A real node refuses for every running container. This one leaves those that the managers know to them.</summary>
    public Task<OfferedVolume> OfferAsync(VolumeOffer offer, CancellationToken cancellation) =>
        CallAsync(() => Offer(offer.Name, offer.SourceCopyId), cancellation);

    public async Task<PassProgress> PullAsync(VolumePull pull, CancellationToken cancellation)
    {
        var progress = await CallAsync(() => Pull(pull), cancellation);
        await Task.Delay(TimeSpan.FromMilliseconds(world.Random.Next(50, 1000)), world.Time, cancellation);
        return progress;
    }

    public Task<PassProgress> RefreshAsync(StandbyPass pass, CancellationToken cancellation) =>
        CallAsync(() => Refresh(pass), cancellation);

    public Task ImportAsync(VolumeImport import, Stream archive, CancellationToken cancellation) =>
        CallAsync(() => Fill(import.CopyId, import.Name, archive.Length, isWhole: true), cancellation);

    public Task ExportAsync(VolumeExport export, Stream archive, CancellationToken cancellation) =>
        throw new RpcFault(RpcStatus.FailedPrecondition, "simulated volumes have no files");

    public Task ChangeAsync(CopyChange change, CancellationToken cancellation) => CallAsync(() => Change(change), cancellation);

    Task<bool> INodeVolumes.TryFillAsync(DataFill fill, Stream archive, CancellationToken cancellation) =>
        throw new RpcFault(RpcStatus.FailedPrecondition, "this fake restores no local data");

    private bool Lacks(string name, string copyId) => copyId.Length > 0 && Live(name)?.Id != copyId;

    private CopyList List(CopyQuery query) =>
        new()
        {
            Removed = [.. _removed],
            Copies =
            [
                .. Copies
                    .Where(copy => query.Names.IsEmpty || query.Names.Contains(copy.Name) || copy.State == CopyState.Incoming)
                    .Select(copy => new VolumeCopy
                    {
                        Id = copy.Id,
                        DataId = copy.Data.Id,
                        Generation = copy.Data.Generation,
                        Name = copy.Name,
                        State = copy.State,
                        IsEmpty = copy.Orders == 0,
                        IsUnbound = copy.IsDevice,
                        Size = query.Measures ? copy.Orders : -1,
                        ModifiedAt = DateTimeOffset.UnixEpoch.AddSeconds(copy.Orders),
                    }),
            ],
        };

    private OfferedVolume Offer(string name, string copyId)
    {
        if (Lacks(name, copyId))
        {
            throw new RpcFault(RpcStatus.FailedPrecondition, "the data is missing");
        }

        if (machine.Executor.RunningTasks.Any(task => NamedVolume.IsMountedBy(task, name) && world.Store.View.Tasks.Find(task.Id) is null))
        {
            throw new RpcFault(RpcStatus.FailedPrecondition, "a container uses the volume");
        }

        return new OfferedVolume
        {
            Exists = Live(name) is not null,
            Size = Live(name)?.Orders ?? 0,
            CanFreeze = true,
        };
    }

    private ScriptedCopy SourceOf(VolumePull pull)
    {
        var source = world.Machines.Single(one => one.Id == pull.SourceNodeId).Volumes;
        if (!source.IsReachable || source.Live(pull.Name) is not { } original || source.Lacks(pull.Name, pull.Data?.CopyId ?? ""))
        {
            throw new RpcFault(RpcStatus.Unavailable, "the source did not respond");
        }

        if (!Copies.Exists(copy => copy.Id == pull.CopyId))
        {
            Copies.RemoveAll(copy => copy.Id == pull.BaseCopyId && copy.State == CopyState.SetAside);
        }

        return original;
    }

    private PassProgress Refresh(StandbyPass pass)
    {
        var originals = pass.Pulls.Select(SourceOf).ToList();
        var isTaken = pass.Pulls.Any(pull =>
            Copies.Exists(copy => copy.Id == pull.CopyId && (copy.State == CopyState.Live || copy.Data.Generation > pull.Data!.Generation))
        );
        if (IsFull || _unmounted.Count > 0 || isTaken)
        {
            throw new RpcFault(RpcStatus.FailedPrecondition, isTaken ? "the standby is in use" : "no space left on device");
        }

        foreach (var (pull, original) in pass.Pulls.Zip(originals))
        {
            Copies.RemoveAll(copy => copy.Id == pull.CopyId);
            Copies.Add(
                new ScriptedCopy(pull.CopyId, pull.Name)
                {
                    State = CopyState.SetAside,
                    Orders = original.Orders,
                    Data = (pull.Data!.Id, pull.Data.Generation),
                }
            );
        }

        return new PassProgress { IsDone = true, HasCompared = pass.Compares };
    }

    private PassProgress Pull(VolumePull pull)
    {
        var original = SourceOf(pull);
        var isDone = world.Random.Next(2) == 0;
        return Fill(pull.CopyId, pull.Name, isDone ? original.Orders : -1, pull.IsFinal && isDone) with { IsDone = isDone };
    }

    private PassProgress Fill(string id, string name, long orders, bool isWhole)
    {
        if (IsFull || _unmounted.Count > 0)
        {
            throw new RpcFault(RpcStatus.FailedPrecondition, "no space left on device");
        }

        if (Copies.Find(copy => copy.Id == id) is not { IsWhole: true })
        {
            Copies.RemoveAll(copy => copy.Id == id);
            Copies.Add(
                new ScriptedCopy(id, name)
                {
                    State = CopyState.Incoming,
                    IsWhole = isWhole,
                    Orders = orders,
                }
            );
        }

        return new PassProgress();
    }

    private CopyChanged Change(CopyChange change)
    {
        var copy = Copies.Find(one => one.Id == change.CopyId);
        switch (change.Action, copy)
        {
            case (CopyAction.Install, not { IsWhole: true }):
                throw new RpcFault(RpcStatus.NotFound, "no such copy");
            case (CopyAction.Install, { State: not CopyState.Live }):
                RefuseLateCall(change.Data?.Generation - 1, copy);
                SetAside(copy.Name);
                copy.State = CopyState.Live;
                break;
            case (CopyAction.SetAside, { State: CopyState.Live }):
                RefuseLateCall(change.Data?.Generation, copy);
                SetAside(copy.Name);
                break;
            case (CopyAction.Discard, { State: not CopyState.Live }):
                RefuseLateCall(change.Data?.Generation, copy);
                Copies.Remove(copy);
                break;
        }

        if (change.Action == CopyAction.Install && change.Data?.Generation > copy?.Data.Generation)
        {
            copy.Data = (change.Data.Id, change.Data.Generation);
        }

        return new CopyChanged();
    }

    private static void RefuseLateCall(long? known, ScriptedCopy copy)
    {
        if (known < copy.Data.Generation)
        {
            throw new RpcFault(RpcStatus.LaterGeneration, "the volume has switched since");
        }
    }

    private void SetAside(string name)
    {
        if (machine.Executor.RunningTasks.Any(task => NamedVolume.IsMountedBy(task, name)))
        {
            throw new RpcFault(RpcStatus.FailedPrecondition, "a container uses the volume");
        }

        Live(name)?.State = CopyState.SetAside;
    }

    private async Task<T> CallAsync<T>(Func<T> answer, CancellationToken cancellation)
    {
        if (machine.Link.IsStalled)
        {
            _late.Add(() => answer());
        }

        await PassAsync(cancellation);
        var result = answer();
        await PassAsync(cancellation);
        return result;
    }

    private async Task PassAsync(CancellationToken cancellation)
    {
        await Task.Delay(machine.Link.IsStalled ? Timeout : TimeSpan.FromMilliseconds(world.Random.Next(1, 20)), world.Time, cancellation);
        if (!IsReachable)
        {
            throw new RpcFault(RpcStatus.Unavailable, $"{machine.Id} did not respond");
        }

        if (Fault is not null)
        {
            throw Fault;
        }
    }
}
