using Swarm.Images;
using Swarm.Images.Images;

namespace Swarm.Builder.Tests;

/// <summary>Builds for other platforms than the host's.</summary>
public sealed class PlatformTests
{
    private static readonly BuildOptions Foreign = new() { Platform = ImagePlatform.Parse("linux/s390x") };

    [Fact]
    public async Task Build_for_another_platform_copies_from_a_native_stage()
    {
        using var fixture = await BuildFixture.OpenAsync();
        await using var registry = await LocalRegistry.StartAsync();
        var name = ImageReference.Parse($"{registry.Host}/box:both");
        foreach (var (tag, options) in new[] { ("native", new BuildOptions()), ("foreign", Foreign) })
        {
            var pushed = name.WithTag(tag);
            await fixture.BuildAsync($"FROM scratch\nLABEL for={tag}\n", options with { Tags = [pushed.Canonical] });
            await fixture.Images.Images.PushAsync(pushed, allTags: false, null, null, default);
            fixture.Images.Images.Remove(pushed.Canonical, force: false, prune: true, fixture.Images);
        }

        await registry.PutIndexAsync("box", "both", ("foreign", "s390x"), ("native", ImagePull.Architecture));
        var here = await fixture.Images.Images.PullAsync(name.Canonical, null, null, default);

        var made = await fixture.BuildAsync(
            $"""
            FROM --platform=$BUILDPLATFORM busybox AS made
            ARG TARGETARCH
            RUN echo $TARGETARCH > /for
            FROM {name.Canonical}
            COPY --from=made /for /for
            """,
            Foreign
        );

        Assert.Equal(("s390x", "foreign"), (made.Architecture, made.Config.Labels["for"]));
        fixture.Images.Local.Rootfs.Create("c", made.DiffIds);
        Assert.Equal("s390x\n", File.ReadAllText(Path.Combine(fixture.Images.Local.Rootfs.Mount("c"), "for")));
        Assert.Equal(here.Id, fixture.Images.Images.Find(name.Canonical)!.Id);
        Assert.Equal((ImagePull.Architecture, "native"), (here.Architecture, here.Config.Labels["for"]));
    }

    [Fact]
    public async Task BuildKit_warns_about_a_local_base_of_another_platform()
    {
        using var fixture = await BuildFixture.OpenAsync();
        await fixture.BuildAsync("FROM scratch\nLABEL a=b\n", Foreign with { Tags = ["other"] });
        const string text = "FROM other\nLABEL c=d\n";
        var detail = $"Base image other was pulled with platform \"linux/s390x\", expected \"{ImagePlatform.Own}\" for current build";

        Assert.Equal([$"InvalidBaseImagePlatform 1: {detail}"], await WarningsAsync(text));
        Assert.Empty(await WarningsAsync("# check=skip=InvalidBaseImagePlatform\n" + text));
        Assert.Empty(await WarningsAsync("FROM --platform=s390x other AS s390x\nLABEL c=d\n"));
        var error = await Assert.ThrowsAsync<EngineException>(() => WarningsAsync("# check=error=true\n" + text));
        Assert.Equal("lint violation found for rules: InvalidBaseImagePlatform", error.Message);
        Assert.Equal(detail, Assert.Single(fixture.Builder().Describe(new BuildOptions { DockerfileText = text }).Warnings).Detail);

        async Task<string[]> WarningsAsync(string dockerfile)
        {
            var session = new FakeSession();
            await fixture.BuildAsync(dockerfile, new BuildOptions { Session = session });
            return [.. session.Warnings];
        }
    }

    [Fact]
    public async Task Only_BuildKit_builds_the_requested_platform_on_a_pulled_base_of_another_one()
    {
        using var fixture = await BuildFixture.OpenAsync();
        await using var registry = await LocalRegistry.StartAsync();
        var name = ImageReference.Parse($"{registry.Host}/box:1");
        await fixture.BuildAsync("FROM scratch\nLABEL a=b\n", new BuildOptions { Tags = [name.Canonical] });
        await fixture.Images.Images.PushAsync(name, allTags: false, null, null, default);
        fixture.Images.Images.Remove(name.Canonical, force: false, prune: true, fixture.Images);
        var text = $"FROM {name.Canonical}\nLABEL c=d\n";

        Assert.Equal(404, (await fixture.GetErrorAsync(text, Foreign)).Status);
        var session = new FakeSession();
        Assert.Equal("s390x", (await fixture.BuildAsync(text, Foreign with { Session = session })).Architecture);
        Assert.StartsWith("InvalidBaseImagePlatform 1:", Assert.Single(session.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Image_from_scratch_has_the_requested_platform()
    {
        using var fixture = await BuildFixture.OpenAsync();
        const string text = "FROM scratch\nCOPY f /\n";
        var own = await fixture.File("f", "f").BuildAsync(text);
        var foreign = await fixture.BuildAsync(text, Foreign);
        Assert.Equal((ImagePull.Architecture, "s390x"), (own.Architecture, foreign.Architecture));
        Assert.Equal(own.Id, (await fixture.BuildAsync(text)).Id);
        Assert.Equal("windows", (await fixture.BuildAsync(text, new BuildOptions { Platform = ImagePlatform.Parse("windows/amd64") })).Os);
    }
}
