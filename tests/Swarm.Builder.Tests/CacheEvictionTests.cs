using Swarm.Engine.Containers.Wire;
using Swarm.Images.Archives;
using Swarm.Images.Images;

namespace Swarm.Builder.Tests;

/// <summary>Checks which steps go when the cache must shrink. Each RUN takes two megabytes: one unpacked, and one as its blob.</summary>
public sealed class CacheEvictionTests : IAsyncLifetime
{
    private const long Step = 2 << 20;

    private BuildFixture _fixture = null!;

    private ImageStore Images => _fixture.Images.Images;

    private BuildCache Cache => new(Images, _fixture.Builder(), _fixture.Images) { HasOnlyKnownSteps = true };

    public async ValueTask InitializeAsync() => _fixture = await BuildFixture.OpenAsync();

    public ValueTask DisposeAsync()
    {
        _fixture.Dispose();
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task Least_recently_used_build_goes_first_also_after_a_restart()
    {
        Image[] built = [await BuildAsync("a"), await BuildAsync("b"), await BuildAsync("c")];
        await BuildAsync("a");
        await BuildAsync("d", tag: "shop");
        await _fixture.Images.RestartAsync();

        ShrinkTo(steps: 2);

        Assert.Equal([true, false, true], built.Select(image => Images.Find(image.Id) is not null));
    }

    [Fact]
    public async Task Step_that_a_failed_build_has_used_outlasts_its_old_successor()
    {
        await BuildAsync("a b");
        await BuildAsync("c");
        _fixture.Images.Time.Advance(TimeSpan.FromMinutes(1));
        await Assert.ThrowsAsync<BuildFailedException>(() => _fixture.BuildAsync($"{Dockerfile("a")}RUN false\n"));

        ShrinkTo(steps: 1);

        await BuildAsync("a");
        Assert.Empty(_fixture.Commands);
    }

    [Fact]
    public async Task Steps_of_a_named_image_count_only_when_it_has_lost_its_name()
    {
        var first = await BuildAsync("a b", tag: "shop");
        Assert.Equal(0, StepsInCache);

        await BuildAsync("a c", tag: "shop");
        Assert.Equal(1, StepsInCache);
        Assert.Equal(1, ShrinkTo(steps: 0) / Step);
        Assert.Null(Images.Find(first.Id));
        Assert.Equal("/a /c", _fixture.Run(Images.Find("shop")!, "echo /?"));
    }

    [Fact]
    public async Task Commit_without_a_name_stays_with_the_steps_below_it()
    {
        var parent = await BuildAsync("a");
        var commit = await Images.CommitAsync(new ImageCommit { ParentId = parent.Id, Config = new ContainerConfig() }, default);

        Assert.Equal(0, ShrinkTo(steps: 0));

        Assert.Equal("/a", _fixture.Run(Images.Find(commit.Id)!, "echo /?"));
    }

    [Fact]
    public async Task Step_that_a_build_takes_after_it_was_chosen_stays()
    {
        var image = await BuildAsync("a");
        var chosen = Cache.List();
        using var pin = Images.Pin(image.Id);

        Assert.Empty(Cache.Remove(chosen).Gone);
    }

    [Fact]
    public async Task Images_and_cache_add_up_to_their_files()
    {
        await BuildAsync("a b", tag: "shop");
        await BuildAsync("a c", tag: "shop");
        var records = Cache.List();

        var counted = Cache.SizeOfImagesBeside(records) + records.Where(record => !record.IsShared).Sum(record => record.Size);

        Assert.InRange(TreeSize.Of(_fixture.Images.Data("")) - counted, 0, 100_000);
    }

    private long StepsInCache => Cache.List().Where(record => !record.IsShared).Sum(record => record.Size) / Step;

    private static string Dockerfile(string files) =>
        $"FROM busybox\n{string.Concat(files.Split(' ').Select(file => $"RUN yes {file} | head -c 1048576 >/{file}\n"))}";

    private long ShrinkTo(int steps) => new CachePrune(0, (steps * Step) + (Step / 2), 0).Run(Cache, _ => true).Bytes;

    /// <summary>The last step has no size, as in most images.</summary>
    private Task<Image> BuildAsync(string files, string? tag = null)
    {
        _fixture.Reset();
        _fixture.Images.Time.Advance(TimeSpan.FromMinutes(1));
        return _fixture.BuildAsync($"{Dockerfile(files)}CMD [\"sh\"]\n", new BuildOptions { Tags = tag is null ? [] : [tag] });
    }
}
