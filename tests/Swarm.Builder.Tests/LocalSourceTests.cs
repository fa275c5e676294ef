using Swarm.Builder.ClientFolders;
using Swarm.Builder.Mounts;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Images.UserNamespaces;

namespace Swarm.Builder.Tests;

/// <summary>Repeated builds with a directory of the client.</summary>
public sealed class LocalSourceTests : IDisposable
{
    private static readonly TarTime Later = FakeFolder.Time with { Nanoseconds = 6 };

    private readonly TemporaryFolder _folder = new();
    private readonly FolderCopies _copies;

    public LocalSourceTests()
    {
        Requires.Root();
        _copies = new FolderCopies(new CacheDirectories(_folder["kept"], IdMap.None), IdMap.None.Root);
    }

    private string Kept => Assert.Single(Directory.GetDirectories(_folder["kept"]));

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Only_changed_files_are_sent_again()
    {
        using var fixture = await BuildFixture.OpenAsync();
        Assert.Equal("a=1 d/b=2 d/link=; sent a d/b", await BuildAsync(fixture, First()));
        Assert.Equal("a=1 d/b=2 d/link=; sent ", await BuildAsync(fixture, First()));
        Assert.Equal("a=3 c=4; sent a c", await BuildAsync(fixture, new FakeFolder().With("a", "3", Later).With("c", "4")));

        // A directory replaces a file.
        Assert.Equal("a/x=5 c=4; sent a/x", await BuildAsync(fixture, new FakeFolder().With("a/").With("a/x", "5").With("c", "4")));
        Assert.Single(fixture.Builder().Contexts.List());

        static FakeFolder First() => new FakeFolder().With("a", "1").With("d/").With("d/b", "2").With("d/link", "->../a");
    }

