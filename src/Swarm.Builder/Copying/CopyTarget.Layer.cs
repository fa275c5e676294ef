using System.Text;
using Swarm.Images.Archives;
using Swarm.Images.Dockerfiles;
using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Builder.Copying;

internal sealed partial class CopyTarget
{
    /// <summary>
    /// Copies a directory as the only change to the image, and writes the layer at the same time. The same members go to the
    /// root and to the layer, so the files are read once, and they are hashed while they are written.
    /// </summary>
    /// <param name="now">The new modification time of the destination.</param>
    /// <returns>False if nothing was done, because the source is not a directory or a link may redirect its files.</returns>
    /// <inheritdoc cref="Copy"/>
    public bool TryCopyAsLayer(CopySource source, string path, Stream layer, DateTimeOffset now, CancellationToken cancellation)
    {
        using var from = OpenRoot(source.Root);
        using var folder = OpenInRoot(from, Encoding.UTF8.GetBytes(source.Path), O_DIRECTORY, out _);
        path = InstructionPath.Resolve("/", $"{path}/{source.Below}");
        if (folder is null || !IsLiteral(path))
        {
            return false;
        }

        OpenOrCreateFolder(path, NewFolderMode).Dispose();
        byte[] destination = Relative(path),
            prefix = destination.Length > 0 ? [.. destination, (byte)'/'] : [];
        var options = new ExtractOptions
        {
            KeepRoot = true,
            Ids = layers.Ids,
            Replacing = RejectTypeChange,
            Writing = _reserve.Take,
        };
        ArchiveTransfer.Run(Write, archive => ArchiveExtractor.Extract(archive, _root, [], options), cancellation);
        return true;

        void Write(Stream archive)
        {
            var writer = new TarWriter(archive) { Mirror = TarWriter.OfLayer(layer), Edit = Touch };

            // A layer starts with the directories that lead to its files.
            TreeArchiver.Append(merged, writer, ids: layers.Ids, skips: (other, _) => !prefix.AsSpan().StartsWith([.. other, (byte)'/']));
            writer.Edit = entry => AsCopy(entry.Below(prefix), source);
            TreeArchiver.Append(DescriptorPath(folder), writer, ids: source.KeepsOwner ? layers.Ids : null, skips: source.Skips);
            writer.Finish();
        }

        TarEntry Touch(TarEntry entry) =>
            entry.Name.Length == destination.Length ? entry with { Modified = new TarTime(now.ToUnixTimeSeconds()) } : entry;
    }

    /// <summary>Returns whether each file that is copied to a directory arrives at its path as it is written.</summary>
    private bool IsLiteral(string path)
    {
        var folder = OpenRoot(merged);
        foreach (var part in path.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            using var parent = folder;
            if (OpenAt(parent, Encoding.UTF8.GetBytes(part), O_DIRECTORY, out var errno) is not { } child)
            {
                return errno == ENOENT;
            }

            folder = child;
        }

        using (folder)
        {
            return RejectLinks || Names(folder).Count == 0;
        }
    }

    /// <summary>Applies --chown and --chmod.</summary>
    private TarEntry AsCopy(TarEntry entry, CopySource source)
    {
        var (uid, gid) = source.KeepsOwner ? (entry.Uid, entry.Gid) : owner ?? (0, 0);
        var changed = entry.Type == TarEntryType.SymbolicLink ? null : mode?.Invoke(entry.Mode, entry.Type == TarEntryType.Directory);
        return entry with { Uid = uid, Gid = gid, Mode = changed ?? entry.Mode };
    }
}
