using System.IO.Compression;
using System.Text;
using Swarm.Engine.Containers.Wire;
using Swarm.Images.Archives;
using Swarm.Images.Events;
using Swarm.Images.Images;
using Swarm.Registry;

namespace Swarm.Images.Tests.Images;

public sealed class ImageStoreTests
{
    [Fact]
    public async Task Archive_of_another_platform_is_not_loaded()
    {
        using var fixture = await ImageFixture.OpenAsync();
        var other = ImagePlatform.Parse(ImagePull.Architecture == "arm64" ? "linux/amd64" : "linux/arm64");
        await using (var file = File.OpenRead(fixture.BusyboxArchive()))
        {
            var error = await Assert.ThrowsAsync<EngineException>(() => fixture.Images.LoadAsync(file, default, other));
            Assert.Equal(404, error.Status);
        }

        Assert.Empty(fixture.Images.List());
        Assert.Equal(0, fixture.Blobs);
        await using var again = File.OpenRead(fixture.BusyboxArchive());
        Assert.Single(await fixture.Images.LoadAsync(again, default, ImagePlatform.Own));
    }

    [Fact]
    public async Task Loaded_image_is_found_by_name_and_id()
    {
        using var fixture = await ImageFixture.OpenAsync();
        var image = await fixture.LoadBusyboxAsync();

        Assert.Equal("busybox:latest", Assert.Single(image.RepoTags));
        foreach (
            var name in new[]
            {
                "busybox",
                "busybox:latest",
                "docker.io/library/busybox",
                image.Id,
                image.Id[7..],
                image.Id[7..19],
                image.Id[..19],
            }
        )
        {
            Assert.Equal(image.Id, fixture.Images.Find(name)?.Id);
        }

        Assert.Null(fixture.Images.Find("busybox:other"));
        Assert.Null(fixture.Images.Find("busybo"));
        Assert.Equal("sh", Assert.Single(image.Config.Cmd));
        fixture.Local.Rootfs.Create("c", image.DiffIds);
        var root = fixture.Local.Rootfs.Mount("c");
        Assert.Equal("hello\n", Tar.Run("chroot", root, "/bin/sh", "-c", "echo hello > /tmp/x && /bin/cat /tmp/x"));
        Assert.Equal("root\n", Tar.Run("chroot", root, "/usr/bin/env", "PATH=/bin", "id", "-un"));
    }

    [Fact]
    public async Task Busybox_archive_is_reproducible()
    {
        using var fixture = await ImageFixture.OpenAsync();
        var first = File.ReadAllBytes(fixture.BusyboxArchive());
        Assert.Equal(first, File.ReadAllBytes(fixture.BusyboxArchive()));
        Assert.Throws<InvalidDataException>(() => BusyboxImage.Write(new MemoryStream(), "/bin/ls", "x"));
    }

    [Fact]
    public async Task Saved_images_keep_their_id_and_names()
    {
        using var here = await ImageFixture.OpenAsync();
        using var there = await ImageFixture.OpenAsync();
        var image = await here.LoadBusyboxAsync();
        here.Images.Tag("busybox", ImageReference.Parse("localhost:5000/a/b:tag"));
        here.Images.Tag("busybox", ImageReference.Parse("busybox:other"));
        var archive = new MemoryStream();
        here.Images.Events = new EventBus(here.Time);
        using var events = here.Images.Events.Subscribe();
        here.Images.Save(["busybox", "localhost:5000/a/b:tag"], platform: null).WriteTo(archive, default);
        archive.Position = 0;
        Assert.True(events.Live.TryRead(out var published));
        Assert.Equal(("save", image.Id), (published!.Action, published.Actor.ID));

        var loaded = await there.Images.LoadAsync(archive, default);

        Assert.Equal(["busybox:latest", "busybox:other", "localhost:5000/a/b:tag"], loaded.Select(one => one.Reference));
        Assert.Equal(image.Id, there.Images.Find("busybox")!.Id);
    }

