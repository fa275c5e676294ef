namespace Swarm.EndToEnd;

/// <summary>
/// A class fixture that <see cref="Prerequisites"/> starts for the first test that runs. xUnit would also start it for explicit tests that
/// it leaves out, and would fail the tests if it skipped.
/// </summary>
public abstract class SharedFixture : IAsyncDisposable
{
    private Task? _start;

    protected bool IsUsed => _start is not null;

    public abstract ValueTask DisposeAsync();

    internal Task UseAsync() => _start ??= StartAsync().AsTask();

    protected abstract ValueTask StartAsync();
}
