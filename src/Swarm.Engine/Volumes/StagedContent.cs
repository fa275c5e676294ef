using System.Text;
using Microsoft.Win32.SafeHandles;
using Swarm.Images.Archives;
using Swarm.Images.Layers;
using Swarm.Linux;
using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Engine.Volumes;

/// <summary>
/// Image content being copied to a volume: VOLUME/_fill/{content, whole}. The content is copied, synced and marked as
/// complete, and then renamed into the volume's data directory. An interrupted copy is deleted; interrupted renames are
/// completed later. Thus the volume receives either all of the content or nothing.
/// </summary>
/// <param name="data">The volume's data directory.</param>
internal sealed class StagedContent(string data)
{
    private readonly string _folder = Path.Combine(Path.GetDirectoryName(data)!, "_fill");

    private string Content => Path.Combine(_folder, "content");

    /// <summary>Exists if the content is complete. Contains the target subdirectory of the volume.</summary>
    private string Marker => Path.Combine(_folder, "whole");

    /// <summary>Copies a directory to the staging area. A failed copy leaves nothing behind.</summary>
    public void Stage(SafeFileHandle source, string subpath, CancellationToken cancellation) =>
        Stage(content => Copy(source, content, cancellation), subpath);

    /// <summary>Lets <paramref name="fill"/> write to the staging area. A failure leaves nothing behind.</summary>
    public void Stage(Action<SafeFileHandle> fill, string subpath)
    {
        Tree.Delete(_folder);
        try
        {
            Directory.CreateDirectory(Content);
            using var content = OpenRoot(Content);
            fill(content);
            SyncFileSystem(content);
            DurableFile.Write(Marker, Encoding.UTF8.GetBytes(subpath));
        }
        catch
        {
            Tree.Delete(_folder);
            throw;
        }
    }

    /// <summary>Moves complete content to the volume and deletes incomplete content. Idempotent.</summary>
    public void Finish()
    {
        if (File.Exists(Marker))
        {
            using var target = Open(data, File.ReadAllText(Marker));
            using var content = TryOpenRoot(Content);
            if (target is not null && content is not null)
            {
                Move(content, target);
            }

            File.Delete(Marker);
        }

        Tree.Delete(_folder);
    }

    /// <summary>
    /// Opens a directory, resolving links as a container with this root would. Returns <c>null</c> if it does not
    /// exist.
    /// </summary>
    public static SafeFileHandle? Open(string root, string path) =>
        RootedPath.Open(root, path.Length > 0 ? path : ".", FileDescriptors.ReadOnly | FileDescriptors.Directory);

    /// <summary>Copies the entries of a directory, and its own owner, mode, times and attributes.</summary>
    public static void Copy(SafeFileHandle source, SafeFileHandle target, CancellationToken cancellation) =>
        ArchiveTransfer.Run(
            archive => TreeArchiver.WriteExact(source, archive),
            archive =>
                ArchiveExtractor.Extract(
                    archive,
                    DescriptorPath(target),
                    new ExtractOptions { Sparse = true, Limits = VolumeArchives.Limits }
                ),
            cancellation
        );

    private void Move(SafeFileHandle content, SafeFileHandle target)
    {
        // Volumes with driver options are separate file systems, to which nothing can be renamed.
        if (!OverlayMount.IsMountPoint(data))
        {
            Merge(content, target);
        }

        Copy(content, target, CancellationToken.None);

        // The marker's deletion must not reach the disk before the content does.
        SyncFileSystem(target);
    }

    /// <summary>Leaves only the directories that both have.</summary>
    private static void Merge(SafeFileHandle content, SafeFileHandle target)
    {
        // A descriptor can be listed only once.
        using var listed = OpenRoot(DescriptorPath(content));
        foreach (var name in Names(listed))
        {
            using var from = OpenAt(content, name, O_DIRECTORY, out _);
            using var to = OpenAt(target, name, O_DIRECTORY, out _);
            if (from is not null && to is not null)
            {
                Merge(from, to);
            }
            else if (TryStat(target, name, out _))
            {
                Tree.Delete(content, name); // another container that uses the volume has created it in the meantime
            }
            else
            {
                Rename(content, name, target, name);
            }
        }
    }
}
