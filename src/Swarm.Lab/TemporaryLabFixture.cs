using Swarm.Api.Client;

namespace Swarm.Lab;

/// <summary>
/// A <see cref="TemporaryLab"/> that tests share, for <c>IClassFixture</c> and <c>ICollectionFixture</c> of xUnit. It starts in its
/// constructor, because that needs no reference to a version of xUnit.
/// </summary>
public class TemporaryLabFixture : IDisposable
{
    private readonly TemporaryLab _lab;

    public TemporaryLabFixture()
        : this(static options => options) { }

    /// <summary>Lets a derived fixture change the options.</summary>
    /// <remarks>The lab starts on the thread pool, because the synchronization context of a test runner may have no free thread.</remarks>
    protected TemporaryLabFixture(Func<LabOptions, LabOptions> change) =>
        _lab = Task.Run(() => TemporaryLab.StartAsync(change)).GetAwaiter().GetResult();

    /// <inheritdoc cref="TemporaryLab.Lab"/>
    public Lab Lab => _lab.Lab;

    /// <inheritdoc cref="TemporaryLab.Client"/>
    public EngineClient Client => _lab.Client;

    public void Dispose()
    {
        Dispose(disposing: true);
        GC.SuppressFinalize(this);
    }

    protected virtual void Dispose(bool disposing)
    {
        if (disposing)
        {
            Task.Run(() => _lab.DisposeAsync().AsTask()).GetAwaiter().GetResult();
        }
    }
}
