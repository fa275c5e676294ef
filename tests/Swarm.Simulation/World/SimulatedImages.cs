using Swarm.Model;

namespace Swarm.Simulation.World;

/// <summary>The names of images that <see cref="ScriptedExecutor"/> treats specially, with any tag. All others serve at once.</summary>
internal static class SimulatedImages
{
    /// <summary>Becomes healthy after <see cref="StartTime"/>.</summary>
    internal const string Slow = "slow";

    /// <summary>Cannot be pulled.</summary>
    internal const string Missing = "missing";

    /// <summary>Cannot be started, like one with a wrong entry point.</summary>
    internal const string Broken = "broken";

    /// <summary>Fails its health check after <see cref="StartTime"/>.</summary>
    internal const string Unhealthy = "unhealthy";

    /// <summary>Stays in the start period of its health check.</summary>
    internal const string Hanging = "hanging";

    /// <summary>Serves, and exits after <see cref="CrashTime"/>.</summary>
    internal const string Crashing = "crashing";

    /// <summary>Serves, and exits after <see cref="LateCrashTime"/>, which is after the default monitor period.</summary>
    internal const string Leaking = "leaking";

    /// <summary>Does its work in <see cref="CrashTime"/>, and exits with status 0.</summary>
    internal const string Brief = "brief";

    /// <summary>As a job, it succeeds after <see cref="LongJobTime"/>.</summary>
    internal const string LongJob = "long-job";

    /// <summary>As a job, it fails within seconds.</summary>
    internal const string FailingJob = "failing-job";

    /// <summary>As a job, it never ends.</summary>
    internal const string EndlessJob = "endless-job";

    internal static readonly TimeSpan LongJobTime = TimeSpan.FromSeconds(40);
    internal static readonly TimeSpan LateCrashTime = TimeSpan.FromSeconds(10);
    internal static readonly TimeSpan StartTime = TimeSpan.FromSeconds(8);
    internal static readonly TimeSpan CrashTime = TimeSpan.FromSeconds(2);

    internal static readonly string[] Bad = [Missing, Broken, Unhealthy, Hanging, Crashing];

    internal static string NameOf(TaskSpec spec) => spec.Container.Image.Split(':')[0];
}
