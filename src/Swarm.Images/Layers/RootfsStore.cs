using System.Collections.Immutable;
using System.Text.Json;
using Swarm.Images.Archives;
using Swarm.Images.Migrations;
using Swarm.Linux;
using Swarm.Registry;

namespace Swarm.Images.Layers;

/// <summary>
/// Root file systems of containers: rootfs/ID/{upper,work,merged,lower.json}, mounted as overlays. Directories are
/// renamed after creation and before deletion, so that a named one is always complete. Thread-safe.
/// </summary>
public sealed class RootfsStore : IRootfsStore
{
    private const string Temporary = ".tmp-";

    /// <summary>Names of the lowest layers on disk. Mounted containers use them, so they must not change.</summary>
    private const string InitLayerName = ".ground",
        EmptyLayerName = ".nothing";
    private const UnixFileMode DirectoryMode = (UnixFileMode)0b111_101_101;

    private readonly string _root;
    private readonly LayerStore _layers;
    private readonly Lock _gate = new();
    private ImmutableDictionary<string, ImmutableArray<Digest>> _containers;

    /// <summary>Returns the status that Docker reports for overlay2, with Docker's name for the ext family of file systems.</summary>
    public static IReadOnlyList<IReadOnlyList<string>> Status(string folder)
    {
        var format = new DriveInfo(folder).DriveFormat;
        return new string[][]
        {
            ["Backing Filesystem", format.StartsWith("ext", StringComparison.Ordinal) ? "extfs" : format],
            ["Supports d_type", "true"],
            ["Using metacopy", "false"],
            ["Native Overlay Diff", "true"],
            ["userxattr", "false"],
        };
    }

    /// <param name="root">Directory of this store; created if it does not exist. Must not be on overlayfs.</param>
    public RootfsStore(string root, LayerStore layers)
    {
        _root = Path.GetFullPath(root);
        _layers = layers;
        InitLayer.Ensure(Path.Combine(_root, InitLayerName), layers.Ids.Root);
        Directory.CreateDirectory(Path.Combine(_root, EmptyLayerName), DirectoryMode);
        foreach (var leftover in Directory.EnumerateDirectories(_root).Where(OwnNames.IsUnfinishedRootfs))
        {
            OverlayMount.Unmount(Path.Combine(leftover, "merged"));
            Tree.Delete(leftover);
        }

        _containers = Directory
            .EnumerateDirectories(_root)
            .Where(folder => !Path.GetFileName(folder).Contains('.') && File.Exists(Path.Combine(folder, "lower.json")))
            .Select(folder => (Id: Path.GetFileName(folder), Chain: OpenStored(folder)))
            .Where(stored => stored.Chain is not null)
            .ToImmutableDictionary(stored => stored.Id, stored => stored.Chain!.Value);
        _layers.Lease(_containers.Values.SelectMany(chain => chain));
    }

    /// <summary>Ids of the containers that have a root file system here.</summary>
    public IReadOnlyList<string> Ids => [.. _containers.Keys];

    /// <summary>Returns the directory with the container's own changes, in overlayfs format, for diff and commit.</summary>
    public string UpperPath(string containerId) => Path.Combine(FolderOf(containerId), "upper");

    public void Create(string containerId, IReadOnlyList<string> diffIds)
    {
        var folder = FolderOf(containerId);
        lock (_gate)
        {
            if (_containers.ContainsKey(containerId))
            {
                return;
            }

            var chain = ChainId.Of(diffIds.Select(Digest.Parse)).ToImmutableArray();
            _layers.Lease(chain);
            try
            {
                Make(containerId, folder, chain);
            }
            catch
            {
                _layers.Release(chain);
                throw;
            }

            _containers = _containers.Add(containerId, chain);
        }
    }

    public string Mount(string containerId) => Mount(containerId, InitLayerName, isVolatile: false);

    /// <summary>
    /// Mounts the image layers without the init layer, for a build. The root can be mounted only once, and its changes are
    /// not synced.
    /// </summary>
    /// <param name="lowest">Full path of a directory to put below the layers; <c>null</c> for none.</param>
    public string MountBare(string containerId, string? lowest = null) => Mount(containerId, lowest ?? EmptyLayerName, isVolatile: true);

    private string Mount(string containerId, string baseLayer, bool isVolatile)
    {
        var folder = FolderOf(containerId);
        var merged = Path.Combine(folder, "merged");
        lock (_gate)
        {
            // A container that runs needs no record of its layers, which may be damaged.
            if (!_containers.TryGetValue(containerId, out var chain) && !(Directory.Exists(merged) && OverlayMount.IsMountPoint(merged)))
            {
                throw EngineException.NotFound($"No such container: {containerId}");
            }

            if (!OverlayMount.IsMountPoint(merged))
            {
                OverlayMount.Mount(
                    Lowers(containerId, chain, baseLayer),
                    Path.Combine(folder, "upper"),
                    Path.Combine(folder, "work"),
                    merged,
                    isVolatile
                );
            }
        }

        return merged;
    }