    [Fact]
    public async Task Loading_restores_parents_and_reports_renamed_images()
    {
        using var here = await ImageFixture.OpenAsync();
        using var there = await ImageFixture.OpenAsync();
        var parent = await here.LoadBusyboxAsync();
        var made = await here.Images.CommitAsync(
            new ImageCommit
            {
                ParentId = parent.Id,
                Config = new ContainerConfig(),
                Name = ImageReference.Parse("made"),
            },
            default
        );
        var archive = new MemoryStream();
        here.Images.Save(["made", "busybox"], platform: null).WriteTo(archive, default);
        archive.Position = 0;
        var other = await there.LoadBusyboxAsync("made");
        var lone = await there.Images.CommitAsync(
            new ImageCommit { Config = new ContainerConfig(), Name = ImageReference.Parse("made") },
            default
        );

        var loaded = await there.Images.LoadAsync(archive, default);

        Assert.Equal([new LoadedImage(made.Id, "made:latest", lone.Id), new LoadedImage(parent.Id, "busybox:latest")], loaded);
        Assert.Equal((parent.Id, ""), (there.Images.Find("made")!.Parent, there.Images.Find("busybox")!.Parent));
    }

    [Fact]
    public async Task Image_that_is_removed_before_its_save_begins_is_not_found()
    {
        using var fixture = await ImageFixture.OpenAsync();
        await fixture.LoadBusyboxAsync();
        var saver = fixture.Images.Save(["busybox"], platform: null);
        fixture.Images.Remove("busybox", false, true, fixture);
        var refusal = Assert.ThrowsAny<EngineException>(() => saver.WriteTo(Stream.Null, default));
        Assert.StartsWith("No such image", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Saved_configuration_has_the_creation_time_of_the_image()
    {
        using var fixture = await ImageFixture.OpenAsync();
        var busybox = await fixture.LoadBusyboxAsync();
        var made = await fixture.Images.CommitAsync(new ImageCommit { ParentId = busybox.Id, Config = new ContainerConfig() }, default);
        var archive = new MemoryStream();
        fixture.Images.Save([made.Id], platform: null).WriteTo(archive, default);
        archive.Position = 0;
        var entry = Tar.Read(archive).Single(entry => entry.NameText == "blobs/sha256/" + made.Id[7..]);
        Assert.Equal(made.Created!.Value.ToUnixTimeSeconds(), entry.Modified.Seconds);
    }

    [Fact]
    public async Task Compressed_archive_and_OCI_layout_are_loaded()
    {
        using var fixture = await ImageFixture.OpenAsync();
        var archive = fixture.BusyboxArchive();
        LocalRegistry.Skopeo("copy", $"docker-archive:{archive}", $"oci-archive:{fixture.Folder["oci.tar"]}:docker.io/library/busybox:oci");
        var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Fastest, leaveOpen: true))
        {
            gzip.Write(File.ReadAllBytes(archive));
        }

        compressed.Position = 0;
        Assert.Equal("busybox:latest", Assert.Single(await fixture.Images.LoadAsync(compressed, default)).Reference);
        Assert.Equal(
            "busybox:oci",
            Assert.Single(await fixture.Images.LoadAsync(File.OpenRead(fixture.Folder["oci.tar"]), default)).Reference
        );
        Assert.Equal(Assert.Single(fixture.Images.Find("busybox")!.DiffIds), Assert.Single(fixture.Images.Find("busybox:oci")!.DiffIds));
    }

    [Fact]
    public async Task Images_and_names_survive_a_restart()
    {
        using var fixture = await ImageFixture.OpenAsync();
        var image = await fixture.LoadBusyboxAsync();
        fixture.Images.Tag("busybox", ImageReference.Parse("mine:1"));
        await fixture.RestartAsync();
        Assert.Equal(["busybox:latest", "mine:1"], fixture.Images.Find(image.Id)!.RepoTags.AsEnumerable());
        Assert.Equal(image.Size, fixture.Images.Find("mine:1")!.Size);
    }

    [Fact]
    public async Task Missing_layer_is_restored_at_startup()
    {
        using var fixture = await ImageFixture.OpenAsync();
        var image = await fixture.LoadBusyboxAsync();
        Tree.Delete(Directory.GetDirectories(fixture.Folder["data/layers"]).Single());
        await fixture.RestartAsync();
        fixture.Local.Rootfs.Create("c", fixture.Images.Find(image.Id)!.DiffIds);
        Assert.True(File.Exists(Path.Combine(fixture.Local.Rootfs.Mount("c"), "bin/sh")));
    }

