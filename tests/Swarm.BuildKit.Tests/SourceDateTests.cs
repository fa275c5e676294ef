using Swarm.Builder;
using Swarm.Builder.Tests;
using Swarm.BuildKit.Builds;
using Swarm.Images;
using Swarm.Images.Images;

namespace Swarm.BuildKit.Tests;

public sealed class SourceDateTests
{
    private const string Dockerfile = "FROM busybox\nCOPY old /\nRUN echo x >>/new\n";
    private static readonly DateTimeOffset Date = DateTimeOffset.FromUnixTimeSeconds(1_000_000_000);

    [Fact]
    public async Task Built_steps_get_the_date_and_the_base_image_keeps_its_own()
    {
        using var fixture = await OpenAsync();
        var images = fixture.Images.Images;
        var built = await fixture.BuildAsync(Dockerfile);

        var dated = await DateAsync(fixture, built, rewritesLayers: false);

        Assert.Equal(Date, dated.Created);
        Assert.Equal(built.DiffIds, dated.DiffIds.AsEnumerable());
        var history = images.History(dated.Id);
        Assert.Equal([Date, Date, .. images.History("busybox").Select(step => step.Created)], history.Select(step => step.Created));
        Assert.Equal(dated.Id, history[0].Id);
    }

    [Fact]
    public async Task Two_builds_with_rewritten_layers_give_the_same_image()
    {
        using var fixture = await OpenAsync();
        var first = await fixture.BuildAsync(Dockerfile);
        fixture.Images.Time.Advance(TimeSpan.FromDays(1));
        var second = await fixture.BuildAsync(Dockerfile, new BuildOptions { NoCache = true });
        Assert.NotEqual(first.Id, second.Id);

        var dated = await DateAsync(fixture, first, rewritesLayers: true);

        Assert.Equal(dated.Id, (await DateAsync(fixture, second, rewritesLayers: true)).Id);
        Assert.Equal(first.DiffIds[0], dated.DiffIds[0]);
        Assert.Equal("5\n1000000000", fixture.Run(dated, "stat -c %Y /old /new"));
    }

    [Fact]
    public async Task Dated_copy_is_not_taken_for_a_repetition_of_its_last_step()
    {
        using var fixture = await OpenAsync();
        var built = await fixture.BuildAsync(Dockerfile);
        var dated = await DateAsync(fixture, built, rewritesLayers: false);
        var options = new BuildOptions { CacheFrom = [dated.Id] };

        Assert.Equal("x\nx", fixture.Run(await fixture.BuildAsync(Dockerfile + "RUN echo x >>/new\n", options), "cat /new"));
    }

    [Theory]
    [InlineData("yesterday")]
    [InlineData("1.5")]
    [InlineData("999999999999")]
    public void Invalid_date_is_refused(string text)
    {
        var values = new Dictionary<string, string> { [SourceDate.Option] = text };
        Assert.Equal(400, Assert.Throws<EngineException>(() => SourceDate.Read(values, SourceDate.Option)).Status);
    }

    private static async Task<BuildFixture> OpenAsync() => (await BuildFixture.OpenAsync()).File("old", "", time: 5);

    private static async Task<Image> DateAsync(BuildFixture fixture, Image image, bool rewritesLayers)
    {
        var images = fixture.Images.Images;
        using var content = new ImageExport(images);
        return images.Find(
            await new ImageDating(images, content, Date, rewritesLayers).RunAsync(image.Id, images.Find("busybox")!.Id, default)
        )!;
    }
}
