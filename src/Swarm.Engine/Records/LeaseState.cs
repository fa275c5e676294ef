namespace Swarm.Engine.Records;

/// <summary>Whether a container ran under a lease when it ended. The values are stored.</summary>
public enum LeaseState
{
    None = 0,
    Held = 1,

    /// <summary>Its shim has killed it.</summary>
    Expired = 2,
}
