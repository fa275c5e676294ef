using System.Text;
using Swarm.Images;
using Swarm.Images.Images;
using Swarm.Registry;

namespace Swarm.Parsers.Tests.Budgets;

public sealed class ImageBudgetTests
{
    private const string RootFs = """ "rootfs": {"type": "layers"} """;

    [Fact]
    public void Index_of_a_million_entries_is_refused()
    {
        var json = Encoding.ASCII.GetBytes($$"""{"schemaVersion": 2, "manifests": [{{"{},".Times(1_000_000)}}{}]}""");
        Cost.AssertRefused<InvalidDataException>("limit of 100000 values", () => Manifest.Parse(json));
    }

    [Fact]
    public void History_of_millions_of_entries_is_refused()
    {
        var json = Encoding.ASCII.GetBytes($$"""{ {{RootFs}}, "history": [{{"{},".Times(2_500_000)}}{}]}""");
        Cost.AssertRefused<InvalidDataException>("limit of 300000 values", () => ImageConfigDocument.Parse(json));
    }

    [Fact]
    public void Setting_of_the_wrong_type_is_invalid_data()
    {
        var document = ImageConfigDocument.Parse(Encoding.ASCII.GetBytes($$"""{ {{RootFs}}, "config": {"Env": 1} }"""));
        Assert.Throws<InvalidDataException>(document.ToConfig);
    }

    [Fact]
    public void Command_may_be_one_string()
    {
        var document = ImageConfigDocument.Parse(Encoding.ASCII.GetBytes($$"""{ {{RootFs}}, "config": {"Cmd": "a b"} }"""));
        Assert.Equal("a b", Assert.Single(document.ToConfig().Cmd));
    }

    [Fact]
    public void Sum_of_sizes_does_not_overflow() =>
        Assert.Equal(long.MaxValue, new Manifest { Layers = [new() { Size = long.MaxValue }, new() { Size = 1 }] }.LayersSize);

    [Fact]
    public void Long_reference_is_refused() =>
        Cost.AssertRefused<EngineException>("limit of 4096 characters", () => ImageReference.Parse("a.".Times(2_000_000) + "/a"));
}
