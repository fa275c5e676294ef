using Microsoft.Extensions.Logging.Abstractions;
using Swarm.Daemon.Images;
using Swarm.Images.Images;
using Swarm.Registry;
using Swarm.Testing;

namespace Swarm.Daemon.Tests;

public sealed class TaskImagesTests
{
    [Theory]
    [InlineData("""{"CleansUp":true,"Needed":[],"Pulled":{"ID":["app:latest"]}}""", false)]
    [InlineData("""{"CleansUp":true,"Needed":["app"],"Pulled":{"ID":["app:latest"]}}""", true)]
    [InlineData("""{"CleansUp":true,"Needed":[],"Pulled":{"ID":[]}}""", true)]
    [InlineData("""{"CleansUp":true,"Needed":[],"Pulled":{}}""", true)]
    [InlineData("""{"CleansUp":true,"Pulled":{"ID":["app:latest"]}}""", true)]
    [InlineData("""{"CleansUp":true,"Needed":[],"Pulled":{"ID":["app:latest"]},"Used":["ID"]}""", false)]
    [InlineData("damaged", true)]
    public async Task Only_an_image_that_was_pulled_for_a_task_and_is_neither_needed_nor_newly_tagged_is_removed(string file, bool stays)
    {
        Requires.Root();
        using var folder = new TemporaryFolder();
        using var registry = new RegistryClient(new RegistryOptions(), TimeProvider.System);
        var images = (await LocalImages.OpenAsync(folder["data"], registry, TimeProvider.System, NullLoggerFactory.Instance)).Images;
        using var archive = new MemoryStream();
        BusyboxImage.Write(archive, Requires.Program("busybox"), "app");
        var loaded = Assert.Single(await images.LoadAsync(new MemoryStream(archive.ToArray()), default));
        await File.WriteAllTextAsync(folder["data/task-images.json"], file.Replace("ID", loaded.Id, StringComparison.Ordinal));
        var ofTasks = new TaskImages(images, folder["data"]);

        ofTasks.RemoveUnneeded(new WithoutContainers(ofTasks));

        Assert.Equal(stays, images.Find("app") is not null);
    }

    private sealed class WithoutContainers(TaskImages ofTasks) : IImageUse
    {
        public IReadOnlyList<ImageUser> UsersOf(string imageId) => [];

        public IEnumerable<string> Reserved() => ofTasks.NeededIds();
    }
}
