using Swarm.Api.Wire;

namespace Swarm.Compose.Deployment;

/// <summary>Tells the user what a deployment does, and gives each warning once.</summary>
internal sealed class DeployOutput(Action<string> say, Action<string> warn)
{
    private readonly HashSet<string> _warned = [];

    internal void Say(string line) => say(line);

    internal void SayChange(string name, Service? existing) =>
        say(existing is null ? $"Creating service {name}" : $"Updating service {name} (id: {existing.ID})");

    internal void SayRemoval(Service service) => say($"Removing service {service.Spec!.Name}");

    internal void Warn(string text)
    {
        if (_warned.Add(text))
        {
            warn(text);
        }
    }
}
