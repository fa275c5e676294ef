using Swarm.Images;
using Swarm.Images.Archives;

namespace Swarm.Engine.Volumes;

/// <summary>
/// Populates an empty volume with the image's content at the mount point, including owners, modes, links and extended
/// attributes. Containers that share a new volume are serialized, so that each of them sees the complete content.
/// </summary>
public sealed class CopyUp
{
    private readonly KeyedLock _locks = new();

    /// <param name="subpath">Subdirectory of the volume that is mounted; empty for the whole volume.</param>
    /// <exception cref="EngineException">500: the content could not be copied. The volume is still empty.</exception>
    public async Task FillAsync(string rootfs, string destination, string volumeData, string subpath, CancellationToken cancellation)
    {
        using var volumeLock = await _locks.TakeAsync(volumeData, cancellation);
        try
        {
            await Task.Run(() => Fill(rootfs, destination, volumeData, subpath, cancellation), cancellation);
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            throw new EngineException(500, $"failed to populate volume: {e.Message}", e);
        }
    }

    /// <summary>Keeps others from filling the volume until the result is disposed.</summary>
    internal Task<IDisposable> LockAsync(string volumeData, CancellationToken cancellation) => _locks.TakeAsync(volumeData, cancellation);

    /// <summary>
    /// Completes the copies that the previous daemon left unfinished. Volumes with driver options are not mounted yet;
    /// they are completed by their next <see cref="FillAsync"/>.
    /// </summary>
    /// <param name="reportFailure">Called for each volume that cannot be completed now. Its next <see cref="FillAsync"/> retries.</param>
    public static void Recover(VolumeStore volumes, Action<Exception, string> reportFailure)
    {
        foreach (var volume in volumes.All.Where(volume => volume.Options.Count == 0))
        {
            try
            {
                new StagedContent(volumes.DataPath(volume.Name)).Finish();
            }
            catch (Exception e) when (e is IOException or InvalidDataException)
            {
                reportFailure(e, volume.Name);
            }
        }
    }

    private static void Fill(string rootfs, string destination, string volumeData, string subpath, CancellationToken cancellation)
    {
        var staged = new StagedContent(volumeData);
        staged.Finish();

        // A subdirectory that is missing or outside the volume is rejected later, when it is mounted.
        using var target = StagedContent.Open(volumeData, subpath);
        if (target is null || DirectoryCalls.Names(target).Count > 0)
        {
            return;
        }

        // Resolve the path inside the root file system, so that links in the image cannot expose host files.
        using var source = StagedContent.Open(rootfs, destination);
        if (source is null)
        {
            return;
        }

        if (DirectoryCalls.Names(source).Count == 0)
        {
            StagedContent.Copy(source, target, cancellation);
            return;
        }

        staged.Stage(source, subpath, cancellation);
        staged.Finish();
    }
}
