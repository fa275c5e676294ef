using System.Runtime.CompilerServices;

namespace Swarm.EndToEnd;

/// <summary>Lets every lab and daemon of these tests be old within seconds, however a test starts it.</summary>
internal static class TinyThresholds
{
    [ModuleInitializer]
    internal static void UseByDefault() =>
        Environment.SetEnvironmentVariable("SWARM_TINY_THRESHOLDS", Environment.GetEnvironmentVariable("SWARM_LAB_SEED") ?? "1");
}
