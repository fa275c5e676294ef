namespace Swarm.Daemon.Host;

/// <summary>The source of chance that a daemon injects into its parts.</summary>
internal static class SystemRandom
{
#pragma warning disable RS0030 // the one place where it is injected
    /// <summary>Thread-safe, unlike separate instances.</summary>
    internal static Random Shared => Random.Shared;
#pragma warning restore RS0030
}
