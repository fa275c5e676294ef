namespace Swarm.Model;

/// <summary>Where the writes to a mount end up.</summary>
public enum MountPlace
{
    /// <summary>In memory, in a socket, or under a name that no later task will use.</summary>
    Nowhere,
    Anonymous,

    /// <summary>In a plain named volume, which the cluster can move.</summary>
    Volume,
    Path,

    /// <summary>In a named volume that cannot leave its node.</summary>
    Device,
    Server,
}
