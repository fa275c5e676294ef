using Swarm.Engine.Volumes;
using Swarm.Images;

namespace Swarm.Engine.Containers;

/// <summary>Reads several volumes as they are at one moment, for backups and standby copies. Blocking.</summary>
public sealed class VolumeMoments(VolumeStore volumes, ContainerFreezer freezer, TimeProvider time)
{
    /// <inheritdoc cref="VolumeFreeze.Began"/>
    public event Action<VolumeFreeze>? Began;

    /// <inheritdoc cref="VolumeFreeze.Ended"/>
    public event Action<VolumeFreeze, string?>? Ended;

    /// <summary>Reads a manifest, and writes what it lacks of a volume whose containers keep running.</summary>
    /// <param name="limit">The time for which they may be frozen, so that their writes in progress can end.</param>
    public void SendLive(string name, TimeSpan limit, Stream manifest, Stream changes, CancellationToken cancellation) =>
        volumes.Send(name, manifest, changes, () => TryAwaitWrites(name, limit, cancellation), cancellation);

    /// <summary>Freezes the containers of a volume only until their writes in progress have ended.</summary>
    internal bool TryAwaitWrites(string name, TimeSpan limit, CancellationToken cancellation)
    {
        var freeze = new VolumeFreeze(freezer, [name], "a copy", limit, time) { Began = _ => { }, Ended = (_, _) => { } };
        try
        {
            freeze.RunAsync(Stream.Null, static (_, _) => { }, cancellation).GetAwaiter().GetResult();
            return true;
        }
        catch (EngineException)
        {
            // The copy is still right, because the next pass reads these files again. A move must also work without a freezer.
            return false;
        }
    }

    /// <inheritdoc cref="VolumeFreeze.RunAsync"/>
    internal void Freeze(
        IReadOnlyList<string> names,
        string purpose,
        TimeSpan limit,
        Stream output,
        Action<Stream, CancellationToken> write,
        CancellationToken cancellation
    )
    {
        var freeze = new VolumeFreeze(freezer, names, purpose, limit, time)
        {
            Began = one => Began?.Invoke(one),
            Ended = (one, failure) => Ended?.Invoke(one, failure),
        };
        freeze.RunAsync(output, write, cancellation).GetAwaiter().GetResult();
    }
}
