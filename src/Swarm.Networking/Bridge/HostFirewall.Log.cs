using Microsoft.Extensions.Logging;

namespace Swarm.Networking.Bridge;

internal sealed partial class HostFirewall
{
    [LoggerMessage(7102, LogLevel.Warning, "Reloading all firewall rules of the bridges: {Reason}")]
    private static partial void LogReloading(ILogger logger, string reason);
}
