namespace Swarm.Engine.Containers;

/// <summary>A period in which commits or exports keep a container or a volume from changing. Its owner serializes the calls.</summary>
internal sealed class Freeze
{
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public int Holders { get; set; }

    public Task Ended => _ended.Task;

    public bool IsActive => !Ended.IsCompleted;

    public void End() => _ended.TrySetResult();
}
