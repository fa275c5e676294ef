using System.Text.Json;
using System.Text.Json.Nodes;
using Swarm.Api.Client;
using Swarm.Chaos.Access;

namespace Swarm.Chaos.Stacks;

/// <summary>Gives a fault access to one container, through the engine of its node and through the kernel.</summary>
public sealed class ContainerAccess(ClusterAccess cluster, StackWatch stack, StackTask task)
{
    private EngineClient Engine => cluster.Client(task.Node);

    public TimeProvider Time => cluster.Time;

    /// <summary>Sends a request such as <c>pause</c>.</summary>
    public async Task ActAsync(string action, CancellationToken cancellation) =>
        await Engine.BytesAsync(HttpMethod.Post, $"/containers/{task.Container}/{action}", cancellation);

    public async Task UpdateAsync(JsonObject limits, CancellationToken cancellation) =>
        await Engine.PostAsync($"/containers/{task.Container}/update", limits, cancellation);

    public Task<JsonElement> InspectAsync(CancellationToken cancellation) =>
        Engine.JsonAsync(HttpMethod.Get, $"/containers/{task.Container}/json", cancellation);

    /// <summary>Returns the process whose network namespace is the container's.</summary>
    public async Task<int> ProcessAsync(CancellationToken cancellation) =>
        (await InspectAsync(cancellation)).GetProperty("State").GetProperty("Pid").GetInt32() is > 0 and var pid
            ? pid
            : throw new IOException("the container has ended");

    /// <summary>Returns the addresses that lead to a service: its virtual ones and those of its tasks.</summary>
    public IReadOnlyList<string> AddressesOf(string service) =>
        [
            .. stack.VirtualAddresses.GetValueOrDefault(service) ?? [],
            .. stack.Tasks.Where(t => t.Service == service).SelectMany(t => t.Addresses).Distinct(),
        ];

    internal Task<(int Status, string Output)> ExecAsync(IReadOnlyList<string> command, CancellationToken cancellation) =>
        Engine.ExecAsync(task.Container, command, cancellation);
}