    public void Unmount(string containerId)
    {
        lock (_gate)
        {
            OverlayMount.Unmount(Path.Combine(FolderOf(containerId), "merged"));
            if (FuseMarks.AreIn(UpperPath(containerId)) && _containers.TryGetValue(containerId, out var chain) && IsComplete(chain))
            {
                FuseOverlay.RemoveNeedlessMarks(UpperPath(containerId), chain.Select(id => Required(containerId, id).Path));
            }
        }
    }

    public RootfsFolders Folders(string containerId) =>
        _containers.TryGetValue(containerId, out var chain)
            ? new(UpperPath(containerId), Lowers(containerId, chain))
            : throw EngineException.NotFound($"No such container: {containerId}");

    public IReadOnlyDictionary<string, string>? Describe(string containerId)
    {
        if (!_containers.TryGetValue(containerId, out var chain) || !IsComplete(chain))
        {
            return null;
        }

        var folder = FolderOf(containerId);
        return new SortedDictionary<string, string>(StringComparer.Ordinal)
        {
            ["LowerDir"] = string.Join(':', Lowers(containerId, chain)),
            ["MergedDir"] = Path.Combine(folder, "merged"),
            ["UpperDir"] = UpperPath(containerId),
            ["WorkDir"] = Path.Combine(folder, "work"),
        };
    }

    public void Remove(string containerId)
    {
        var folder = FolderOf(containerId);
        string deleted;
        lock (_gate)
        {
            if (!Directory.Exists(folder))
            {
                return;
            }

            OverlayMount.Unmount(Path.Combine(folder, "merged"));
            deleted = NewTemporary();
            Directory.Move(folder, deleted);
            if (_containers.TryGetValue(containerId, out var chain))
            {
                _containers = _containers.Remove(containerId);
                _layers.Release(chain);
            }
        }

        Tree.Delete(deleted);
    }

    private List<string> Lowers(string containerId, ImmutableArray<Digest> chain, string baseLayer = InitLayerName) =>
        [.. chain.Reverse().Select(id => Required(containerId, id).Path), Path.Combine(_root, baseLayer)];

    private void Make(string containerId, string folder, ImmutableArray<Digest> chain)
    {
        var paths = chain.Select(id => Required(containerId, id).Path).ToList();
        var temporary = NewTemporary();
        try
        {
            Populate(temporary, paths, chain);
            Directory.Move(temporary, folder);
        }
        catch
        {
            Tree.Delete(temporary);
            throw;
        }

        DurableFile.SyncDirectory(_root);
    }

    private void Populate(string temporary, List<string> paths, ImmutableArray<Digest> chain)
    {
        Directory.CreateDirectory(Path.Combine(temporary, "upper"), DirectoryMode);
        Directory.CreateDirectory(Path.Combine(temporary, "work"), DirectoryMode);
        Directory.CreateDirectory(Path.Combine(temporary, "merged"), DirectoryMode);
        if (paths is [.., var top])
        {
            CopyRootAttributes(top, Path.Combine(temporary, "upper"));
        }
        else
        {
            using var upper = DirectoryCalls.OpenRoot(Path.Combine(temporary, "upper"));
            FileCalls.ChangeOwner(upper, _layers.Ids.Root.Uid, _layers.Ids.Root.Gid, "/"u8);
        }

        var lower = new LowerFile([.. chain.Select(id => id.ToString())], HasExactRoot: true);
        DurableFile.Write(Path.Combine(temporary, "lower.json"), JsonSerializer.SerializeToUtf8Bytes(lower, LayerJson.Default.LowerFile));
    }

    private static void CopyRootAttributes(string from, string to)
    {
        using var source = DirectoryCalls.OpenRoot(from);
        using var target = DirectoryCalls.OpenRoot(to);
        var stat = DirectoryCalls.StatOf(source);
        FileCalls.ChangeOwner(target, stat.Uid, stat.Gid, "/"u8);
        FileCalls.ChangeMode(target, stat.Mode & 0b111_111_111_111, "/"u8);
    }

    private bool IsComplete(ImmutableArray<Digest> chain) => chain.All(id => _layers.Find(id) is not null);

    private Layer Required(string containerId, Digest chainId) =>
        _layers.Find(chainId)
        ?? throw new EngineException(500, $"layer {chainId} of container {containerId} is missing: pull or load its image again");

    private static ImmutableArray<Digest>? OpenStored(string folder)
    {
        var content = DamagedFile.ReadOrKeep(Path.Combine(folder, "lower.json"), LayerJson.Default.LowerFile, file =>
            file.Layers?.All(id => Digest.TryParse(id, out _)) == true
        );
        if (content is null)
        {
            return null;
        }

        if (!content.HasExactRoot)
        {
            MaskedRoot.Repair(Path.Combine(folder, "upper"));
        }

        return [.. content.Layers.Select(Digest.Parse)];
    }

    private string NewTemporary() => Path.Combine(_root, Temporary + Guid.NewGuid().ToString("N"));

    private string FolderOf(string containerId) =>
        containerId.Length is > 0 and <= 128 && containerId.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_')
            ? Path.Combine(_root, containerId)
            : throw EngineException.BadRequest($"\"{containerId}\" is not a container id");
}
