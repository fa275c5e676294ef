using Swarm.Images;

namespace Swarm.Builder.Tests;

/// <summary>Checks which steps of a build are taken from the cache.</summary>
public sealed class BuildCacheTests
{
    [Fact]
    public async Task Cache_depends_on_content_and_mode_but_not_on_times()
    {
        using var fixture = await BuildFixture.OpenAsync();
        const string dockerfile = "FROM busybox\nCOPY f /f\nRUN cat /f > /g\n";
        var first = await fixture.File("f", "one", time: 5).BuildAsync(dockerfile);
        fixture.Reset();
        var same = await fixture.File("f", "one", time: 99).BuildAsync(dockerfile);
        Assert.Equal(first.Id, same.Id);
        Assert.Empty(fixture.Commands);
        Assert.Equal(2, fixture.Output.ToString().Split(" ---> Using cache\n").Length - 1);

        fixture.Reset();
        var other = await fixture.File("f", "two", time: 5).BuildAsync(dockerfile);
        Assert.Equal("two", fixture.Run(other, "cat /g"));
        fixture.Reset();
        var mode = await fixture.File("f", "two", mode: 0b111_101_101).BuildAsync(dockerfile);
        Assert.NotEqual(other.Id, mode.Id);
        fixture.Reset();
        fixture.Images.Time.Advance(TimeSpan.FromSeconds(1));
        Assert.NotEqual(
            mode.Id,
            (await fixture.File("f", "two", mode: 0b111_101_101).BuildAsync(dockerfile, new BuildOptions { NoCache = true })).Id
        );
        Assert.Single(fixture.Commands);
    }

    [Fact]
    public async Task Build_argument_affects_the_cache_only_after_its_declaration()
    {
        using var fixture = await BuildFixture.OpenAsync();
        const string dockerfile = "FROM busybox\nRUN echo before\nARG x\nRUN echo $x > /x\n";
        var one = await fixture.BuildAsync(dockerfile, new BuildOptions { Arguments = new Dictionary<string, string?> { ["x"] = "1" } });
        fixture.Reset();
        var two = await fixture.BuildAsync(dockerfile, new BuildOptions { Arguments = new Dictionary<string, string?> { ["x"] = "2" } });
        Assert.Equal(("1", "2"), (fixture.Run(one, "cat /x"), fixture.Run(two, "cat /x")));
        Assert.Single(fixture.Commands);
    }

    /// <summary>Foreign image histories can be forged (CVE-2024-24557).</summary>
    [Fact]
    public async Task Loaded_image_is_not_used_as_build_cache()
    {
        using var there = await BuildFixture.OpenAsync();
        using var here = await BuildFixture.OpenAsync();
        const string dockerfile = "FROM scratch\nCOPY f /f\nCOPY f /g\n";
        var theirs = await there.File("f", "f").BuildAsync(dockerfile, new BuildOptions { Tags = ["theirs"] });
        using var archive = new MemoryStream();
        there.Images.Images.Save([theirs.Id, theirs.Parent], platform: null).WriteTo(archive, default);
        archive.Position = 0;
        await here.Images.Images.LoadAsync(archive, default);
        await here.File("f", "f").BuildAsync(dockerfile);
        Assert.DoesNotContain("Using cache", here.Output.ToString());
    }

    [Fact]
    public async Task Cache_from_disables_other_cache_sources()
    {
        using var fixture = await BuildFixture.OpenAsync();
        const string dockerfile = "FROM busybox\nRUN touch /a\nRUN touch /b\n";
        var first = await fixture.BuildAsync(dockerfile, new BuildOptions { Tags = ["source"] });
        fixture.Reset();
        Assert.Equal(first.Id, (await fixture.BuildAsync(dockerfile, new BuildOptions { CacheFrom = ["source"] })).Id);
        fixture.Reset();
        await fixture.BuildAsync(dockerfile, new BuildOptions { CacheFrom = ["nosuch"] });
        Assert.Equal(2, fixture.Commands.Count);
    }

    [Fact]
    public async Task Identical_steps_of_parallel_stages_run_once()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var image = await fixture
            .File("f", "f\n")
            .BuildAsync(
                """
                FROM busybox AS one
                RUN echo a > /a
                COPY f /f
                RUN echo one > /one
                FROM busybox
                RUN echo a > /a
                COPY f /f
                RUN echo two > /two
                COPY --from=one /one /one
                """
            );
        Assert.Equal("a f one two", fixture.Run(image, "cat /a /f /one /two | xargs"));
        Assert.Equal(3, fixture.Commands.Count);
        Assert.Equal(3, fixture.Output.ToString().Split("Using cache").Length);
    }

    [Fact]
    public async Task Removing_an_image_deletes_its_unshared_build_steps()
    {
        using var fixture = await BuildFixture.OpenAsync();
        await fixture.BuildAsync("FROM busybox\nRUN touch /a\nRUN touch /b\n", new BuildOptions { Tags = ["one"] });
        await fixture.BuildAsync("FROM busybox\nRUN touch /a\nRUN touch /c\n", new BuildOptions { Tags = ["two"] });
        Assert.Equal(4, fixture.Images.Images.List().Count);
        fixture.Images.Images.Remove("one", false, true, fixture.Images);
        Assert.Equal(3, fixture.Images.Images.List().Count);
        await fixture.Images.RestartAsync();
        fixture.Images.Images.Remove("two", false, true, fixture.Images);
        Assert.Equal("busybox:latest", string.Join(' ', Assert.Single(fixture.Images.Images.List()).RepoTags));
        Assert.Contains(
            "dependent child images",
            Assert
                .Throws<EngineException>(() =>
                {
                    fixture.BuildAsync("FROM busybox\nRUN touch /a\n").GetAwaiter().GetResult();
                    fixture.Images.Images.Remove(fixture.Images.Images.Find("busybox")!.Id, true, true, fixture.Images);
                })
                .Message
        );
    }
}
