using Swarm.Model;

namespace Swarm.Manager.Forecasts;

/// <summary>Says which results of a rehearsal hold however long each container takes.</summary>
/// <param name="racing">The ids of the services whose results may differ, or <c>null</c> for all.</param>
/// <param name="settled">The ids of those of their tasks that get their nodes before the race begins.</param>
internal sealed class Certainty(HashSet<string>? racing, HashSet<string> settled)
{
    internal static readonly Certainty None = new(racing: null, settled: []);

    internal bool Covers(string serviceId) => racing?.Contains(serviceId) == false;

    internal bool CoversPlacementOf(SwarmTask? task) => task is not null && settled.Contains(task.Id);
}
