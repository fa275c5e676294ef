namespace Swarm.Model.Migrations;

/// <summary>
/// Derives facts from the sentences of older nodes and managers, which have no fields for them. No other code may read our own sentences.
/// The texts here are those of released versions, and do not follow a new wording.
/// </summary>
public static class OlderTexts
{
    /// <summary>Returns the obstacle of a status that an older version may have reported or stored.</summary>
    public static TaskObstacle ObstacleOf(TaskStatus status) =>
        status.Obstacle == TaskObstacle.None ? ObstacleOf(status.State, status.Message, status.Error) : status.Obstacle;

    public static TaskObstacle ObstacleOf(TaskState state, string message, string error) =>
        state switch
        {
            TaskState.New when error.Length > 0 => TaskObstacle.Allocation,
            TaskState.Pending => OfUnplaced(error),
            TaskState.Preparing when message.StartsWith("waiting for network ", StringComparison.Ordinal) => TaskObstacle.Network,
            TaskState.Preparing when message == "waiting for its volume" => TaskObstacle.VolumeData,
            TaskState.Rejected when error.Contains("no space left", StringComparison.Ordinal) => TaskObstacle.DiskFull,
            TaskState.Rejected when error.Contains(" is offline: use 'swarm lab load'", StringComparison.Ordinal) => TaskObstacle.Offline,
            TaskState.Rejected when message == "pulling" => TaskObstacle.NoImage,
            TaskState.Rejected or TaskState.Failed => OfFailed(error),
            _ => TaskObstacle.None,
        };

    private static TaskObstacle OfUnplaced(string error) =>
        error.Split(' ', ':') switch
        {
            ["no", "suitable", "node", ..] => TaskObstacle.NoNode,
            ["waiting", "for", "service", ..] => TaskObstacle.Dependency,
            ["waiting", "for", "volume", _, "to", "move", ..] => TaskObstacle.VolumeMove,
            ["waiting", "for", "volume", ..] => TaskObstacle.VolumeData,
            ["looking", "for", "volume", ..] => TaskObstacle.VolumeSearch,
            ["volume", _, "did", "not", "move", ..] => TaskObstacle.FailedMove,
            _ => TaskObstacle.None,
        };

    private static TaskObstacle OfFailed(string error) =>
        error switch
        {
            "task: unhealthy container" => TaskObstacle.Unhealthy,
            _ when error.Contains("out of memory", StringComparison.Ordinal) => TaskObstacle.OutOfMemory,
            _ when error.Contains("unable to find user", StringComparison.Ordinal) => TaskObstacle.NoUser,
            _ when error.Contains("unable to find group", StringComparison.Ordinal) => TaskObstacle.NoGroup,
            _ when error.Contains("executable file", StringComparison.Ordinal) => TaskObstacle.NoProgram,
            _ => TaskObstacle.None,
        };

    /// <summary>Returns why an update has failed, by the message of its status.</summary>
    public static (UpdateCause Cause, string Text) CauseOf(string message) =>
        message.Split("; the rollback is ")[0].Split(" due to ", 2) switch
        {
            [_, var text] when text.StartsWith("a task that did not start", StringComparison.Ordinal) => (UpdateCause.Deadline, text),
            [_, var text] => (UpdateCause.TaskFailure, text),
            ["update paused because the scheduled restart timed out"] => (UpdateCause.Schedule, ""),
            _ => (UpdateCause.None, ""),
        };

    /// <summary>Returns what an update waits for, by the message of its status.</summary>
    public static UpdateObstacle WaitOf(string message) =>
        message.Split(" is waiting", 2).ElementAtOrDefault(1)?.Split(' ', ':') switch
        {
            null => UpdateObstacle.None,
            _ when message.Contains(" did not move to node ", StringComparison.Ordinal) => UpdateObstacle.FailedMove,
            ["", "for", "a", "node", ..] => UpdateObstacle.Placement,
            ["", "for", "service", ..] => UpdateObstacle.Dependency,
            ["", "for", "volume", _, "to", "move", ..] => UpdateObstacle.VolumeMove,
            _ => UpdateObstacle.Start,
        };

    public static bool HasFailedEverywhere(string message) =>
        message.Split(' ') is [.., var count, "of", var all, "new", "tasks", "failed"] && count == all;
}
