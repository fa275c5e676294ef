namespace Swarm.Builder.Tests;

/// <summary>Cache mounts that start with the files of a stage.</summary>
public sealed class CacheSeedTests
{
    [Fact]
    public async Task Cache_starts_with_its_source_and_starts_again_when_that_changes()
    {
        using var fixture = await BuildFixture.OpenAsync();
        Assert.Equal("one a 7:8 5 700", await BuildAsync("one", "a"));
        Assert.Equal("one a b 7:8 5 700", await BuildAsync("one", "b"));
        Assert.Equal("two b 7:8 5 700", await BuildAsync("two", "b"));

        async Task<string> BuildAsync(string seed, string added) =>
            fixture.Run(
                await fixture.BuildAsync(
                    $"""
                    FROM busybox AS seed
                    RUN mkdir /s && echo {seed} >/s/f && chown 7:8 /s/f
                    FROM busybox
                    RUN --mount=type=cache,target=/c,from=seed,source=/s,uid=5,mode=700 \
                        echo {added} >>/c/f && echo $(cat /c/f) $(stat -c %u:%g /c/f) $(stat -c '%u %a' /c) >/seen
                    """,
                    new BuildOptions { Session = new FakeSession() }
                ),
                "cat /seen"
            );
    }

    [Theory]
    [InlineData("/none", "\"/none\": not found")]
    [InlineData("/bin/sh", "the source \"/bin/sh\" of a cache mount is not a directory")]
    public async Task Source_must_be_a_directory(string source, string message)
    {
        using var fixture = await BuildFixture.OpenAsync();
        var error = await fixture.GetErrorAsync($"FROM busybox\nRUN --mount=type=cache,target=/c,from=busybox,source={source} true\n");
        Assert.Equal((400, message), (error.Status, error.Message));
        Assert.Empty(fixture.Builder().Caches.List());
    }
}
