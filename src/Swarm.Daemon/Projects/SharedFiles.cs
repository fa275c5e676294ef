using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using Swarm.Daemon.Host;
using Swarm.Engine.Containers;
using Swarm.Engine.Volumes;
using Swarm.Images.Archives;
using Swarm.Images.Images;
using Swarm.Images.UserNamespaces;
using Swarm.Linux;
using Swarm.Model;

namespace Swarm.Daemon.Projects;

/// <summary>
/// Keeps what the tasks of a node share of sent files: each large archive, and each read-only copy. An entry is ROOT/HASH/content, and
/// gets that name when it is complete. Thread-safe.
/// </summary>
internal sealed class SharedFiles(string root, ContainerEngine engine, IImagePeers peers, IdMap ids, TimeProvider time)
{
    private readonly KeyedLock _filling = new();
    private readonly Lock _lock = new();
    private readonly HashSet<(string TaskId, string Folder)> _uses = [];

    /// <summary>Makes an archive ready for <see cref="Open"/>, until the task is released.</summary>
    internal async Task LoadAsync(string taskId, Secret secret, CancellationToken cancellation)
    {
        if (!IsSmall(secret))
        {
            await ProvideAsync(taskId, secret.Id, path => ProjectArchives.LoadAsync(secret, path, peers, time, cancellation), cancellation);
        }
    }

    /// <summary>Opens the tar archive of a secret.</summary>
    internal GZipStream Open(Secret secret) =>
        new(IsSmall(secret) ? new MemoryStream(secret.Data) : File.OpenRead($"{FolderOf(secret.Id)}/content"), CompressionMode.Decompress);

    /// <summary>Returns a directory with the files of a loaded archive. Those of a small one stay in memory, like a secret.</summary>
    /// <param name="mountPoints">Tasks share a copy only if they need the same mount points in it.</param>
    internal Task<string> UnpackAsync(string taskId, Secret secret, IEnumerable<string> mountPoints, CancellationToken cancellation)
    {
        return ProvideAsync(
            taskId,
            $"{secret.Id}:{string.Join(':', mountPoints)}",
            path => Task.Run(() => Unpack(path), cancellation),
            cancellation
        );

        void Unpack(string path)
        {
            if (IsSmall(secret))
            {
                MemoryFolder.Mount(Path.GetDirectoryName(path)!, $"mode=700,uid={ids.Root.Uid},gid={ids.Root.Gid}", runsPrograms: true);
            }

            using var tar = Open(secret);
            using var folder = DirectoryCalls.OpenRoot(Directory.CreateDirectory(path).FullName);
            SentFiles.Extract(tar, folder, secret.Meta.CreatedAt, ids);
        }
    }

    /// <summary>Removes the entries that no other task needs.</summary>
    internal void Release(string taskId)
    {
        lock (_lock)
        {
            _uses.RemoveWhere(use => use.TaskId == taskId);
            var folders = Directory.Exists(root) ? Directory.GetDirectories(root) : [];
            foreach (
                var folder in folders.Except(_uses.Select(use => use.Folder)).Where(folder => OwnNames.IsHash(folder) && !IsMounted(folder))
            )
            {
                Remove(folder);
            }
        }
    }

    private static bool IsSmall(Secret secret) => !secret.Annotations.Labels.ContainsKey(ProjectLabels.Blob);

    /// <summary>An interrupted removal must not leave half of the content under its name.</summary>
    private static void Remove(string folder)
    {
        MemoryFolder.Unmount(folder);
        if (Path.Exists($"{folder}/content"))
        {
            Directory.Move($"{folder}/content", $"{folder}/partial");
        }

        Tree.Delete(folder);
    }

    /// <summary>A restarted daemon knows only from their containers what the running tasks use.</summary>
    private bool IsMounted(string folder) =>
        engine.Containers.Any(container =>
            container.State.IsRunning && container.Record.Mounts.Any(mount => mount.Source.StartsWith(folder, StringComparison.Ordinal))
        );

    private string FolderOf(string key) => $"{root}/{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)))}";

    private async Task<string> ProvideAsync(string taskId, string key, Func<string, Task> fill, CancellationToken cancellation)
    {
        var folder = FolderOf(key);
        lock (_lock)
        {
            _uses.Add((taskId, folder));
        }

        // Nothing is synced, because the first release after a power cut removes all entries.
        using var turn = await _filling.TakeAsync(folder, cancellation);
        if (!Path.Exists($"{folder}/content"))
        {
            Remove(folder);
            Directory.CreateDirectory(folder);
            await fill($"{folder}/partial");
            Directory.Move($"{folder}/partial", $"{folder}/content");
        }

        return $"{folder}/content";
    }
}
