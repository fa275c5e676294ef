using Swarm.Chaos.Stacks;

namespace Swarm.Chaos.Tests.Stacks;

public sealed class StackSetupTests
{
    [Theory]
    [InlineData("", false, false)]
    [InlineData(", internal: true", true, false)]
    [InlineData(", driver_opts: {encrypted: ''}", false, true)]
    public void External_network_gets_the_isolation_that_the_file_asks_for(string settings, bool isInternal, bool isEncrypted)
    {
        using var folder = new StackFolder("services: {db: {image: a, networks: [b]}}\nnetworks: {b: {external: true" + settings + "}}");

        var request = StackSetup.Provided(Assert.Single(folder.Stack.Networks)).Request!;

        Assert.Equal((isInternal, isEncrypted), (request.Internal, request.Options?.ContainsKey("encrypted") == true));
    }
}
