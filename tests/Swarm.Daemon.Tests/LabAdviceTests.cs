using Swarm.Daemon.Checkups;
using Swarm.Manager.Operations.Checkups;
using Swarm.Rpc.Work;

namespace Swarm.Daemon.Tests;

public sealed class LabAdviceTests
{
    [Theory]
    [InlineData("start its daemon (systemctl start swarm)", "start its daemon (swarm lab restart w1)")]
    [InlineData("read its log: journalctl -u swarm", "read its log: swarm lab logs w1")]
    [InlineData("run a time service on every node, such as chrony", "reset the clock that was changed, such as: swarm lab clock w1 reset")]
    [InlineData("swarm unlock", "swarm unlock")]
    public void Advice_names_the_commands_of_labs(string forServers, string forLabs)
    {
        var node = LabAdvice.For(new NodeFindings("w1", [Finding.Failure("daemon", "does not answer", forServers)]));

        Assert.Equal(forLabs, Assert.Single(node.Findings).Advice);
    }
}
