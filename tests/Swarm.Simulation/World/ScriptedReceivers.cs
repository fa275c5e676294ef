using System.Net;
using System.Text.Json.Nodes;
using Swarm.Manager.Features;
using Swarm.Manager.Features.Updates;
using Swarm.Manager.Operations.Alerts;
using Swarm.Manager.Operations.Images;
using Swarm.Store;

namespace Swarm.Simulation.World;

/// <summary>The servers that get a simulated cluster's alerts.</summary>
internal sealed class ScriptedReceivers : HttpMessageHandler
{
    private readonly List<(string Name, JsonNode? Body)> _accepted = [];

    /// <summary>The responses of the receivers that do not accept messages, by their names.</summary>
    internal Dictionary<string, Func<CancellationToken, Task<HttpResponseMessage>>> Faults { get; } = [];

    internal List<JsonNode?> AcceptedBy(string name) =>
        [.. _accepted.Where(request => request.Name == name).Select(request => request.Body)];

    /// <summary>No service here is scaled by its load or follows a tag, so nothing calls the nodes or a registry.</summary>
    internal LeaderOutside Outside(IObjectStore store, TimeProvider time) =>
        new(Nodes: null!, new ImageFollower(store, new ClusterImages(store, client: null!, time), registries: null!, time), WebProxy: null)
        {
            Alerts = new AlertSender(() => this, time),
        };

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var name = request.RequestUri!.Host.Split('.')[0];
        if (Faults.TryGetValue(name, out var fault))
        {
            return fault(cancellationToken);
        }

        _accepted.Add((name, request.Content is null ? null : JsonNode.Parse(request.Content.ReadAsStream(cancellationToken))));
        return Task.FromResult(new HttpResponseMessage(HttpStatusCode.OK));
    }
}
