using Swarm.Engine.Containers;

namespace Swarm.Engine.Tests.Containers;

public sealed class ContainerIdsTests
{
    /// <summary>One of 280 random ids would begin with twelve digits.</summary>
    [Fact]
    public void Default_host_name_is_never_a_number() =>
        Assert.All(Enumerable.Range(0, 10_000), _ => Assert.Matches("^(?![0-9]{12})[0-9a-f]{64}$", ContainerIds.New()));
}
