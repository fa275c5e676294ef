using Swarm.Engine.Volumes.Transfer;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Images.Layers;
using Swarm.Images.UserNamespaces;
using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Engine.Volumes;

/// <summary>Copies the content of volumes to and from tar archives, without a container. Blocking.</summary>
public sealed class VolumeArchives(VolumeStore volumes, VolumeMounts mounts, CopyUp copyUp, IdMap ids)
{
    /// <summary>The size of a volume is limited only by its disk.</summary>
    public static readonly TarLimits Limits = new()
    {
        Entries = long.MaxValue,
        TotalBytes = long.MaxValue,
        AllowsSparse = true,
    };

    /// <summary>Writes the content, and the owner and mode of the volume's own directory.</summary>
    /// <exception cref="EngineException">404: no such volume.</exception>
    public void Write(string name, Stream output) => Write(name, output, new ChangedFiles());

    /// <inheritdoc cref="Write(string, Stream)"/>
    /// <param name="changed">Receives the files that changed while they were read.</param>
    public void Write(string name, Stream output, ChangedFiles changed) => Write(name, output, changed, isSparse: false);

    /// <param name="isSparse">Whether files with holes become sparse members, which not every reader knows.</param>
    internal void Write(string name, Stream output, ChangedFiles changed, bool isSparse) => WithData(name, data =>
        {
            volumes.RequireData(name);
            WriteTree(data, output, changed, isSparse);
        });

    /// <summary>Writes the directory of a volume, or the copy of a volume or of a <see cref="HostPath"/>.</summary>
    internal void WriteTree(string data, Stream output, ChangedFiles changed, bool isSparse, bool isOfPath = false)
    {
        using var folder = OpenRoot(data);
        TreeArchiver.WriteLive(folder, output, isOfPath ? IdMap.None : ids, changed.Add, isSparse);
    }

    /// <summary>Mounts the device of a volume, if it has one, to look into it.</summary>
    internal bool IsEmpty(string name)
    {
        var isEmpty = false;
        WithData(name, data => isEmpty = !VolumeStore.HasFiles(data));
        return isEmpty;
    }

    /// <summary>Fills an empty volume. It receives either the whole archive or nothing.</summary>
    /// <exception cref="EngineException">404: no such volume. 409: it is not empty. 400: the archive is corrupt.</exception>
    public void Fill(string name, Stream archive, CancellationToken cancellation) => WithData(name, data =>
        {
            using var volumeLock = copyUp.LockAsync(data, cancellation).GetAwaiter().GetResult();
            var staged = new StagedContent(data);
            staged.Finish();
            if (VolumeStore.HasFiles(data))
            {
                throw EngineException.Conflict($"volume {name} is not empty");
            }

            // A volume with driver options is on another disk than its staged content, so both need the room.
            staged.Stage(
                content =>
                {
                    Extract(archive, DescriptorPath(content), Path.GetDirectoryName(data)!, $"volume {name}", ids);
                    if (OverlayMount.IsMountPoint(data))
                    {
                        var size = TreeWalk.Measure(DescriptorPath(content), cancellation).Size;
                        new DiskReserve(data, DiskSpace.Of, $"volume {name}").Require(size);
                    }
                },
                subpath: ""
            );
            staged.Finish();
        });

    /// <summary>Makes a new incoming copy whole.</summary>
    /// <exception cref="EngineException">400: the archive is corrupt.</exception>
    public void Fill(IncomingCopy copy, Stream archive) =>
        copy.Fill(data =>
        {
            Extract(archive, data, data, $"volume {copy.Name}", ids);

            // The sender may still find that the archive was damaged.
            archive.CopyTo(Stream.Null);
        });

    /// <inheritdoc cref="IncomingCopy.Receive"/>
    public void Receive(IncomingCopy copy, Stream tree, CancellationToken cancellation) => copy.Receive(tree, ids, cancellation);

    /// <param name="disk">A directory on the file system of <paramref name="into"/>.</param>
    internal static void Extract(Stream archive, string into, string disk, string what, IdMap ids)
    {
        var reserve = new DiskReserve(disk, DiskSpace.Of, what);
        using var writeBack = new WriteBack(disk);
        var options = new ExtractOptions
        {
            Sparse = true,
            Ids = ids,
            Limits = Limits,
            Writing = bytes =>
            {
                reserve.Take(bytes);
                writeBack.Add(bytes);
            },
        };
        try
        {
            ArchiveExtractor.Extract(archive, into, options);
            writeBack.Finish();
        }
        catch (InvalidDataException e)
        {
            throw new EngineException(400, $"Error processing tar file: {e.Message}", e);
        }
    }

    private void WithData(string name, Action<string> use) => volumes.Hold(name, () =>
        {
            var user = "archive-" + VolumeStore.AnonymousName();
            mounts.Acquire(user, [name]);
            try
            {
                use(volumes.DataPath(name));
            }
            finally
            {
                mounts.Release(user);
            }
        });
}
