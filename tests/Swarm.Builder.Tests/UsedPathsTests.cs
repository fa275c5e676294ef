using Swarm.Images.Dockerfiles;

namespace Swarm.Builder.Tests;

/// <summary>Which paths of a context the client is asked for. <c>null</c> stands for all.</summary>
public sealed class UsedPathsTests
{
    [Theory]
    [InlineData("COPY b /x/../a ./c/ /to/\nADD [\"d\", \"/to\"]", "a b c d")]
    [InlineData("COPY package*.json target/*.jar $TO/", "package*.json target/*.jar")]
    [InlineData("COPY a /\nCOPY --from=other . /\nADD https://example.com/x /\nCOPY <<E /\n.\nE", "a")]
    [InlineData("RUN --mount=source=a,target=/a --mount=type=cache,id=$ID,target=/c --mount=from=other,target=/o true", "a")]
    [InlineData("COPY a /\nCOPY . /", null)]
    [InlineData("COPY a /\nCOPY b/.. /", null)]
    [InlineData("COPY a /\nRUN --mount=target=/src true", null)]
    [InlineData("COPY a /\nRUN --mount=from=$FROM,source=b,target=/src true", null)]
    [InlineData("COPY a /\nRUN --mount=type=$TYPE,target=/src true", null)]
    [InlineData("COPY a/$NAME /", null)]
    [InlineData("COPY \"a b\" /", null)]
    [InlineData("COPY */a /", null)]
    [InlineData("COPY --parents a/** /", null)]
    public void Paths_of_the_context(string instructions, string? expected)
    {
        var file = DockerfileReader.Read("FROM scratch\n" + instructions);
        Assert.Equal(expected?.Split(' '), UsedPaths.Of(file.Instructions, file.Escape, from => from.Length == 0));
    }

    [Fact]
    public async Task Only_needed_stages_count_and_a_trigger_gets_the_whole_context()
    {
        using var fixture = await BuildFixture.OpenAsync();
        List<string> selections = [];
        var whole = new FakeFolder().With("a", "1").With("b", "2").AsContext().Local!;
        var source = whole with
        {
            Select = paths =>
            {
                selections.Add(string.Join(' ', paths));
                return new FakeFolder().With("a", "1").AsContext().Local!;
            },
        };
        const string dockerfile = """
            FROM busybox AS unused
            COPY . /
            FROM busybox AS base
            ONBUILD COPY b /
            FROM base
            COPY a /
            """;

        var image = await fixture.BuildAsync(
            dockerfile,
            new BuildOptions { Session = new FakeSession(), ContextFiles = new(Local: source) }
        );

        Assert.Equal(["a"], selections);
        Assert.Equal("12", fixture.Run(image, "cat /a /b"));
    }
}
