namespace Swarm.Manager.Scheduling.State;

/// <summary>Why a node may be unable to run a task, weakest reason first. It gets one only if no better node can.</summary>
internal enum Doubt
{
    None,
    HasRejected,
    KeepsFailing,
    Sick,
}
