using Swarm.Model;

namespace Swarm.Testing;

/// <summary>What nodes of each release say about themselves.</summary>
public static class Descriptions
{
    public static NodeDescription Current(string hostname) =>
        Previous(hostname) with
        {
            EngineVersion = "1.5.0",
            Release = ClusterLevel.Current,
        };

    public static NodeDescription Previous(string hostname) => TooOld(hostname) with { EngineVersion = "1.4.0", LimitsAccess = true };

    public static NodeDescription TooOld(string hostname) =>
        new()
        {
            Hostname = hostname,
            EngineVersion = "1.3.0",
            HasStoreTime = true,
        };
}
