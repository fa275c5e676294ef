using Swarm.Images.Images;

namespace Swarm.Images.Tests.Images;

public sealed class UnrecordedTagTests
{
    [Fact]
    public async Task Tag_stays_unrecorded_across_a_restart_and_if_it_is_set_again_meanwhile()
    {
        using var fixture = await ImageFixture.OpenAsync();
        await fixture.LoadBusyboxAsync("app");
        const string sample = "\"UnrecordedTags\":[\"docker.io/library/app:latest\"]";
        var file = Directory.GetFiles(fixture.Data(""), "images.json", SearchOption.AllDirectories).Single();
        Assert.Contains(sample, string.Concat(File.ReadAllText(file).Split()), StringComparison.Ordinal);

        await fixture.RestartAsync();
        var earlier = fixture.Images.State.UnrecordedTags;
        Assert.Single(earlier);
        fixture.Images.Tag("app", ImageReference.Parse("app"));
        fixture.Images.MarkRecorded(earlier);
        Assert.Single(fixture.Images.State.UnrecordedTags);

        fixture.Images.MarkRecorded(fixture.Images.State.UnrecordedTags);
        await fixture.RestartAsync();
        Assert.Empty(fixture.Images.State.UnrecordedTags);
    }
}
