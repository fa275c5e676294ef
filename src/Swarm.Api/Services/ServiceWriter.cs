using Swarm.Manager.History;
using Swarm.Manager.Migrations;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;
using Swarm.Store;
using static Swarm.Api.Wire.WireValues;

namespace Swarm.Api.Services;

/// <summary>Converts services of the model to Docker's JSON.</summary>
internal static class ServiceWriter
{
    /// <param name="defaults">Whether to include the default values of settings that the user omitted.</param>
    internal static Wire.Service Write(StoreView view, Service service, bool defaults = false, Wire.ServiceStatus? status = null) =>
        new()
        {
            ID = service.Id,
            Version = Version(service.Meta.Version),
            CreatedAt = view.TimeOfDay(service.Meta.CreatedAt).UtcDateTime,
            UpdatedAt = view.TimeOfDay(service.Meta.UpdatedAt).UtcDateTime,
            Spec = Write(service.Spec, defaults),
            PreviousSpec = WayBack.IsRepeated(service) ? Write(service.Spec) : WayBackOf(service),
            RollbackSpec = WayBack.IsRepeated(service) ? WayBackOf(service) : null,
            Endpoint = new Wire.Endpoint
            {
                Spec = Endpoint(
                    service.Endpoint.Spec.Ports.IsEmpty ? service.Spec.Endpoint ?? service.Endpoint.Spec : service.Endpoint.Spec
                ),
                Ports = NullIfEmpty(service.Endpoint.Ports, Port),
                VirtualIPs = NullIfEmpty(service.Endpoint.VirtualIps, ip => new Wire.EndpointVirtualIP
                {
                    NetworkID = ip.NetworkId,
                    Addr = ip.Address,
                }),
            },
            UpdateStatus = Update(view, service.UpdateStatus, OlderServices.Adopted(service).Update ?? new()),
            Revision = NullIfDefault(service.History.Current),
            IsStable = service.History.IsStable ? true : null,
            ServiceStatus = status,
            JobStatus = service.Job is { } job
                ? new Wire.JobStatus
                {
                    JobIteration = Version(job.Iteration),
                    LastExecution = view.TimeOfDay(job.LastExecution).UtcDateTime,
                    Held = job.IsHeld ? true : null,
                }
                : null,
        };

    internal static Wire.ServiceSpec Write(ServiceSpec spec, bool defaults = false) =>
        FineDurations.Restore(Spec(spec, defaults), spec.FineDurations);

    internal static Wire.PortConfig Port(PortConfig port) =>
        new()
        {
            Name = NullIfEmpty(port.Name),
            Protocol = port.Protocol switch
            {
                PortProtocol.Udp => "udp",
                PortProtocol.Sctp => "sctp",
                _ => "tcp",
            },
            TargetPort = NullIfDefault((uint)port.TargetPort),
            PublishedPort = NullIfDefault((uint)port.PublishedPort),
            PublishMode = port.PublishMode == PublishMode.Host ? "host" : "ingress",
        };

    private static Wire.ServiceSpec? WayBackOf(Service service) =>
        (service.PreviousSpec ?? WayBack.Of(service)?.Spec) is { } previous ? Write(previous) : null;

    private static Wire.ServiceSpec Spec(ServiceSpec spec, bool defaults) =>
        new()
        {
            Name = spec.Annotations.Name,
            Labels = Nullable(spec.Annotations.Labels),
            TaskTemplate = Template(spec, defaults),
            Mode = Mode(spec),
            UpdateConfig = Update(spec.Update ?? (defaults ? UpdateTerms.Default : null)),
            RollbackConfig = Update(defaults ? UpdateTerms.RollbackOf(spec) : spec.Rollback),
            Networks = NullIfEmpty(spec.Networks, TaskSpecWriter.Network),
            EndpointSpec =
                spec.Endpoint is { } endpoint || (endpoint = defaults ? new EndpointSpec() : null) is not null ? Endpoint(endpoint) : null,
        };

    private static Wire.ServiceMode Mode(ServiceSpec spec) =>
        spec.Mode switch
        {
            ServiceMode.Global => new Wire.ServiceMode { Global = new Wire.GlobalService() },
            ServiceMode.GlobalJob => new Wire.ServiceMode { GlobalJob = new Wire.GlobalJob() },
            ServiceMode.ReplicatedJob => new Wire.ServiceMode
            {
                ReplicatedJob = new Wire.ReplicatedJob { MaxConcurrent = spec.Replicas, TotalCompletions = spec.TotalCompletions },
            },
            _ => new Wire.ServiceMode { Replicated = new Wire.ReplicatedService { Replicas = spec.Replicas } },
        };

    private static Wire.EndpointSpec Endpoint(EndpointSpec endpoint) =>
        new() { Mode = endpoint.Mode == ResolutionMode.DnsRoundRobin ? "dnsrr" : "vip", Ports = NullIfEmpty(endpoint.Ports, Port) };

    private static Wire.UpdateConfig? Update(UpdateConfig? config) =>
        config is null
            ? null
            : new Wire.UpdateConfig
            {
                Parallelism = config.Parallelism,
                Delay = NullIfDefault(Nanoseconds(config.Delay)),
                FailureAction = config.FailureAction switch
                {
                    FailureAction.Continue => "continue",
                    FailureAction.Rollback => "rollback",
                    _ => "pause",
                },
                Monitor = Nanoseconds(config.Monitor),
                MaxFailureRatio = config.MaxFailureRatio,
                Order = config.Order == UpdateOrder.StartFirst ? "start-first" : "stop-first",
            };

    private static Wire.UpdateStatus? Update(StoreView view, UpdateStatus? status, ServiceUpdate record) =>
        status is null or { State: UpdateState.Unknown }
            ? null
            : new Wire.UpdateStatus
            {
                State = status.State switch
                {
                    UpdateState.Updating => "updating",
                    UpdateState.Paused => "paused",
                    UpdateState.Completed => "completed",
                    UpdateState.RollbackStarted => "rollback_started",
                    UpdateState.RollbackPaused => "rollback_paused",
                    _ => "rollback_completed",
                },
                StartedAt = view.TimeOfDay(status.StartedAt)?.UtcDateTime,
                CompletedAt = view.TimeOfDay(status.CompletedAt)?.UtcDateTime,
                Message = status.Message,
                FromRevision = NullIfDefault(record.From),
                ToRevision = NullIfDefault(record.To),
                Wait = record.Wait == UpdateObstacle.None ? null : Enum.GetName(record.Wait),
                Cause = record.Cause == UpdateCause.None ? null : Enum.GetName(record.Cause),
                FailedSlots = NullIfDefault(record.FailedSlots.Length),
            };

    /// <summary>Terraform takes an empty half that it has not sent for a change.</summary>
    private static Wire.TaskSpec Template(Model.ServiceSpec spec, bool defaults)
    {
        var task = TaskSpecWriter.Write(spec.Task, defaults);
        if (!spec.HasHalfResources || task.Resources is not { } both)
        {
            return task;
        }

        return task with
        {
            Resources = spec.Task.Reservations is null ? both with { Reservations = null } : both with { Limits = null },
        };
    }
}
