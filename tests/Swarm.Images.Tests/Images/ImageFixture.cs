using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Swarm.Images.Images;
using Swarm.Registry;

namespace Swarm.Images.Tests.Images;

/// <summary>The image stores of a node in a temporary directory.</summary>
internal sealed class ImageFixture : IDisposable, IImageUse
{
    public const string Busybox = "/usr/bin/busybox";

    private readonly RegistryClient _registry = new(new RegistryOptions { RetryDelay = TimeSpan.FromMilliseconds(1) }, TimeProvider.System);

    public TemporaryFolder Folder { get; } = new();

    public FakeTimeProvider Time { get; } = new(DateTimeOffset.UtcNow);

    public LocalImages Local { get; private set; } = null!;

    public ImageStore Images => Local.Images;

    public List<ImageUser> Users { get; } = [];

    public IReadOnlyList<ImageUser> UsersOf(string imageId) => Users;

    private string Root { get; init; } = "";

    public string Data(string name) => Path.Combine(Root.Length > 0 ? Root : Folder["data"], name);

    /// <param name="root">Data directory; empty for one in <see cref="Folder"/>.</param>
    public static async Task<ImageFixture> OpenAsync(string root = "")
    {
        Requires.Root();
        var fixture = new ImageFixture { Root = root };
        await fixture.RestartAsync();
        return fixture;
    }

    /// <summary>Reads everything from disk again, as after kill -9.</summary>
    public async Task RestartAsync() => Local = await LocalImages.OpenAsync(Data(""), _registry, Time, NullLoggerFactory.Instance);

    public string BusyboxArchive(string reference = "busybox")
    {
        Requires.Programs(Busybox);
        var path = Folder["busybox.tar"];
        using var file = File.Create(path);
        BusyboxImage.Write(file, Busybox, reference);
        return path;
    }

    public async Task<Image> LoadBusyboxAsync(string reference = "busybox")
    {
        await using var file = File.OpenRead(BusyboxArchive(reference));
        var loaded = Assert.Single(await Images.LoadAsync(file, default));
        return Images.Find(loaded.Id)!;
    }

    public int Blobs => Local.Blobs.All().Count();

    public void Dispose()
    {
        _registry.Dispose();
        Local.Rootfs.Remove("c");
        Folder.Dispose();
    }

    IEnumerable<string> IImageUse.Reserved() => [];
}
