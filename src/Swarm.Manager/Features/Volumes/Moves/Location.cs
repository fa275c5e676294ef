using Swarm.Model;

namespace Swarm.Manager.Features.Volumes.Moves;

/// <summary>What a <see cref="VolumeSearch"/> has decided for a claim. Its record has a place, but lacks the new user.</summary>
internal closed record Location
{
    /// <summary>The task uses a record that is on its node, or whose services can share a node with it.</summary>
    internal sealed record Join(ServiceVolume Volume) : Location;

    /// <summary>The task has got an empty copy, and goes back to the recorded one, which has data.</summary>
    internal sealed record Return(ServiceVolume Volume) : Location;

    /// <summary>A record comes to the node on which the task uses the volume.</summary>
    internal sealed record Follow(ServiceVolume Volume) : Location;

    /// <summary>No record suits the task, so it gets its own.</summary>
    internal sealed record Create(ServiceVolume Volume) : Location;

    /// <summary>A node must answer before the task may start with an empty volume.</summary>
    internal sealed record Wait(NodeCopies Silent) : Location;
}