    [Fact]
    public async Task Unreadable_layer_is_restored_at_startup()
    {
        using var fixture = await ImageFixture.OpenAsync();
        var image = await fixture.LoadBusyboxAsync();
        var file = Path.Combine(Directory.GetDirectories(fixture.Folder["data/layers"]).Single(), "layer.json");
        File.Delete(file);
        Directory.CreateDirectory(file);
        await fixture.RestartAsync();
        await fixture.RestartAsync();
        fixture.Local.Rootfs.Create("c", fixture.Images.Find(image.Id)!.DiffIds);
        Assert.True(File.Exists(Path.Combine(fixture.Local.Rootfs.Mount("c"), "bin/sh")));
        Assert.Single(Directory.GetDirectories(fixture.Folder["data/layers"]));
    }

    [Fact]
    public async Task Image_with_a_corrupt_blob_is_ignored_and_can_be_loaded_again()
    {
        using var fixture = await ImageFixture.OpenAsync();
        var image = await fixture.LoadBusyboxAsync();
        File.WriteAllText(fixture.Folder["data/blobs/sha256/" + image.Id[7..]], "damaged");
        await fixture.RestartAsync();
        Assert.Null(fixture.Images.Find("busybox"));
        Assert.Equal(image.Id, (await fixture.LoadBusyboxAsync()).Id);
        await fixture.RestartAsync();
        Assert.NotNull(fixture.Images.Find("busybox"));
    }

    [Theory]
    [InlineData(0)] // the manifest
    [InlineData(1)] // the configuration
    public async Task Image_with_a_directory_in_place_of_a_blob_is_ignored_and_can_be_loaded_again(int blob)
    {
        using var fixture = await ImageFixture.OpenAsync();
        await fixture.LoadBusyboxAsync();
        var path = fixture.Folder["data/blobs/sha256/" + fixture.Images.State.Find("busybox")!.Blobs.ElementAt(blob).Hex];
        File.Delete(path);
        Directory.CreateDirectory(Path.Combine(path, "sub"));
        await fixture.RestartAsync();
        Assert.Null(fixture.Images.Find("busybox"));
        await fixture.LoadBusyboxAsync();
        await fixture.RestartAsync();
        Assert.NotNull(fixture.Images.Find("busybox"));
    }

    [Fact]
    public async Task Prune_deletes_leftovers_of_interrupted_pulls_but_not_leased_content()
    {
        using var fixture = await ImageFixture.OpenAsync();
        await fixture.LoadBusyboxAsync();
        var (before, blobs) = (fixture.Images.LeftoversSize, fixture.Blobs);
        var store = fixture.Local.Blobs;
        var (cut, running) = (store.Write("of a load that was cut"u8), store.Write("of a running pull"u8));
        File.WriteAllText(store.PartialPath(Digest.Of("cut"u8)), "half");
        File.WriteAllText(store.PartialPath(Digest.Of("running"u8)), "half");
        Digest[] held = [running, Digest.Of("running"u8)];
        store.Lease(held);
        var bytes = store.SizeOf(cut) + "half".Length;
        Assert.Equal(before + bytes, fixture.Images.LeftoversSize);
        Assert.Equal(0, fixture.Images.PruneLeftovers(fixture.Time.GetUtcNow() - TimeSpan.FromHours(1)));
        Assert.Equal(bytes, fixture.Images.PruneLeftovers(DateTimeOffset.MaxValue));
        Assert.Equal((blobs + 1, before), (fixture.Blobs, fixture.Images.LeftoversSize));
        Assert.True(store.Contains(running) && File.Exists(store.PartialPath(held[1])));
        store.Release(held);
        Assert.NotEqual(0, fixture.Images.PruneLeftovers(DateTimeOffset.MaxValue));
        Assert.Equal(blobs, fixture.Blobs);
    }

