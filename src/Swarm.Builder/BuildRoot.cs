using Swarm.Images.Images;
using Swarm.Images.Layers;

namespace Swarm.Builder;

/// <summary>An image's file system, mounted for the builder itself: to copy files from it, or to change it and create a layer.</summary>
internal sealed class BuildRoot : IDisposable
{
    /// <summary>Name prefix of these root file systems. Leftovers of a killed daemon are removed at the next start.</summary>
    public const string Prefix = "build-";

    private readonly RootfsStore _store;
    private readonly string _id = Prefix + Guid.NewGuid().ToString("N");

    /// <param name="image"><c>null</c> for an empty root.</param>
    public BuildRoot(RootfsStore store, Image? image)
        : this(store, image, null) { }

    private BuildRoot(RootfsStore store, Image? image, string? folder)
    {
        _store = store;
        _store.Create(_id, image?.DiffIds ?? []);
        try
        {
            Path = _store.MountBare(_id, folder);
        }
        catch
        {
            _store.Remove(_id);
            throw;
        }
    }

    public string Path { get; }

    /// <summary>The upper directory of the overlay.</summary>
    public string Changes => _store.UpperPath(_id);

    /// <summary>Mounts the files of a directory, which changes to the root leave as it is.</summary>
    public static BuildRoot Over(RootfsStore store, string folder) => new(store, null, folder);

    /// <summary>Unmounts the root, which completes <see cref="Changes"/>.</summary>
    public void Finish() => _store.Unmount(_id);

    public void Dispose() => _store.Remove(_id);
}