    [Fact]
    public async Task File_with_a_time_of_whole_seconds_is_sent_again()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var second = new TarTime(FakeFolder.Time.Seconds);
        Assert.Equal("a=1; sent a", await BuildAsync(fixture, new FakeFolder().With("a", "1", second)));
        Assert.Equal("a=2; sent a", await BuildAsync(fixture, new FakeFolder().With("a", "2", second)));
    }

    [Fact]
    public async Task File_with_a_time_of_whole_seconds_is_sent_again_only_if_its_version_differs()
    {
        var path = Path.Combine(Directory.CreateDirectory(_folder["context"]).FullName, "a");
        var first = Unpack("1");
        Assert.Equal("a=1; sent a", await ContentsAsync(Listed("1", first)));
        Assert.Equal("a=1; sent ", await ContentsAsync(Listed("1", first)));

        // The kernel's clock for files advances in ticks.
        var second = first;
        Assert.True(SpinWait.SpinUntil(() => (second = Unpack("2")) != first, TimeSpan.FromSeconds(30)));
        Assert.Equal("a=2; sent a", await ContentsAsync(Listed("2", second)));

        string Unpack(string text)
        {
            File.WriteAllText(path, text);
            File.SetLastWriteTimeUtc(path, DateTime.UnixEpoch);
            using var files = BuildFiles.OfFolder(_folder["context"]);
            return files.Find("a")!.Version;
        }

        static FakeFolder Listed(string text, string version) => new FakeFolder().With("a", text, new TarTime(0), version: version);
    }

    [Fact]
    public async Task Kept_digests_give_the_cache_key_that_the_contents_give()
    {
        using var fixture = await BuildFixture.OpenAsync();
        const string dockerfile = "FROM busybox\nCOPY a /\nCOPY d /d/\n";
        var archived = await fixture.File("a", "1", 0b111_101_101).File("d/b", "2", 0b111_101_101).BuildAsync(dockerfile);
        Assert.Equal(archived.Id, await IdAsync("2", Later));
        Assert.Equal(archived.Id, await IdAsync("2", FakeFolder.Time));
        Assert.NotEqual(archived.Id, await IdAsync("3", Later));

        async Task<string> IdAsync(string text, TarTime time) =>
            (await fixture.BuildAsync(dockerfile, OptionsOf(new FakeFolder().With("a", "1").With("d/").With("d/b", text, time)))).Id;
    }

    [Fact]
    public async Task Steps_do_not_change_the_kept_copy()
    {
        using var fixture = await BuildFixture.OpenAsync();
        await fixture.BuildAsync(
            "FROM busybox\nRUN --mount=target=/src,rw --mount=type=tmpfs,target=/src/new echo 2 >/src/a\n",
            OptionsOf(new FakeFolder().With("a", "1"))
        );
        Assert.Equal("a=1; sent ", await BuildAsync(fixture, new FakeFolder().With("a", "1")));
    }

    [Fact]
    public async Task Running_build_keeps_its_files_while_another_one_changes_them()
    {
        var first = await ReceiveAsync(new FakeFolder().With("a", "1").With("b", "2").With("c", "3"));
        var changed = new FakeFolder().With("a", "4", Later).With("b", "2");
        var second = await ReceiveAsync(changed);
        Assert.Equal(("a=1 b=2 c=3", "a=4 b=2"), (Contents(first), Contents(second)));
        Assert.Equal(["a"], changed.Sent);

        first.Use.Dispose();
        second.Use.Dispose();
        Assert.Equal("a=4 b=2; sent ", await ContentsAsync(new FakeFolder().With("a", "4", Later).With("b", "2")));
        Assert.False(Directory.Exists(first.Root));
    }

    [Fact]
    public async Task Interrupted_transfer_leaves_nothing_that_is_taken_for_a_complete_file()
    {
        await ContentsAsync(new FakeFolder().With("a", "1").With("b", "2"));
        await Assert.ThrowsAsync<IOException>(() =>
            ReceiveAsync(
                new FakeFolder { BreaksAt = "b" }
                    .With("a", "1")
                    .With("new", "5")
                    .With("b", "3", Later)
            )
        );
        Assert.Equal("a=1 b=2; sent b", await ContentsAsync(new FakeFolder().With("a", "1").With("b", "2")));
    }

    [Fact]
    public async Task Files_are_verified_if_the_copy_may_have_lost_writes()
    {
        await ContentsAsync(Files());

        // The index notices a new directory like a new boot.
        var copy = Assert.Single(Directory.GetDirectories(Path.Combine(Kept, "data")));
        Directory.Move(copy, _folder["old"]);
        Tree.Link(_folder["old"], copy);
        File.WriteAllText(Path.Combine(copy, "b"), "\0");
        using (var root = DirectoryCalls.OpenRoot(copy))
        {
            DirectoryCalls.SetTimeAt(root, "b"u8, FakeFolder.Time);
        }

        Assert.Equal("a=1 b=2; sent b", await ContentsAsync(Files()));
        File.WriteAllBytes(Path.Combine(Kept, "index"), File.ReadAllBytes(Path.Combine(Kept, "index"))[..^40]);
        Assert.Equal("a=1 b=2; sent a b", await ContentsAsync(Files()));

        static FakeFolder Files() => new FakeFolder().With("a", "1").With("b", "2");
    }

    [Fact]
    public async Task Copy_of_an_earlier_version_is_replaced()
    {
        string old;
        using (var lease = await new CacheDirectories(_folder["kept"], IdMap.None).TakeAsync(RunMount.Exclusive, "key", default))
        {
            File.WriteAllText(old = Path.Combine(lease.Path, "a"), "0");
        }

        Assert.Equal("a=1; sent a", await ContentsAsync(new FakeFolder().With("a", "1")));
        Assert.False(File.Exists(old));
    }

    [Theory]
    [InlineData("..", "is not a valid path")]
    [InlineData("/a", "is not in a listed directory")]
    [InlineData("../a", "is not in a listed directory")]
    [InlineData("link/a", "is not in a listed directory")]
    [InlineData("link", "is listed twice")]
    public async Task Invalid_list_is_refused(string path, string problem)
    {
        var error = await Assert.ThrowsAsync<EngineException>(() => ReceiveAsync(new FakeFolder().With("link", "->..").With(path, "1")));
        Assert.Equal((400, $"invalid build context: \"{path}\" {problem}"), (error.Status, error.Message));
    }

    [Fact]
    public async Task Cache_is_not_in_use_after_a_waiting_build_is_cancelled()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var caches = fixture.Builder().Caches;
        using var cancelled = new CancellationTokenSource();
        using (await caches.TakeAsync(RunMount.Exclusive, "key", CancellationToken.None))
        {
            var waiting = caches.TakeAsync(RunMount.Exclusive, "key", cancelled.Token);
            await cancelled.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        }

        Assert.False(Assert.Single(caches.List()).InUse);
    }

    private static BuildOptions OptionsOf(FakeFolder folder) =>
        new() { Session = new FakeSession(), ContextFiles = folder.AsContext("key") };

    private static async Task<string> BuildAsync(BuildFixture fixture, FakeFolder folder) =>
        fixture.Run(
            await fixture.BuildAsync("FROM busybox\nCOPY . /x\n", OptionsOf(folder)),
            "cd /x; find . -mindepth 1 -type d -empty; "
                + "find . -type f -o -type l | sort | while read -r f; do echo ${f#./}=$([ -L $f ] || cat $f); done | xargs"
        ) + $"; sent {string.Join(' ', folder.Sent)}";

    private Task<ReceivedFolder> ReceiveAsync(FakeFolder folder) => _copies.ReceiveAsync("key", folder.SendAsync, _folder["own"], default);

    private async Task<string> ContentsAsync(FakeFolder folder)
    {
        var received = await ReceiveAsync(folder);
        using (received.Use)
        {
            return $"{Contents(received)}; sent {string.Join(' ', folder.Sent)}";
        }
    }

    private static string Contents(ReceivedFolder folder) =>
        string.Join(' ', Directory.GetFiles(folder.Root).Order().Select(file => $"{Path.GetFileName(file)}={File.ReadAllText(file)}"));
}
