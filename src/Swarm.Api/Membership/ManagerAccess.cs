using Swarm.Images;
using Swarm.Images.Images;
using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Cron;
using Swarm.Manager.Features.Updates;
using Swarm.Manager.Forecasts;
using Swarm.Manager.Membership.Certificates;
using Swarm.Manager.Operations.Backup;
using Swarm.Manager.Operations.Checkups;
using Swarm.Manager.Operations.Images;
using Swarm.Manager.Operations.Logs;
using Swarm.Manager.Registry;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Api.Membership;

/// <summary>
/// Gives the endpoints access to the cluster's control. On nodes that are not managers, it fails with Docker's 503.
/// </summary>
/// <param name="newToken">Creates a join token for the digest (sha256:hex) of a root certificate.</param>
public sealed class ManagerAccess(
    INodeLifecycle node,
    IdSource ids,
    TimeProvider time,
    Func<string, string> newToken,
    RootRotationPolicy roots
)
{
    private const string NoSwarm =
        "This node is not a swarm manager. Use \"docker swarm init\" or \"docker swarm join\" to connect this node to swarm and try again.";

    private const string Worker =
        "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state. "
        + "Please run this command on a manager node or promote the current node to a manager.";

    private const string Preparing =
        "This node is not a swarm manager. Manager is being prepared or has trouble connecting to the cluster.";

    /// <exception cref="EngineException">503: this node is not a manager.</exception>
    public IObjectStore Store => Copy ?? node.Store ?? throw new EngineException(503, NoManagerText(node.State));

    /// <inheritdoc cref="INodeLifecycle.Tasks"/>
    /// <exception cref="EngineException">503: this node is not a manager.</exception>
    public NodeTaskAccess Tasks => node.Tasks ?? throw new EngineException(503, NoManagerText(node.State));

    public bool IsManager => node.Store is not null;

    /// <summary>This node's id, or empty if it is not in a cluster.</summary>
    public string NodeId => node.State.NodeId;

    /// <param name="localNetwork">Resolves a reference to a network of this node. Returns its name, or <c>null</c> if there
    /// is none.</param>
    public ServiceControl ServicesWith(Func<string, string?> localNetwork) =>
        new(Store, ids, time, localNetwork) { Paths = node.Tasks?.Paths };

    public CronControl Cron => new(Store, time);

    /// <exception cref="EngineException">503: this node is not a manager.</exception>
    public ImageFollower Follower => node.Follower ?? throw new EngineException(503, NoManagerText(node.State));

    public BackupControl Backups => new(Store);

    public NetworkControl Networks => new(Store, ids);

    public ServiceControl Services => new(Store, ids, time) { Paths = node.Tasks?.Paths };

    /// <summary>Returns the control for secrets or configs.</summary>
    public PayloadControl Payloads(PayloadKind kind) => new(Store, ids, kind);

    public NodeControl Nodes => new(Store);

    public RegistryControl Registry => new(Store, time);

    public RegistryCatalog RegistryCatalog => new(Store);

    public ClusterControl Cluster => new(Store, newToken, roots);

    /// <exception cref="EngineException">503: this node is not a manager.</exception>
    internal PlanQueue Plans => node.Plans ?? throw new EngineException(503, NoManagerText(node.State));

    internal RootRotationPolicy Roots => roots;

    internal IdSource Ids => ids;

    internal TimeProvider Time => time;

    /// <summary>Is <c>null</c> on a node that is not a manager.</summary>
    internal ClusterImages? Images
    {
        get => field ?? node.Tasks?.Images;
        private init;
    }

    private IObjectStore? Copy { get; init; }

    /// <inheritdoc cref="ClusterImages.ForDeployment"/>
    internal ManagerAccess ForDeployment() => new(node, ids, time, newToken, roots) { Images = Images?.ForDeployment() };

    /// <summary>Returns an access whose changes go to a copy of the cluster's state, and which stores no image.</summary>
    internal ManagerAccess On(IObjectStore copy) => new(node, ids, time, newToken, roots) { Copy = copy, Images = Images?.ForDryRun() };

    /// <summary>Like <see cref="On"/>, for a deployment whose builds may be yet to come.</summary>
    internal ManagerAccess RehearsingOn(IObjectStore copy) =>
        new(node, ids, time, newToken, roots) { Copy = copy, Images = Images?.ForDeployment(isRehearsal: true) };

    /// <inheritdoc cref="ServedPort.WaitAsync(string, int, TimeProvider, CancellationToken)"/>
    internal Task WaitForRegistryAsync(int port, CancellationToken cancellation) =>
        node.RegistryPort?.WaitAsync("the registry", port, time, cancellation) ?? Task.CompletedTask;

    /// <inheritdoc cref="WaitForRegistryAsync"/>
    internal Task WaitForUiAsync(ClusterUi ui, CancellationToken cancellation) =>
        node.UiPort?.WaitAsync("the web page", ui.Addresses, ui.Port, time, cancellation) ?? Task.CompletedTask;

    /// <summary>Returns why a node in this state has no store.</summary>
    public static string NoManagerText(NodeSwarmState state) =>
        state switch
        {
            { LocalState: LocalNodeState.Locked } => SwarmLocked.Text,
            { LocalState: LocalNodeState.Inactive } => NoSwarm,
            { ControlAvailable: true } or { LocalState: LocalNodeState.Pending } => Preparing,
            { LocalState: LocalNodeState.Error } => $"This node is not a swarm manager. It could not return to its swarm: {state.Error}",
            { Error.Length: > 0 } => $"This node is not a swarm manager. It reports: {state.Error}",
            _ => Worker,
        };

    internal string? TroubleOf(StoreView view, Service service) => ServiceTrouble.TextOf(view, service, view.Now);

    /// <inheritdoc cref="ClusterImages.PinAsync"/>
    internal async Task<ServiceSpec> PinImageAsync(ServiceSpec spec, ServiceSpec? before, CancellationToken cancellation) =>
        (await PinAndWarnAsync(spec, before, cancellation)).Spec;

    /// <inheritdoc cref="ClusterImages.PinAsync"/>
    internal Task<(ServiceSpec Spec, string? Warning)> PinAndWarnAsync(
        ServiceSpec spec,
        ServiceSpec? before,
        CancellationToken cancellation
    ) => Images?.PinAsync(spec, before, cancellation) ?? Task.FromResult<(ServiceSpec, string?)>((spec, null));

    /// <inheritdoc cref="NodeTaskAccess.KeepImage"/>
    internal Task<string?> KeepImageAsync(string image, CancellationToken cancellation) =>
        Copy is null && node.Tasks?.KeepImage is { } keep ? keep(image, cancellation) : Task.FromResult<string?>(null);

    /// <inheritdoc cref="ContentHandover"/>
    internal Task HandOverContentAsync(Node manager, CancellationToken cancellation) =>
        node.Tasks?.Handover?.RunAsync(manager, cancellation) ?? Task.CompletedTask;

    /// <inheritdoc cref="ImageFollower.PrepareAsync"/>
    internal Task<(ServiceSpec Spec, string? Warning)> PrepareAsync(ServiceSpec spec, ServiceSpec? before, CancellationToken cancellation)
    {
        // A registry must not see the password of another.
        var isSameRegistry = before is not null && RegistryOf(before) == RegistryOf(spec);
        return node.Follower?.PrepareAsync(spec, isSameRegistry ? before : null, cancellation)
            ?? Task.FromResult<(ServiceSpec, string?)>((spec, null));

        static string? RegistryOf(ServiceSpec service) => ImageReference.TryParse(service.Task.Container.Image, out _)?.Host;
    }

    /// <summary>Returns a view that contains every write acknowledged before the call, by any manager.</summary>
    public ValueTask<StoreView> ReadAsync(CancellationToken cancellation) => Store.ReadAsync(cancellation);
}
