using Swarm.Engine.Configuration;
using Swarm.Engine.Volumes;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Images.Events;
using Swarm.Linux;

namespace Swarm.Engine.Tests.Volumes;

public sealed class CopyUpTests : IDisposable
{
    private const int Files = 300;
    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
    private static readonly (uint, uint) Owner = (1000, 1001);
    private readonly TemporaryFolder _folder = new();
    private readonly CopyUp _copies = new();
    private readonly string _root;

    public CopyUpTests()
    {
        Requires.Root();
        _root = _folder.Make("image");
        var app = Directory.CreateDirectory(Path.Combine(_root, "app"), Private).FullName;
        for (var i = 0; i < Files; i++)
        {
            File.WriteAllText(Path.Combine(app, $"{i}"), $"{i}");
        }

        FileOwner.Set(app, Owner);
        Volumes().Create(new VolumeCreateRequest { Name = "code" }, anonymous: false);
    }

    private string Data => Volumes().DataPath("code");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Concurrent_containers_see_a_completely_populated_volume()
    {
        await Task.WhenAll(
            Enumerable
                .Range(0, 6)
                .Select(async _ =>
                {
                    await FillAsync();
                    AssertComplete();
                })
        );
    }

    [Fact]
    public async Task Interrupted_copy_leaves_the_volume_empty_for_the_next_container()
    {
        var incomplete = Directory.CreateDirectory(Path.Combine(Path.GetDirectoryName(Data)!, "_fill", "content")).FullName;
        File.WriteAllText(Path.Combine(incomplete, "0"), "");
        Recover();
        Assert.Empty(Directory.EnumerateFileSystemEntries(Data));
        await FillAsync();
        AssertComplete();
    }

    [Fact]
    public void Interrupted_move_is_completed_at_the_next_start()
    {
        using (var source = StagedContent.Open(_root, "app")!)
        {
            new StagedContent(Data).Stage(source, "", CancellationToken.None);
        }

        var staged = Path.Combine(Path.GetDirectoryName(Data)!, "_fill", "content");
        for (var i = 0; i < Files / 2; i++)
        {
            File.Move(Path.Combine(staged, $"{i}"), Path.Combine(Data, $"{i}"));
        }

        Recover();
        AssertComplete();
        Assert.Equal(
            ["_data", "volume.json"],
            Directory.EnumerateFileSystemEntries(Path.GetDirectoryName(Data)!).Select(Path.GetFileName).Order()
        );
    }

    [Fact]
    public async Task Failed_copy_leaves_nothing_in_the_volume()
    {
        const int tooDeep = 520;
        Directory.CreateDirectory(Path.Combine([_root, "app", .. Enumerable.Repeat("d", tooDeep)]));
        Assert.Equal(500, (await Assert.ThrowsAsync<EngineException>(FillAsync)).Status);
        Assert.Empty(Directory.EnumerateFileSystemEntries(Data));

        Tree.Delete(Path.Combine(_root, "app", "d"));
        await FillAsync();
        AssertComplete();
    }

    [Fact]
    public async Task Volume_with_data_is_not_populated()
    {
        File.WriteAllText(Path.Combine(Data, "own"), "x");
        await FillAsync();
        Assert.Equal(["own"], Directory.EnumerateFileSystemEntries(Data).Select(Path.GetFileName));
    }

    [Fact]
    public async Task Volume_inherits_owner_and_mode_of_an_empty_image_directory()
    {
        Tree.Delete(Path.Combine(_root, "app"));
        FileOwner.Set(Directory.CreateDirectory(Path.Combine(_root, "app"), Private).FullName, Owner);
        await FillAsync();
        AssertOwner();
    }

    private VolumeStore Volumes() =>
        new(
            new EngineOptions
            {
                DataRoot = _folder["data"],
                ExecRoot = _folder["exec"],
                ShimCommand = [],
            },
            TimeProvider.System,
            new EventBus(TimeProvider.System)
        );

    private void Recover() => CopyUp.Recover(Volumes(), (e, volume) => Assert.Fail($"{volume}: {e}"));

    private Task FillAsync() => _copies.FillAsync(_root, "/app", Data, "", CancellationToken.None);

    private void AssertComplete()
    {
        Assert.Equal(Files, Directory.EnumerateFiles(Data).Count());
        Assert.All(Enumerable.Range(0, Files), i => Assert.Equal($"{i}", File.ReadAllText(Path.Combine(Data, $"{i}"))));
        AssertOwner();
    }

    private void AssertOwner()
    {
        using var data = DirectoryCalls.OpenRoot(Data);
        var stat = DirectoryCalls.StatOf(data);
        Assert.Equal((Owner, (int)Private), ((stat.Uid, stat.Gid), stat.Mode & 0b111_111_111_111));
    }
}
