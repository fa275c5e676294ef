namespace Swarm.Model;

/// <summary>What keeps a task from serving. The numbers are stored, and the API shows the names.</summary>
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

    /// <summary>It waits for a node that may have the data of its volume, and does not answer.</summary>
    VolumeSearch = 6,

    /// <summary>The data of its volume is missing, out of reach or in doubt.</summary>
    VolumeData = 7,

    /// <summary>The move of its volume has failed.</summary>
    FailedMove = 8,

    /// <summary>The managers cannot give it an address, or its service an address or a port.</summary>
    Allocation = 9,

    /// <summary>It waits until its node has set up a network.</summary>
    Network = 10,

    /// <summary>Its node could not get the image.</summary>
    NoImage = 11,

    /// <summary>The kernel has killed it for lack of memory.</summary>
    OutOfMemory = 12,

    /// <summary>The image lacks its user.</summary>
    NoUser = 13,

    /// <summary>The image lacks its group.</summary>
    NoGroup = 14,

    /// <summary>The image lacks its program.</summary>
    NoProgram = 15,

    /// <summary>It waits for a host port that another task of its node holds.</summary>
    HostPort = 16,

    /// <summary>Its node lacks the image, and is part of a lab that is offline.</summary>
    Offline = 17,

    /// <summary>It fails its health check, but is not stopped, because it began with empty data and has never been healthy.</summary>
    FirstStart = 18,
}
