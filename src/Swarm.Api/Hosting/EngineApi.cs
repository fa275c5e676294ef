using Microsoft.AspNetCore.Routing;
using Swarm.Api.Containers;
using Swarm.Api.Events;
using Swarm.Api.Exec;
using Swarm.Api.Volumes;
using Swarm.Engine.Containers;

namespace Swarm.Api.Hosting;

/// <summary>Maps the engine's endpoints. <see cref="ClusterApi"/> maps those of the cluster.</summary>
public sealed record EngineApi(ContainerEngine Engine, ExecEngine Execs, TimeProvider Time)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        ContainerEndpoints.Map(routes, Engine, Execs);
        ContainerStreamEndpoints.Map(routes, Engine);
        AttachEndpoints.Map(routes, Engine, Time);
        ContainerFileEndpoints.Map(routes, Engine);
        ExecEndpoints.Map(routes, Engine, Execs, Time);
        VolumeEndpoints.Map(routes, Engine);
        EventEndpoints.Map(routes, Engine.Events, Time);
    }
}
