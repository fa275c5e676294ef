using Swarm.Builder;
using Swarm.Builder.Tests;
using Swarm.BuildKit.Builds;
using Swarm.BuildKit.Protocol;
using Swarm.BuildKit.Services;
using Swarm.BuildKit.Sessions;
using Swarm.Engine.Containers.Wire;
using Swarm.Images.Images;
using static Swarm.BuildKit.Tests.PlatformFixture;

namespace Swarm.BuildKit.Tests;

public sealed class CacheImportTests
{
    [Theory]
    [InlineData("max", 0)]
    [InlineData("min", 3)]
    public async Task Empty_node_takes_from_a_registry_the_stages_that_the_mode_exports(string mode, int commands)
    {
        using var first = await BuildFixture.OpenAsync();
        using var second = await BuildFixture.OpenAsync();
        await using var registry = await LocalRegistry.StartAsync();
        var cache = ImageReference.Parse($"{registry.Host}/cache:1");
        var request = Named("app");
        request.Cache = new CacheOptions
        {
            Exports =
            {
                new CacheEntry { Type = "registry", Attrs = { ["ref"] = cache.Canonical, ["mode"] = mode } },
            },
        };
        await first.ExportAsync(request);

        var import = await CacheImport.OfRegistryAsync(second.Images.Images, cache, null, default);
        await second.ExportAsync(Named("app"), Both with { CacheImports = [import] });
        Assert.Equal(commands, second.Commands.Count);
        Assert.Equal(commands == 0, first.Images.Images.Find("app", Foreign)!.Id == second.Images.Images.Find("app", Foreign)!.Id);
    }

    [Fact]
    public async Task Image_provides_its_steps_up_to_the_first_change()
    {
        using var first = await BuildFixture.OpenAsync();
        using var second = await BuildFixture.OpenAsync();
        var image = await first.BuildAsync("FROM busybox\nRUN echo a >/a\nENV X=1\nRUN echo $X >/b\nRUN echo c >/c");
        var options = new BuildOptions { CacheImports = [await ImportAsync(first, second, image)] };

        var changed = await second.BuildAsync("FROM busybox\nRUN echo a >/a\nENV X=2\nRUN echo $X >/b\nRUN echo c >/c", options);
        Assert.Equal(["/bin/sh -c echo $X >/b", "/bin/sh -c echo c >/c"], second.Commands);
        Assert.Equal("a\n2", second.Run(changed, "cat /a /b"));
    }

    [Fact]
    public async Task Step_runs_if_its_cached_layer_is_damaged()
    {
        const string dockerfile = "FROM busybox\nRUN echo a >/a";
        using var first = await BuildFixture.OpenAsync();
        using var second = await BuildFixture.OpenAsync();
        var image = await first.BuildAsync(dockerfile);
        var import = await ImportAsync(first, second, image, damaged: image.DiffIds[^1]);
        var failures = new List<Exception>();
        import.Failed = failure =>
        {
            failures.Add(failure);
            return Task.CompletedTask;
        };

        var built = await second.BuildAsync(dockerfile, new BuildOptions { CacheImports = [import] });
        Assert.IsType<InvalidDataException>(Assert.Single(failures));
        Assert.Single(second.Commands);
        Assert.Equal("a", second.Run(built, "cat /a"));
    }

    /// <summary>Both bases have the same layer and a history without a command.</summary>
    [Fact]
    public async Task Imported_bases_with_different_configurations_share_no_step()
    {
        const string dockerfile = "FROM base\nRUN echo $X >/x\nRUN true";
        using var first = await BuildFixture.OpenAsync();
        using var second = await BuildFixture.OpenAsync();
        foreach (var (fixture, value) in new[] { (first, "1"), (second, "2") })
        {
            fixture.Images.Time.Advance(TimeSpan.FromHours(fixture == first ? 0 : 1));
            var commit = new ImageCommit
            {
                ParentId = "busybox",
                Config = new ContainerConfig { Env = ["PATH=/bin", "X=" + value] },
                Name = ImageReference.Parse("base"),
            };
            await fixture.Images.Images.CommitAsync(commit, default);
        }

        var import = await ImportAsync(first, second, await first.BuildAsync(dockerfile));
        Assert.Equal("2", second.Run(await second.BuildAsync(dockerfile, new BuildOptions { CacheImports = [import] }), "cat /x"));
    }

    [Fact]
    public async Task Local_source_provides_at_most_256_images()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var name = KeepIndex(fixture, await CommitAsync(fixture, count: 257, padding: 0));
        Assert.Equal(256, CacheImport.OfLocal(fixture.Images.Images, name)?.Images.Count);
    }

    [Fact]
    public async Task Local_source_with_too_large_configurations_is_not_used()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var name = KeepIndex(fixture, await CommitAsync(fixture, count: 5, padding: 7 << 20));
        Assert.Contains("33554432", Assert.Throws<InvalidDataException>(() => CacheImport.OfLocal(fixture.Images.Images, name)).Message);
    }

    [Fact]
    public async Task Exported_cache_has_no_more_images_than_the_built_in_registry_accepts()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var index = new MemoryStream();
        using var registry = new ScriptedRegistry(
            async (request, response) =>
            {
                await request.InputStream.CopyToAsync(request.Url!.AbsolutePath == "/v2/cache/manifests/1" ? index : Stream.Null);
                await ScriptedRegistry.SendAsync(response, [], request.HttpMethod == "PUT" ? 201 : 200);
            }
        );
        var (images, ids) = (fixture.Images.Images, await CommitAsync(fixture, count: 251, padding: 0));
        var cache = ImageReference.Parse($"{registry.Host}/cache:1");
        var export = new CacheEntry { Type = "registry", Attrs = { ["ref"] = cache.Canonical, ["mode"] = "max" } };

        await new BuildOutputs(fixture.Builder(), images, new ClientSessions(TimeProvider.System)).WriteAsync(
            new BuildJob("a", TimeProvider.System),
            new SolveRequest { Cache = new CacheOptions { Exports = { export } } },
            new BuildOutcome([new BuiltImage(ids[0], ImagePlatform.Own, ids, [])]),
            default
        );

        Assert.Equal(250, Registry.Manifest.Parse(index.ToArray()).Manifests?.Count);
    }

    /// <summary>Returns the ids of different images without layers.</summary>
    private static async Task<List<string>> CommitAsync(BuildFixture fixture, int count, int padding)
    {
        var ids = new List<string>();
        while (ids.Count < count)
        {
            var commit = new ImageCommit { Config = new() { Cmd = [$"{ids.Count}", new string('x', padding)] } };
            ids.Add((await fixture.Images.Images.CommitAsync(commit, default)).Id);
        }

        return ids;
    }

    private static ImageReference KeepIndex(BuildFixture fixture, List<string> ids)
    {
        var name = ImageReference.Parse("cache:1");
        using var export = new ImageExport(fixture.Images.Images);
        export.Keep(export.AddIndex(ids.Select(id => export.AddImage(id))), [name]);
        return name;
    }

    private static Task<CacheImport> ImportAsync(BuildFixture from, BuildFixture to, Image image, string damaged = "") =>
        CacheImport.OfBlobsAsync(
            to.Images.Images,
            from.Images.Images.State.Find(image.Id)!.ManifestDigest,
            (blob, receive, _) =>
            {
                var content = from.Images.Local.Blobs.Read(blob, int.MaxValue);
                content[0] ^= (byte)(blob.ToString() == damaged ? 1 : 0);
                receive(content);
                return Task.CompletedTask;
            },
            default
        );
}
