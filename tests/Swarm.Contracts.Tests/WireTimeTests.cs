using System.Text.Json;
using Swarm.Api.Wire;

namespace Swarm.Contracts.Tests;

public sealed class WireTimeTests
{
    /// <summary>docker's client rejects the whole list of tasks otherwise.</summary>
    [Fact]
    public void Times_of_a_removed_network_have_a_zone()
    {
        var task = new TaskInspect { NetworksAttachments = [new NetworkAttachment { Network = new ClusterNetwork { ID = "gone" } }] };
        using var json = JsonDocument.Parse(JsonSerializer.Serialize(task, SwarmJson.Default.TaskInspect));
        var network = json.RootElement.GetProperty("NetworksAttachments")[0].GetProperty("Network");
        Assert.Equal("0001-01-01T00:00:00Z", network.GetProperty("CreatedAt").GetString());
        Assert.Equal("0001-01-01T00:00:00Z", network.GetProperty("UpdatedAt").GetString());
    }
}
