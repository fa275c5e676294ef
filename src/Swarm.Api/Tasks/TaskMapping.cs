using System.Globalization;
using Swarm.Api.Networks;
using Swarm.Api.Services;
using Swarm.Model;
using Swarm.Store;
using static Swarm.Api.Wire.WireValues;

namespace Swarm.Api.Tasks;

internal static class TaskMapping
{
    internal static Wire.TaskInspect Write(StoreView view, SwarmTask task) =>
        new()
        {
            ID = task.Id,
            Version = Version(task.Meta.Version),
            CreatedAt = view.TimeOfDay(task.Meta.CreatedAt).UtcDateTime,
            UpdatedAt = view.TimeOfDay(task.Meta.UpdatedAt).UtcDateTime,
            Name = NullIfEmpty(task.Name),
            Labels = new Dictionary<string, string>(),
            Spec = TaskSpecWriter.Write(task.Spec, defaults: false),
            ServiceID = task.ServiceId,
            Revision = NullIfDefault(task.Revision),
            Restarts = NullIfDefault(task.Restarts),
            Sequence = (task.Meta.CreatedAt - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond,
            Slot = NullIfDefault(SlotOf(task)),
            NodeID = NullIfEmpty(task.NodeId),
            Status = Status(SilentTasks.StatusOf(view, task) with { State = task.ShownState }),
            DesiredState = Desired(view, task),
            IsAwaited = NullIfDefault(SilentTasks.IsAwaited(view, task)),
            NetworksAttachments = NullIfEmpty(task.Networks, attachment => Attachment(view, attachment)),
            JobIteration = task.JobIteration is { } iteration ? Version(iteration) : null,
            AssignedGenericResources = NullIfEmpty(task.AssignedGeneric, TaskSpecWriter.Generic),
        };

    /// <summary>
    /// The desired state of a job's task is shown as complete. Internally it is running until the task completes.
    /// </summary>
    internal static string Desired(StoreView view, SwarmTask task) =>
        SilentTasks.DesiredStateOf(view, task) switch
        {
            TaskState.Running when task.JobIteration is not null => "complete",
            var state => State(state),
        };

    /// <summary>Jobs count their slots from 0 and services from 1, as in Docker.</summary>
    private static ulong SlotOf(SwarmTask task) => task is { JobIteration: not null, Slot: > 0 } ? task.Slot - 1 : task.Slot;

    internal static string State(TaskState state) =>
        state switch
        {
            TaskState.New => "new",
            TaskState.Pending => "pending",
            TaskState.Assigned => "assigned",
            TaskState.Accepted => "accepted",
            TaskState.Preparing => "preparing",
            TaskState.Ready => "ready",
            TaskState.Starting => "starting",
            TaskState.Running => "running",
            TaskState.Complete => "complete",
            TaskState.Shutdown => "shutdown",
            TaskState.Failed => "failed",
            TaskState.Rejected => "rejected",
            TaskState.Remove => "remove",
            _ => "orphaned",
        };

    private static Wire.NetworkAttachment Attachment(StoreView view, NetworkAttachment attachment) =>
        new()
        {
            Network = view.Networks.Find(attachment.NetworkId) is { } network
                ? Network(view, network)
                : new Wire.ClusterNetwork { ID = attachment.NetworkId },
            Addresses = NullIfEmpty(attachment.Addresses),
        };

    private static Wire.ClusterNetwork Network(StoreView view, Network network) =>
        new()
        {
            ID = network.Id,
            Version = Version(network.Meta.Version),
            CreatedAt = view.TimeOfDay(network.Meta.CreatedAt).UtcDateTime,
            UpdatedAt = view.TimeOfDay(network.Meta.UpdatedAt).UtcDateTime,
            Spec = new Wire.ClusterNetworkSpec
            {
                Name = network.Annotations.Name,
                Labels = Nullable(network.Annotations.Labels),
                DriverConfiguration = new Wire.Driver { Name = network.DriverName, Options = NullIfEmpty(network.Driver.Options) },
                IPv6Enabled = NullIfDefault(network.EnableIPv6),
                Internal = NullIfDefault(network.Internal),
                Attachable = NullIfDefault(network.Attachable),
                Ingress = NullIfDefault(network.Ingress),
                Scope = "swarm",
            },
            DriverState = new Wire.Driver { Name = network.DriverName, Options = Nullable(ClusterNetworkWriter.OptionsOf(network)) },
            IPAMOptions = new Wire.ClusterIPAM
            {
                Driver = new Wire.Driver { Name = "default" },
                Configs = NullIfEmpty(network.Pools, pool => new Wire.ClusterIPAMConfig
                {
                    Subnet = pool.Subnet,
                    Range = NullIfEmpty(pool.Range),
                    Gateway = NullIfEmpty(pool.Gateway),
                }),
            },
        };

    private static Wire.TaskStatus Status(Model.TaskStatus status) =>
        new()
        {
            Timestamp = status.Timestamp.UtcDateTime,
            State = State(status.State),
            Message = NullIfEmpty(status.Message),
            Err = NullIfEmpty(status.Error),
            Output = NullIfEmpty(status.Output),
            Obstacle = status.Obstacle == TaskObstacle.None ? null : Enum.GetName(status.Obstacle),
            ContainerStatus = status.Container is { } container
                ? new Wire.ContainerStatus
                {
                    ContainerID = container.ContainerId,
                    PID = container.Pid,
                    ExitCode = container.ExitCode,
                }
                : null,
            PortStatus = new Wire.PortStatus { Ports = NullIfEmpty(status.HostPorts, ServiceWriter.Port) },
        };
}
