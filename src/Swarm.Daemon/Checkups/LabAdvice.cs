using Swarm.Manager.Operations.Checkups;
using Swarm.Rpc.Work;

namespace Swarm.Daemon.Checkups;

/// <summary>Replaces the advice for servers by that for the nodes of a lab, which have neither systemd nor a time service.</summary>
internal static class LabAdvice
{
    public static NodeFindings For(NodeFindings node) =>
        node with
        {
            Findings = [.. node.Findings.Select(finding => finding with { Advice = AdviceFor(finding, node.Node) })],
        };

    private static string AdviceFor(Finding finding, string node)
    {
        if (finding.Advice.StartsWith("run a time service", StringComparison.Ordinal))
        {
            return $"reset the clock that was changed, such as: swarm lab clock {node} reset";
        }

        return finding
            .Advice.Replace("systemctl start swarm", $"swarm lab restart {node}", StringComparison.Ordinal)
            .Replace("systemctl restart swarm", $"swarm lab restart {node}", StringComparison.Ordinal)
            .Replace("journalctl -u swarm", $"swarm lab logs {node}", StringComparison.Ordinal);
    }
}
