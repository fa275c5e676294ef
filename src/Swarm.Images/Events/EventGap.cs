using Swarm.Engine.Events;

namespace Swarm.Images.Events;

/// <summary>The event that stands for events of the cluster which this manager has missed.</summary>
public static class EventGap
{
    public const string Scope = "swarm";

    private const string Type = "daemon",
        Action = "gap";

    /// <summary>The types that the missed events can have.</summary>
    public static readonly string[] Types = ["service", "node", "network", "secret", "config", "task"];

    /// <summary>The actions that the missed events can have.</summary>
    public static readonly string[] Actions = ["create", "update", "remove", "condition", "condition_cleared"];

    public static void Publish(EventBus events) => events.Publish(Type, Action, "", new Dictionary<string, string>(), Scope);

    public static bool Is(EngineEvent message) => message is { Type: Type, Action: Action };
}
