using Swarm.Manager.Features.Volumes.Moves;
using Swarm.Manager.History;
using Swarm.Model;

namespace Swarm.Manager.Features;

/// <summary>
/// Warns of a service's labels that only its containers have. They are not adopted, because a change of them replaces the tasks, and a
/// rollback would restore them.
/// </summary>
internal static class MisplacedLabels
{
    /// <summary><see cref="DataRisks"/> reports a misplaced standby, and keeps doing so in `swarm doctor`.</summary>
    private static readonly string[] OfServices =
    [
        .. SpecParts.Labels[PartOf.Settings].Concat(SpecParts.Labels[PartOf.Release]).Where(name => name != StandbySettings.Label),
    ];

    internal static IEnumerable<string> Warnings(ServiceSpec spec)
    {
        var names = spec.Task.Container.Labels.Keys.Intersect(OfServices).Except(spec.Annotations.Labels.Keys).ToList();
        if (names.Count > 0)
        {
            var subject = names.Count == 1 ? $"the label {names[0]} has" : $"the labels {string.Join(", ", names)} have";
            yield return $"{subject} no effect on containers: use deploy.labels instead of labels, or --label instead of --container-label";
        }
    }
}
