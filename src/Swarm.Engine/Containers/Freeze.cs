namespace Swarm.Engine.Containers;

/// <summary>A period in which commits or exports keep a container or a volume from changing. Its owner serializes the calls.</summary>
/// <param name="earlier">The <see cref="Total"/> of the freeze before it.</param>
internal sealed class Freeze(TimeProvider time, TimeSpan earlier = default)
{
    private readonly TaskCompletionSource<TimeSpan> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly long _start = time.GetTimestamp();

    public int Holders { get; set; }

    public Task Ended => _ended.Task;

    public bool IsActive => !Ended.IsCompleted;

    /// <summary>For how long this freeze and all earlier ones have lasted.</summary>
    public TimeSpan Total => IsActive ? earlier + time.GetElapsedTime(_start) : _ended.Task.GetAwaiter().GetResult();

    public void End() => _ended.TrySetResult(Total);
}
