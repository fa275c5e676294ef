using Swarm.Images.Archives;
using Swarm.Images.UserNamespaces;

namespace Swarm.Builder.Mounts;

/// <summary>The files that a cache mount with `from=` starts with.</summary>
/// <param name="Folder">Path on the host.</param>
/// <param name="Identity">Changes with the files. Each value has a cache directory of its own, as in BuildKit.</param>
/// <param name="KeepsOwner">The owners on disk are meaningful. Otherwise the image's root owns the copies.</param>
internal sealed record CacheSeed(string Folder, string Identity, bool KeepsOwner)
{
    /// <summary>Copies the files to a new directory and syncs it. The mount's owner and mode apply to the directory itself.</summary>
    /// <param name="ids">Maps the image's users to host ids.</param>
    public void CopyTo(string target, RunMount mount, IdMap ids, CancellationToken cancellation)
    {
        try
        {
            Directory.CreateDirectory(target);
            var options = new ExtractOptions { Owner = KeepsOwner ? null : ids.Root, Sparse = true };
            using var source = DirectoryCalls.OpenRoot(Folder);
            ArchiveTransfer.Run(
                archive => TreeArchiver.WriteExact(source, archive),
                archive => ArchiveExtractor.Extract(archive, target, options),
                cancellation
            );
            using var root = DirectoryCalls.OpenRoot(target);
            if (mount.Uid != 0 || mount.Gid != 0)
            {
                var (uid, gid) = ids.ToHost(mount.Uid, mount.Gid);
                FileCalls.ChangeOwner(root, uid, gid, "/"u8);
            }

            if (mount.Mode != RunMount.DefaultFolderMode)
            {
                FileCalls.ChangeMode(root, mount.Mode, "/"u8);
            }

            DirectoryCalls.SyncFileSystem(root);
        }
        catch
        {
            Tree.Delete(target);
            throw;
        }
    }
}
