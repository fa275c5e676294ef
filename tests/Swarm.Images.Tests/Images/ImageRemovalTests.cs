using Swarm.Images.Images;

namespace Swarm.Images.Tests.Images;

public sealed class ImageRemovalTests
{
    [Fact]
    public async Task Removing_the_last_name_deletes_the_image()
    {
        using var fixture = await ImageFixture.OpenAsync();
        var image = await fixture.LoadBusyboxAsync();
        fixture.Images.Tag("busybox", ImageReference.Parse("other:1"));

        Assert.Equal([new ImageDeletion(Untagged: "busybox:latest")], fixture.Images.Remove("busybox", false, true, fixture));
        Assert.Equal(
            [new(Untagged: "other:1"), new(Deleted: image.Id), new ImageDeletion(Deleted: image.DiffIds[0])],
            fixture.Images.Remove("other:1", false, true, fixture)
        );

        Assert.Equal(0, fixture.Blobs);
        Assert.Empty(Directory.GetDirectories(fixture.Folder["data/layers"]));
        var error = Assert.Throws<EngineException>(() => fixture.Images.Remove("busybox", false, true, fixture));
        Assert.Equal((404, "No such image: busybox:latest"), (error.Status, error.Message));
    }

    [Fact]
    public async Task Removing_by_id_with_several_repositories_requires_force()
    {
        using var fixture = await ImageFixture.OpenAsync();
        var image = await fixture.LoadBusyboxAsync();
        fixture.Images.Tag("busybox", ImageReference.Parse("other:1"));
        var error = Assert.Throws<EngineException>(() => fixture.Images.Remove(image.Id, false, true, fixture));
        Assert.Equal(409, error.Status);
        Assert.EndsWith("(must be forced) - image is referenced in multiple repositories", error.Message);
        Assert.Equal(4, fixture.Images.Remove(image.Id, true, true, fixture).Count);
        Assert.Empty(fixture.Images.List());
    }

    [Fact]
    public async Task Image_of_a_running_container_cannot_be_deleted()
    {
        using var fixture = await ImageFixture.OpenAsync();
        var image = await fixture.LoadBusyboxAsync();
        fixture.Users.Add(new ImageUser(new string('c', 64), Running: true, "busybox"));
        Assert.Equal(
            $"conflict: unable to remove repository reference \"busybox\" (must force) - container cccccccccccc is using "
                + $"its referenced image {image.Id[7..19]}",
            Assert.Throws<EngineException>(() => fixture.Images.Remove("busybox", false, true, fixture)).Message
        );
        Assert.EndsWith(
            "(cannot be forced) - image is being used by running container cccccccccccc",
            Assert.Throws<EngineException>(() => fixture.Images.Remove(image.Id, true, true, fixture)).Message
        );

        // Conflicts that force cannot override are reported first.
        fixture.Images.Tag("busybox", ImageReference.Parse("other"));
        Assert.Contains(
            "cannot be forced",
            Assert.Throws<EngineException>(() => fixture.Images.Remove(image.Id, false, true, fixture)).Message
        );
        fixture.Images.Remove("other", false, true, fixture);

        // With force, the name is removed but the image is kept.
        Assert.Equal([new ImageDeletion(Untagged: "busybox:latest")], fixture.Images.Remove("busybox", true, true, fixture));
        Assert.NotNull(fixture.Images.Find(image.Id));
        Assert.Empty(fixture.Images.Prune(all: true, _ => true, fixture).Deleted);
    }

    [Fact]
    public async Task Layers_of_a_stopped_container_outlive_its_image()
    {
        using var fixture = await ImageFixture.OpenAsync();
        var image = await fixture.LoadBusyboxAsync();
        fixture.Local.Rootfs.Create("c", image.DiffIds);
        fixture.Users.Add(new ImageUser("c", Running: false, "busybox"));
        Assert.Contains(
            "stopped container c",
            Assert.Throws<EngineException>(() => fixture.Images.Remove(image.Id, false, true, fixture)).Message
        );

        fixture.Images.Remove(image.Id, true, true, fixture);
        await fixture.RestartAsync();

        Assert.Null(fixture.Images.Find(image.Id));
        Assert.True(File.Exists(Path.Combine(fixture.Local.Rootfs.Mount("c"), "bin/sh")));
        fixture.Local.Rootfs.Remove("c");
        await fixture.RestartAsync();
        Assert.Empty(Directory.GetDirectories(fixture.Folder["data/layers"]));
    }

    [Fact]
    public async Task Prune_deletes_unused_images_and_reports_the_freed_bytes()
    {
        using var fixture = await ImageFixture.OpenAsync();
        var image = await fixture.LoadBusyboxAsync();
        var packed = fixture.Images.Blobs.All().Max(fixture.Images.Blobs.SizeOf);
        Assert.Empty(fixture.Images.Prune(all: false, _ => true, fixture).Deleted);
        var (deleted, bytes) = fixture.Images.Prune(all: true, _ => true, fixture);
        Assert.Contains(new ImageDeletion(Deleted: image.Id), deleted);
        Assert.Equal(image.Size + packed, bytes);
    }

    [Fact]
    public async Task Prune_keeps_the_last_tag_of_a_used_image()
    {
        using var fixture = await ImageFixture.OpenAsync();
        await fixture.LoadBusyboxAsync();
        fixture.Images.Tag("busybox", ImageReference.Parse("busybox:a"));
        fixture.Images.Tag("busybox", ImageReference.Parse("busybox:z"));
        fixture.Users.Add(new ImageUser("c", Running: false, "busybox"));
        Assert.Equal(
            [new(Untagged: "busybox:a"), new ImageDeletion(Untagged: "busybox:latest")],
            fixture.Images.Prune(all: true, _ => true, fixture).Deleted
        );
        Assert.NotNull(fixture.Images.Find("busybox:z"));
    }

    [Fact]
    public async Task Tag_can_be_moved_and_requires_an_existing_image()
    {
        using var fixture = await ImageFixture.OpenAsync();
        var image = await fixture.LoadBusyboxAsync();
        fixture.Images.Tag("busybox", ImageReference.Parse("moving:1"));
        Assert.Equal(image.Id, fixture.Images.Find("moving:1")!.Id);
        var error = Assert.Throws<EngineException>(() => fixture.Images.Tag("nobody", ImageReference.Parse("moving:1")));
        Assert.Equal(404, error.Status);
    }
}
