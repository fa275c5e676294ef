using Swarm.Manager.Loops;
using Swarm.Model;

namespace Swarm.Manager.Scheduling.Planning;

/// <summary>Why a task has no node yet: the fact for decisions, and the text for users.</summary>
internal sealed record WaitReason(TaskObstacle Obstacle, string Text)
{
    internal static readonly WaitReason None = new(TaskObstacle.None, "");

    public string Text { get; } = TaskText.Cut(Text);

    /// <summary>Whether it is the task's present reason, which stays as it is.</summary>
    internal bool IsTakenOver { get; private init; }

    internal static WaitReason NoNode(string text) => new(TaskObstacle.NoNode, text);

    internal static WaitReason Of(SwarmTask task) => new(task.Status.Obstacle, task.Status.Error) { IsTakenOver = true };

    internal bool IsNewTo(SwarmTask task) => task.Status.Obstacle != Obstacle || task.Status.Error != Text;

    internal SwarmTask ApplyTo(SwarmTask task) => task with { Status = task.Status with { Obstacle = Obstacle, Error = Text } };
}
