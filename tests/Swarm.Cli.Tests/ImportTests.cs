using System.Text.Json;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Cli.Migration;

namespace Swarm.Cli.Tests;

/// <summary>Objects in the form of Docker's API, where it differs from what a lab returns.</summary>
public sealed class ImportTests
{
    private const string DockerService = """
        {"Spec":{"Name":"web","Networks":[{"Target":"n1","Aliases":["www"]}],
          "TaskTemplate":{"ContainerSpec":{"Image":"shop","Secrets":[{"SecretID":"old","SecretName":"key"}]}},
          "EndpointSpec":{"Ports":[
            {"Protocol":"tcp","TargetPort":80,"PublishMode":"ingress"},
            {"Protocol":"tcp","TargetPort":80,"PublishedPort":8080,"PublishMode":"ingress"}]}},
         "Endpoint":{"Ports":[
            {"Protocol":"tcp","TargetPort":80,"PublishedPort":8080,"PublishMode":"ingress"},
            {"Protocol":"tcp","TargetPort":80,"PublishedPort":30007,"PublishMode":"ingress"}]}}
        """;

    private static readonly Dictionary<string, string> None = [],
        Networks = new() { ["n1"] = "front" };

    private static readonly Service Web = JsonSerializer.Deserialize(DockerService, SwarmJson.Default.Service)!;

    [Fact]
    public void Service_gets_the_references_of_the_target_and_keeps_its_assigned_ports()
    {
        var spec = ServiceImport.Translate(Web, new References(Networks, None, new Dictionary<string, string> { ["key"] = "new" }));

        var network = Assert.Single(spec.TaskTemplate!.Networks!);
        Assert.Equal(("front", "www"), (network.Target, Assert.Single(network.Aliases!)));
        Assert.Equal("new", Assert.Single(spec.TaskTemplate.ContainerSpec!.Secrets!).SecretID);
        Assert.Equal("30007 8080", string.Join(' ', spec.EndpointSpec!.Ports!.Select(port => port.PublishedPort)));
    }

    [Fact]
    public void Service_without_its_secret_is_refused() =>
        Assert.Equal(
            "it needs the secret key",
            Assert.Throws<CommandException>(() => ServiceImport.Translate(Web, new References(Networks, None, None))).Message
        );

    [Theory]
    [InlineData(false, "10.0.1.0/24")]
    [InlineData(true, null)]
    public void Network_keeps_its_options_but_not_its_vxlan_id(bool isMoved, string? subnet)
    {
        var network = JsonElement.Parse(
            """
            {"Name":"back","Id":"n1","Scope":"swarm","Driver":"overlay","Internal":true,"ConfigFrom":{"Network":""},"Labels":null,
             "IPAM":{"Driver":"default","Options":null,"Config":[{"Subnet":"10.0.1.0/24","Gateway":"10.0.1.1"}]},
             "Options":{"com.docker.network.driver.overlay.vxlanid_list":"4097","encrypted":""}}
            """
        );

        var request = NetworkImport.RequestOf(network.Deserialize(ClientJson.Of<NetworkResource>())!, isMoved);

        Assert.Equal(KeyValuePair.Create("encrypted", ""), Assert.Single(request.Options!));
        Assert.True(request.Internal);
        Assert.Equal(subnet, request.IPAM?.Config![0]!.Subnet);
    }

    [Theory]
    [InlineData("import root.tar shop", "swarm import")]
    [InlineData("import --dry-run --from=old", "swarm system import")]
    public void Only_from_selects_the_import_of_another_engine(string line, string path) =>
        Assert.Equal(path, new CommandTree("swarm").Find(line.Split(' '))!.Path);
}
