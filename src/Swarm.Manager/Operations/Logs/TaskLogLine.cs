using Swarm.Model;

namespace Swarm.Manager.Operations.Logs;

/// <summary>A line written by a task, or a notice from Swarm about missing lines.</summary>
/// <param name="TimeText">Timestamp as formatted by the node; empty for a notice.</param>
/// <param name="Text">The text including its line end, unless it is a fragment of a longer line.</param>
public readonly record struct TaskLogLine(SwarmTask Task, bool IsStderr, ReadOnlyMemory<byte> TimeText, ReadOnlyMemory<byte> Text)
{
    /// <summary>What the options of the log driver add to each record, as URL-encoded NAME=VALUE pairs with commas between them.</summary>
    public string Attributes { get; init; } = "";
}
