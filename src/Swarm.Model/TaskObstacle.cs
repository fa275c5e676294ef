namespace Swarm.Model;

/// <summary>What keeps a task from serving. The numbers are stored.</summary>
public enum TaskObstacle : byte
{
    /// <summary>Nothing, or nothing that a decision depends on.</summary>
    None = 0,

    /// <summary>No node suits it.</summary>
    NoNode = 1,

    /// <summary>It waits for another service.</summary>
    Dependency = 2,

    /// <summary>It waits for a move of its volume that has not failed.</summary>
    VolumeMove = 3,

    /// <summary>Its node has rejected it for lack of disk space.</summary>
    DiskFull = 4,

    /// <summary>It has failed its health check. While its state is still Running, its node is stopping it.</summary>
    Unhealthy = 5,
}
