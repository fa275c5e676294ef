using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Ui.Tests;

public sealed class SpentTokensTests : IDisposable
{
    /// <summary>A sample of the stored format.</summary>
    private const string Stored = """{"-7":"2030-01-01T12:00:00+00:00"}""";

    private static readonly UiToken Session = new() { Id = -7, Expires = new DateTimeOffset(2030, 1, 1, 12, 0, 0, TimeSpan.Zero) };

    private readonly FakeTimeProvider _time = new();
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("logouts-");

    private string Logouts => Path.Combine(_folder.FullName, "logouts.json");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Logout_of_an_earlier_run_holds_and_reaches_the_store()
    {
        await File.WriteAllTextAsync(Logouts, Stored);
        var store = new MemoryStore(_time);
        await store.CommitAsync(new StoreTransaction().Create(new Cluster { Id = "cluster", Ui = new() }), CancellationToken.None);
        var spent = new SpentTokens(store, Logouts, _time, NullLogger.Instance);
        Assert.Equal((true, false), (spent.Contains(Session), spent.IsShared(Session)));
        using var watch = store.Watch();
        using var stop = new CancellationTokenSource(TimeSpan.FromMinutes(1));

        var sharing = spent.ShareAsync(stop.Token);
        await watch.WaitForAsync(_ => true, stop.Token);
        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sharing);
        Assert.True(spent.IsShared(Session));
    }

    [Fact]
    public void File_exists_only_while_it_has_a_token()
    {
        var tokens = new UnsharedTokens(Logouts, NullLogger.Instance);

        tokens.Add(Session);
        Assert.Equal(Stored, File.ReadAllText(Logouts));
        tokens.Remove(Session);
        Assert.False(File.Exists(Logouts));
    }

    [Fact]
    public void Damaged_file_does_not_stop_the_manager()
    {
        File.WriteAllText(Logouts, Stored[..9]);

        Assert.Empty(new UnsharedTokens(Logouts, NullLogger.Instance).Load());
    }
}
