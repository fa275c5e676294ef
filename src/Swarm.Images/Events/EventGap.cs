using Swarm.Engine.Events;

namespace Swarm.Images.Events;

/// <summary>The event that stands for events of the cluster which this manager has missed.</summary>
internal static class EventGap
{
    internal const string Scope = "swarm";

    private const string Type = "daemon",
        Action = "gap";

    /// <summary>The types that the missed events can have.</summary>
    internal static readonly string[] Types = ["service", "node", "network", "secret", "config", "task"];

    /// <summary>The actions that the missed events can have.</summary>
    internal static readonly string[] Actions = ["create", "update", "remove", "condition", "condition_cleared"];

    internal static void Publish(EventBus events) => events.Publish(Type, Action, "", new Dictionary<string, string>(), Scope);

    internal static bool Is(EngineEvent message) => message is { Type: Type, Action: Action };
}
