using Swarm.Commands.Labs;
using Swarm.Compose;
using Swarm.Compose.Tree;
using Swarm.Engine.Configuration;
using Swarm.Lab.Network;
using Swarm.Lab.State;
using Swarm.Lab.Tests;

namespace Swarm.Tests;

public sealed class LabFileTests
{
    [Fact]
    public void Empty_settings_describe_the_default_lab()
    {
        var file = Read("name: small");
        Assert.Equal(["m1", "m2", "m3"], file.Managers);
        Assert.Equal(["w1", "w2"], file.Workers);
    }

    [Fact]
    public void Paths_start_at_the_folder_of_the_file()
    {
        var file = Read("mounts: ['./data:/srv/data:ro']\nstacks: {shop: compose.yaml}");
        Assert.Equal("/labs/data:/srv/data:ro", Assert.Single(file.Folders).ToString());
        Assert.Equal(new LabStack("shop", "/labs/compose.yaml"), Assert.Single(file.Stacks));
    }

    [Fact]
    public void Saved_lab_is_read_as_the_same_lab()
    {
        var slow = new LinkQuality
        {
            Delay = TimeSpan.FromMilliseconds(40.5),
            Jitter = TimeSpan.FromMilliseconds(2),
            Loss = 0.001,
            Rate = 20_000_000,
            Reorder = true,
        };
        var lab = Records.Lab(managers: 3, workers: 2).Without(Records.Lab().Node("m2")) with
        {
            DiskBytes = 256 << 20,
            ClockLibrary = "/lib/clock.so",
            Ports = [new(8080, 80)],
            Folders = [BindFolder.Parse("/data:/srv/data:ro")],
            Images = ["shop:1.0"],
            Online = true,
            Internet = true,
            Links = [new("m1", "w1", slow), new("w1", "m1", new LinkQuality { Corrupt = 0.5 })],
            Stacks = [new("shop", "/labs/compose.yaml")],
        };
        lab = lab.With(lab.Node("w2") with { Size = new(0.5, 512 << 20) });
        var survey = Surveys.Of(lab);
        var zone = new Dictionary<string, string?> { ["zone"] = "1" };
        var nodes = survey
            .Clusters[0]
            .Nodes.Select(node => node.ID == "W1" ? node with { Spec = node.Spec! with { Labels = zone } } : node);
        var text = YamlText.Of(LabFile.Of(survey.WithRecords([.. nodes])).ToYaml());
        var read = Read(text);

        Assert.Equal(text, YamlText.Of(read.ToYaml()));
        Assert.Equal(("demo", 256L << 20, true), (read.Name, read.DiskBytes, read.Clocks));
        Assert.Equal((false, true), (read.Offline, read.Internet));
        Assert.True(Read(YamlText.Of(LabFile.Of(Surveys.Of(Records.Lab())).ToYaml())).Offline);
        Assert.Equal(["m1", "m3"], read.Managers);
        Assert.Equal(["w1", "w2"], read.Workers);
        Assert.Equal(KeyValuePair.Create("w2", new NodeSize(0.5, 512 << 20)), Assert.Single(read.Sizes));
        Assert.Equal(lab.Ports.AsEnumerable(), read.Ports);
        Assert.Equal(lab.Folders.AsEnumerable(), read.Folders);
        Assert.Equal(lab.Images.AsEnumerable(), read.Images);
        Assert.Equal(lab.Stacks.AsEnumerable(), read.Stacks);
        Assert.Equal("1", Assert.Single(read.Labels).Value["zone"]);
        Assert.Equal(
            lab.Links.AsEnumerable(),
            read.Links.SelectMany(links => links.Edges.Select(edge => new ShapedLink(edge.From, edge.To, links.Quality)))
        );
    }

    [Theory]
    [InlineData("managers: 3\nworker: 2", "lab.yaml:2: worker: unknown key")]
    [InlineData("managers: 0", "lab.yaml:1: managers: must be 1 to 240, or a list of names")]
    [InlineData("workers: 1\npublish: [http]", "lab.yaml:2: publish: invalid port 'http'")]
    [InlineData("mounts: [data]", "lab.yaml:1: mounts: invalid folder")]
    [InlineData("managers: 1\nlabels: {m2: {a: b}}", "lab.yaml:2: labels: there is no node 'm2'")]
    [InlineData("links: [{between: 'm1->m1', delay: 1ms}]", "lab.yaml:1: links: m1 has no link to itself")]
    [InlineData("links: [{delay: soon}]", "lab.yaml:1: links[0]: invalid time 'soon'")]
    [InlineData("links: [{delay: 1ms, speed: 1}]", "lab.yaml:1: links[0].speed: unknown key")]
    [InlineData("name: Shop", "lab.yaml:1: name: invalid lab name 'Shop'")]
    public void Mistake_is_reported_with_its_line(string text, string message) =>
        Assert.StartsWith(
            message,
            Assert.Throws<ComposeException>(() => Read(text)).Message.Replace("/labs/", "", StringComparison.Ordinal),
            StringComparison.Ordinal
        );

    private static LabFile Read(string text) => LabFile.Read("/labs/lab.yaml", new StringReader(text));
}