    [Fact]
    public async Task Shared_size_counts_layers_of_several_images()
    {
        using var fixture = await ImageFixture.OpenAsync();
        var parent = await fixture.LoadBusyboxAsync();
        Assert.Equal((0, false), (fixture.Images.SharedSize(parent.Id), parent.HasChildren));
        var commit = new ImageCommit
        {
            ParentId = parent.Id,
            Config = new ContainerConfig(),
            Name = ImageReference.Parse("child"),
        };
        var child = await fixture.Images.CommitAsync(commit, default);
        Assert.Equal((parent.Size, true), (fixture.Images.SharedSize(child.Id), fixture.Images.Find(parent.Id)!.HasChildren));
        fixture.Images.Remove("child", force: false, prune: false, fixture);
        Assert.Equal((0, false), (fixture.Images.SharedSize(parent.Id), fixture.Images.Find(parent.Id)!.HasChildren));
    }

    [Fact]
    public async Task Unreferenced_blobs_are_deleted_after_a_day()
    {
        using var fixture = await ImageFixture.OpenAsync();
        await fixture.LoadBusyboxAsync();
        var needed = fixture.Blobs;
        fixture.Local.Blobs.Write("of a pull that was cut"u8);
        await fixture.RestartAsync();
        Assert.Equal(needed + 1, fixture.Blobs);
        fixture.Time.Advance(TimeSpan.FromHours(25));
        await fixture.RestartAsync();
        Assert.Equal(needed, fixture.Blobs);
        Assert.NotNull(fixture.Images.Find("busybox"));
    }

    [Fact]
    public async Task Truncated_archive_is_rejected_and_leaves_nothing()
    {
        using var fixture = await ImageFixture.OpenAsync();
        var archive = File.ReadAllBytes(fixture.BusyboxArchive());
        var error = await Assert.ThrowsAsync<EngineException>(() =>
            fixture.Images.LoadAsync(new MemoryStream(archive, 0, 1_000_000), default)
        );
        Assert.Equal((400, "unexpected EOF: the tar archive is truncated"), (error.Status, error.Message));
        Assert.Empty(Directory.GetFiles(fixture.Folder["data/blobs"], "*", SearchOption.AllDirectories));
        Assert.Empty(fixture.Images.List());
    }

    [Theory]
    [InlineData("""[{"Config":"config.json","RepoTags":["x"],"Layers":["missing/layer.tar"]}]""")]
    [InlineData("""[{"Config":"../../../etc/passwd","RepoTags":["x"],"Layers":[]}]""")]
    [InlineData("""[{"Config":"config.json","RepoTags":["NOT A NAME"],"Layers":["layer"]}]""")]
    [InlineData("""[{"Config":"config.json","Layers":[]}]""")]
    [InlineData("""[{"Config":"config.json","Layers":["layer"]}]""")]
    [InlineData("""[{"Layers":["layer"]}]""")]
    [InlineData("""[{"Config":null,"Layers":[null]}]""")]
    [InlineData("[null]")]
    [InlineData("{}")]
    public async Task Inconsistent_archive_is_rejected_and_leaves_nothing(string manifest)
    {
        using var fixture = await ImageFixture.OpenAsync();
        var config = $$"""{"os":"linux","rootfs":{"type":"layers","diff_ids":["sha256:{{new string('0', 64)}}"] } }""";
        var archive = Tar.Of(Tar.File("config.json", config), Tar.File("layer", "no layer"), Tar.File("manifest.json", manifest));
        Assert.Equal(400, (await Assert.ThrowsAsync<EngineException>(() => fixture.Images.LoadAsync(archive, default))).Status);
        Assert.Equal(0, fixture.Blobs);
        Assert.Empty(Directory.GetDirectories(fixture.Folder["data/layers"]));
    }

    [Fact]
    public async Task File_that_is_not_an_archive_is_rejected()
    {
        using var fixture = await ImageFixture.OpenAsync();
        var archive = new MemoryStream(Encoding.ASCII.GetBytes(new string('x', 5000)));
        Assert.Equal(400, (await Assert.ThrowsAsync<EngineException>(() => fixture.Images.LoadAsync(archive, default))).Status);
    }
}
