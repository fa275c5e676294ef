using Swarm.Manager.Allocation.Networks;
using Swarm.Manager.Features.Sites;
using Swarm.Manager.Features.Volumes.Moves;
using Swarm.Manager.Operations.Exec;
using Swarm.Manager.Operations.Images;
using Swarm.Manager.Operations.Load;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Operations.Logs;

/// <summary>
/// Gives managers access to tasks on the nodes of the cluster, and to the networks and images there.
/// </summary>
/// <param name="tags">Records the tags of this node's images.</param>
public sealed class NodeTaskAccess(IObjectStore store, INodeWorkClient client, TimeProvider time, TagRecorder? tags = null)
{
    /// <inheritdoc cref="ManagerLoops.Volumes"/>
    public Rpc.Volumes.VolumeDialer? VolumeDialer { get; init; }

    public VolumeControl Volumes => new(store, VolumeDialer, time);

    public Registry.ContentHandover? Handover { get; init; }

    /// <summary>Lets the managers store an image that one of them has built or loaded. Returns a warning if that fails.</summary>
    public Func<string, CancellationToken, Task<string?>>? KeepImage { get; init; }

    public TaskLogs Logs => new(store, client, time);

    public TaskExecs Execs => new(store, client);

    public TaskArchives Archives => new(store, client);

    public Checkups.ClusterCheckup Checkup => new(store, client, time);

    public Monitoring.ClusterAudit Audit => new(store, client);

    public FloatingControl Floating => new(store, client, time);

    public NetworkCheck Networks => new(store, client);

    public ClusterPrune Prune => new(store, client);

    public ClusterPaths Paths => new(store, client);

    public ClusterImages Images => new(store, client, time, tags);

    /// <summary>Is <c>null</c> on a manager without an engine.</summary>
    public ImageHolds? Holds => tags is not null && KeepImage is not null ? new(store, tags.Own, KeepImage) : null;

    public LoadProbe NewLoadProbe() => new(store, client, time);
}
