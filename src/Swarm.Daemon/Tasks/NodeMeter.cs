using Swarm.Daemon.Host;
using Swarm.Engine.Containers;
using Swarm.Model;
using Swarm.Rpc.Work;

namespace Swarm.Daemon.Tasks;

/// <summary>Reads the counters of this node and its tasks when a manager asks for them.</summary>
internal sealed class NodeMeter(ContainerEngine engine, ProxyTraffic traffic, TimeProvider time)
{
    private const string ServiceIdLabel = "com.docker.swarm.service.id";

    private readonly long _run = SystemRandom.Shared.NextInt64();
    private readonly long _started = time.GetTimestamp();

    internal NodeLoad Read(NodeLoadRequest request)
    {
        var wanted = request.ServiceIds.ToHashSet(StringComparer.Ordinal);
        var uptime = time.GetElapsedTime(_started);
        var machine = engine.Usage.OfNode();
        List<TaskLoad> tasks = [];
        foreach (var container in engine.Containers)
        {
            if (
                TaskContainer.TaskIdOf(container.Record) is { } taskId
                && IsWanted(container.Record.Config.Labels?.GetValueOrDefault(ServiceIdLabel) ?? "")
                && engine.Usage.Load(container) is { } load
            )
            {
                tasks.Add(
                    new TaskLoad
                    {
                        TaskId = taskId,
                        CpuTime = load.CpuTime,
                        MemoryBytes = load.MemoryBytes,
                    }
                );
            }
        }

        return new NodeLoad
        {
            Run = _run,
            Uptime = uptime,
            CpuTime = machine.CpuTime,
            MemoryBytes = machine.MemoryBytes,
            Tasks = [.. tasks],
            Requests =
            [
                .. traffic
                    .Services.Where(service => IsWanted(service.Id))
                    .Select(service => new ServiceRequests { ServiceId = service.Id, Count = service.Requests }),
            ],
        };

        bool IsWanted(string serviceId) => wanted.Count == 0 || wanted.Contains(serviceId);
    }
}
