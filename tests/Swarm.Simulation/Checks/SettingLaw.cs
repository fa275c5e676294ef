using Swarm.Model;
using Swarm.Simulation.World;
using Swarm.Store;

namespace Swarm.Simulation.Checks;

/// <summary>
/// Law 19: a setting changes only by a command that names it, or by the undoing of that command. The cluster never returns by itself to a
/// release that a rollback has left. Each release of the workload has an image of its own.
/// </summary>
internal sealed class SettingLaw(SimulatedCluster world)
{
    private readonly StoreWatch _watch = world.Store.Watch();
    private readonly List<Change> _changes = [];
    private readonly HashSet<string> _rejected = [];

    /// <summary>The spec of the user's latest update.</summary>
    internal ServiceSpec? Asked { get; set; }

    /// <summary>Checks the commits since the last call.</summary>
    internal void Check()
    {
        while (_watch.TryRead() is { } commit)
        {
            foreach (var change in commit.Changes)
            {
                if (change is { Old: Service old, New: Service now } && !Codec.AreEqual(old.Spec, now.Spec))
                {
                    Check(old, now);
                }
            }
        }
    }

    private static Dictionary<string, string?> SettingsOf(ServiceSpec spec)
    {
        var settings = spec.Annotations.Labels.ToDictionary(label => label.Key, string? (label) => label.Value);
        foreach (var port in spec.Endpoint?.Ports ?? [])
        {
            settings[$"port {port.PublishedPort}"] = $"{port.TargetPort}";
        }

        settings["replicas"] = $"{spec.Replicas}";
        settings["failure action"] = $"{spec.Update!.FailureAction}";
        settings["delay"] = $"{spec.Update.Delay}";
        return settings;
    }

    private static List<string> Differences(Dictionary<string, string?> one, Dictionary<string, string?> other) =>
        [.. one.Keys.Union(other.Keys).Where(name => one.GetValueOrDefault(name) != other.GetValueOrDefault(name))];

    private static void Require(bool holds, string otherwise)
    {
        if (!holds)
        {
            throw new InvariantException($"law 19: {otherwise}");
        }
    }

    private void Check(Service old, Service now)
    {
        var (before, after) = (SettingsOf(old.Spec), SettingsOf(now.Spec));
        var (left, image) = (old.Spec.Task.Container.Image, now.Spec.Task.Container.Image);
        var change = new Change(IsRelease: left != image, Differences(before, after), before);
        if (now.Update is { Kind: UpdateKind.Rollback } rollback && rollback.StartedAt != old.Update?.StartedAt)
        {
            change.Names.ForEach(name => Require(IsUndone(name, after.GetValueOrDefault(name), change), $"a rollback has changed {name}"));
            Require(rollback.Cause == UpdateCause.None || !_rejected.Contains(image), $"the rejected {image} is back");
            _rejected.Add(left);
            _rejected.Remove(image);
        }
        else
        {
            Require(Differences(SettingsOf(Asked!), after).Count == 0, "the settings are not those of the last command");
        }

        _changes.Add(change);
    }

    /// <summary>Releases are undone together. Any other command is undone alone, and only until the next release.</summary>
    private bool IsUndone(string name, string? value, Change rollback)
    {
        var naming = Enumerable.Reverse(_changes).Where(change => change.Names.Contains(name)).ToList();
        if (naming is [{ IsRelease: false } last, ..])
        {
            var isAlone = !rollback.IsRelease && !rollback.Names.Except(last.Names).Any();
            var isLatest = !_changes.SkipWhile(change => !ReferenceEquals(change, last)).Any(change => change.IsRelease);
            return isAlone && isLatest && last.Before.GetValueOrDefault(name) == value;
        }

        return naming.TakeWhile(change => change.IsRelease).Any(change => change.Before.GetValueOrDefault(name) == value);
    }

    private sealed record Change(bool IsRelease, List<string> Names, Dictionary<string, string?> Before);
}
