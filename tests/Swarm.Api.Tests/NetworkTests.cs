using System.Net;
using System.Text.Json;
using Swarm.Store;

namespace Swarm.Api.Tests;

/// <summary>
/// Formats, filters and statuses of /networks. The networks themselves are tested in Swarm.Networking.Tests.
/// </summary>
public sealed class NetworkTests : IAsyncLifetime
{
    private readonly FakeNetworks _networks = new();
    private TestHost _host = null!;

    public async ValueTask InitializeAsync()
    {
        var noSwarm = new FakeNode(new MemoryStore(TimeProvider.System));
        _host = await TestHost.StartAsync(routes =>
            Networks.NetworkEndpoints.Map(routes, _networks, ClusterHost.AccessOf(noSwarm), TimeProvider.System)
        );
    }

    public async ValueTask DisposeAsync() => await _host.DisposeAsync();

    [Fact]
    public async Task Request_of_the_docker_client_creates_a_network()
    {
        var (status, body) = await _host.SendAsync(
            HttpMethod.Post,
            "/v1.51/networks/create",
            """{"Name":"one","Driver":"bridge","Scope":"","EnableIPv6":true,"IPAM":{"Driver":"default","Options":{},"Config":[{"Subnet":"10.1.0.0/24"}]},"Options":{},"Labels":{"a":"b"}}"""
        );
        Assert.Equal(HttpStatusCode.Created, status);
        var id = JsonDocument.Parse(body).RootElement.GetProperty("Id").GetString()!;
        Assert.Equal("", JsonDocument.Parse(body).RootElement.GetProperty("Warning").GetString());
        Assert.Equal(["create one 10.1.0.0/24 True"], _networks.Calls);
        Assert.Equal(["one"], await NamesAsync("""{"label":["a=b"]}"""));
        (status, _) = await _host.SendAsync(HttpMethod.Delete, "/v1.51/networks/" + id);
        Assert.Equal(HttpStatusCode.NoContent, status);
        (status, body) = await _host.SendAsync(HttpMethod.Get, "/v1.51/networks/" + id);
        Assert.Equal(HttpStatusCode.NotFound, status);
        Assert.Contains($"network {id} not found", body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/v1.47", null)]
    [InlineData("/v1.48", false)]
    public async Task IPv4_can_only_be_disabled_since_api_1_48(string version, bool? expected)
    {
        await _host.SendAsync(HttpMethod.Post, version + "/networks/create", """{"Name":"one","EnableIPv4":false,"EnableIPv6":true}""");
        Assert.Equal(expected, _networks.LastRequest!.EnableIPv4);
    }

    [Fact]
    public async Task Containers_can_be_connected_with_settings_and_disconnected()
    {
        var (status, body) = await _host.SendAsync(
            HttpMethod.Post,
            "/v1.51/networks/bridge/connect",
            """{"Container":"web","EndpointConfig":{"IPAMConfig":{"IPv4Address":"10.1.0.9"},"Links":null,"Aliases":["w",null],"DriverOpts":null,"GwPriority":1}}"""
        );
        Assert.Equal((HttpStatusCode.OK, ""), (status, body));
        (status, _) = await _host.SendAsync(HttpMethod.Post, "/v1.51/networks/bridge/disconnect", """{"Container":"web","Force":true}""");
        Assert.Equal(HttpStatusCode.OK, status);
        Assert.Equal(["connect bridge web 10.1.0.9 w,", "disconnect bridge web True"], _networks.Calls);
    }

    [Theory]
    [InlineData("""{"driver":["bridge"]}""", "bridge mine")]
    [InlineData("""{"driver":["null","host"]}""", "host none")]
    [InlineData("""{"name":["o"]}""", "host none")]
    [InlineData("""{"type":["custom"]}""", "mine")]
    [InlineData("""{"type":["builtin"]}""", "bridge host none")]
    [InlineData("""{"scope":["swarm"]}""", "")]
    [InlineData("""{"id":["ccc"]}""", "host")]
    [InlineData("""{"dangling":["true"]}""", "mine")]
    [InlineData("""{"dangling":{"false":true}}""", "bridge host none")]
    [InlineData("""{"label":["no"]}""", "")]
    public async Task Network_list_can_be_filtered(string filters, string names)
    {
        await _networks.CreateAsync(new Wire.NetworkCreateRequest { Name = "mine" }, default);
        Assert.Equal(names.Split(' ', StringSplitOptions.RemoveEmptyEntries), await NamesAsync(filters));
    }

    [Theory]
    [InlineData("""{"colour":["red"]}""", "invalid filter 'colour'")]
    [InlineData("""{"type":["odd"]}""", "invalid filter: 'type'='odd'")]
    public async Task Invalid_filters_are_rejected(string filters, string message)
    {
        var (status, body) = await _host.SendAsync(HttpMethod.Get, "/v1.51/networks?filters=" + Uri.EscapeDataString(filters));
        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.Contains(message, JsonDocument.Parse(body).RootElement.GetProperty("message").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Prune_removes_unused_networks_and_returns_their_names()
    {
        foreach (var name in (string[])["kept", "gone", "other"])
        {
            await _networks.CreateAsync(
                new Wire.NetworkCreateRequest
                {
                    Name = name,
                    Labels = new Dictionary<string, string> { ["for"] = name },
                },
                default
            );
        }

        _networks.InUse.Add("kept"); // as if it had come into use after the list was read
        var (status, body) = await _host.SendAsync(
            HttpMethod.Post,
            "/v1.51/networks/prune?filters=" + Uri.EscapeDataString("""{"label!":["for=other"]}""")
        );
        Assert.Equal((HttpStatusCode.OK, """{"NetworksDeleted":["gone"]}"""), (status, body));
        Assert.Equal(["bridge", "host", "kept", "none", "other"], await NamesAsync("{}"));
    }

    private async Task<string[]> NamesAsync(string filters)
    {
        var (status, body) = await _host.SendAsync(HttpMethod.Get, "/v1.51/networks?filters=" + Uri.EscapeDataString(filters));
        Assert.True(status == HttpStatusCode.OK, body);
        return
        [
            .. JsonDocument
                .Parse(body)
                .RootElement.EnumerateArray()
                .Select(network => network.GetProperty("Name").GetString()!)
                .Order(StringComparer.Ordinal),
        ];
    }
}
