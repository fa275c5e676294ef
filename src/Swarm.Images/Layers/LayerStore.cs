using System.Collections.Immutable;
using System.Text.Json;
using Swarm.Images.Archives;
using Swarm.Images.Migrations;
using Swarm.Images.UserNamespaces;
using Swarm.Linux;
using Swarm.Registry;

namespace Swarm.Images.Layers;

/// <summary>
/// Extracted layers: layers/CHAIN-HEX/diff. A layer is extracted to a temporary directory, synced and then renamed, so
/// that a named layer is always complete. Thread-safe: concurrent requests for a layer share one extraction, which is
/// cancelled when all of them have been cancelled.
/// </summary>
public sealed class LayerStore
{
    private const string Temporary = "tmp-";

    private readonly string _root;
    private readonly Lock _gate = new();
    private readonly ContentLeases _leases = new();
    private readonly Dictionary<Digest, SharedUnpacking> _unpacking = [];

    /// <summary>
    /// Layers to delete when their last lease is released: their images were deleted before the containers that use
    /// them.
    /// </summary>
    private readonly HashSet<Digest> _pendingDeletion = [];
    private ImmutableDictionary<Digest, Layer> _layers;

    /// <param name="root">
    /// Directory of this store; created if it does not exist. Must support extended attributes and must not be on
    /// overlayfs.
    /// </param>
    /// <param name="ids">Maps container ids to the ids on disk; <c>null</c> keeps those of the archives.</param>
    public LayerStore(string root, IdMap? ids = null)
    {
        Ids = ids ?? IdMap.None;
        _root = Path.GetFullPath(root);
        Directory.CreateDirectory(_root);
        foreach (var leftover in Directory.EnumerateDirectories(_root).Where(OwnNames.IsUnfinishedLayer))
        {
            Tree.Delete(leftover);
        }

        _layers = Directory.EnumerateDirectories(_root).Select(ReadLayer).OfType<Layer>().ToImmutableDictionary(layer => layer.ChainId);
    }

    public IdMap Ids { get; }

    /// <summary>
    /// Errors of layers that could not be read at startup. They are extracted again when their images need them.
    /// </summary>
    internal List<Exception> Unreadable { get; } = [];

    /// <summary>Measures the file system of a directory. Tests replace it.</summary>
    internal Func<string, DiskSpace> Disk { get; init; } = DiskSpace.Of;

    /// <summary>Where new layers are extracted instead, so that their "diff" is a link. <c>null</c> outside chaos runs.</summary>
    internal SharedLayers? Shared { get; init; }

    public ImmutableDictionary<Digest, Layer> All => Volatile.Read(ref _layers);

    public Layer? Find(Digest chainId) => All.GetValueOrDefault(chainId);

    /// <summary>Extracts a layer on top of <paramref name="parents"/> unless it exists.</summary>
    /// <param name="parents">Lowest first; all must exist.</param>
    /// <param name="open">Opens the layer's archive, compressed or not. Called at most once.</param>
    /// <exception cref="InvalidDataException">The archive is malformed, hostile or does not match the diff id. Nothing is kept.</exception>
    public async Task<Layer> UnpackAsync(IReadOnlyList<Digest> parents, Digest diffId, Func<Stream> open, CancellationToken cancellation)
    {
        var chain = ChainId.Of([.. parents, diffId]);
        while (true)
        {
            if (Find(chain[^1]) is { } layer)
            {
                return layer;
            }

            var shared = Join(chain, diffId, open, out var joined);
            if (joined)
            {
                return await WaitAsync(shared, cancellation);
            }

            // All waiters of that extraction have been cancelled, and it is about to stop.
            await ((Task)shared.Work).WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
        }
    }

    /// <summary>
    /// Moves a directory that was just archived into the store as that layer, which avoids extracting it. Does nothing
    /// if it cannot be renamed, or has the marks of fuse-overlayfs.
    /// </summary>
    /// <param name="parents">Lowest first; all must exist.</param>
    /// <param name="upper">Upper directory of an overlay that has been unmounted.</param>
    /// <param name="size">Bytes of content in it.</param>
    internal void Adopt(IReadOnlyList<Digest> parents, Digest diffId, string upper, long size)
    {
        var id = ChainId.Of([.. parents, diffId])[^1];
        var temporary = NewTemporary();
        Directory.CreateDirectory(temporary);
        try
        {
            if (!FuseMarks.AreIn(upper) && Find(id) is null && FileDescriptors.Rename(upper, DiffOf(temporary)))
            {
                Install(temporary, id, diffId, size);
            }
        }
        finally
        {
            Tree.Delete(temporary);
        }
    }

    /// <summary>Protects layers, present or future, from deletion until <see cref="Release"/>.</summary>
    public void Lease(IEnumerable<Digest> chainIds)
    {
        lock (_gate)
        {
            _leases.Add(chainIds);
        }
    }

    public void Release(IReadOnlyCollection<Digest> chainIds)
    {
        List<Digest> free;
        lock (_gate)
        {
            _leases.Remove(chainIds);
            free = [.. chainIds.Where(_pendingDeletion.Contains)];
        }

        free.ForEach(id => TryDelete(id));
    }

    /// <summary>Cancels the pending deletion of layers that an image uses again.</summary>
    internal void CancelDeletion(IEnumerable<Digest> chainIds)
    {
        lock (_gate)
        {
            _pendingDeletion.ExceptWith(chainIds);
        }
    }

    /// <summary>Deletes a layer, or postpones the deletion until its last lease is released. Returns true if it was deleted now.</summary>
    public bool TryDelete(Digest chainId)
    {
        var deleted = NewTemporary();
        lock (_gate)
        {
            if (!_layers.ContainsKey(chainId))
            {
                return false;
            }

            if (_leases.Contains(chainId))
            {
                _pendingDeletion.Add(chainId);
                return false;
            }

            _pendingDeletion.Remove(chainId);

            // Rename first: a partially deleted layer must not look complete.
            _layers = _layers.Remove(chainId);
            Directory.Move(FolderOf(chainId), deleted);
        }

        Tree.Delete(deleted);
        return true;
    }

    private SharedUnpacking Join(IReadOnlyList<Digest> chain, Digest diffId, Func<Stream> open, out bool joined)
    {
        lock (_gate)
        {
            if (!_unpacking.TryGetValue(chain[^1], out var shared))
            {
                var started = shared = new SharedUnpacking();
                started.Work = Task.Run(() => Unpack(chain, diffId, open, started.Stop.Token), CancellationToken.None);
                _unpacking.Add(chain[^1], started);
            }

            joined = !shared.Abandoned;
            shared.Waiters += joined ? 1 : 0;
            return shared;
        }
    }

    private async Task<Layer> WaitAsync(SharedUnpacking shared, CancellationToken cancellation)
    {
        try
        {
            return await shared.Work.WaitAsync(cancellation);
        }
        finally
        {
            lock (_gate)
            {
                shared.Abandoned = --shared.Waiters == 0;
            }

            if (shared.Abandoned)
            {
                await shared.Stop.CancelAsync();

                // Wait until the temporary directory is gone.
                await ((Task)shared.Work).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private Layer Unpack(IReadOnlyList<Digest> chain, Digest diffId, Func<Stream> open, CancellationToken cancellation)
    {
        var id = chain[^1];
        var temporary = NewTemporary();
        try
        {
            if (Find(id) is { } existing)
            {
                return existing;
            }

            var lowers = chain.Take(chain.Count - 1).Reverse().Select(parent => Required(parent).Path).ToList();
            Directory.CreateDirectory(temporary);
            if (Shared is null)
            {
                return Install(temporary, id, diffId, Extract(diffId, open, DiffOf(temporary), lowers, cancellation));
            }

            var (shared, size) = Shared.Provide(id, diff => Extract(diffId, open, diff, lowers, cancellation));
            File.CreateSymbolicLink(DiffOf(temporary), shared);
            return Install(temporary, id, diffId, size);
        }
        finally
        {
            Tree.Delete(temporary);
            lock (_gate)
            {
                _unpacking.Remove(id);
            }
        }
    }

    /// <summary>Syncs a complete layer and renames it to its final name.</summary>
    private Layer Install(string temporary, Digest id, Digest diffId, long size)
    {
        var file = new LayerFile(diffId.ToString(), size, HasExactRoot: true);
        var content = JsonSerializer.SerializeToUtf8Bytes(file, LayerJson.Default.LayerFile);
        File.WriteAllBytes(Path.Combine(temporary, "layer.json"), content);
        using (var folder = DirectoryCalls.OpenRoot(temporary))
        {
            DirectoryCalls.SyncFileSystem(folder);
        }

        lock (_gate)
        {
            if (_layers.TryGetValue(id, out var layer))
            {
                return layer;
            }

            if (Directory.Exists(FolderOf(id)))
            {
                // An unreadable layer. Running containers may still use its files, so the next start deletes it.
                Directory.Move(FolderOf(id), NewTemporary());
            }

            Directory.Move(temporary, FolderOf(id));
            DurableFile.SyncDirectory(_root);
            layer = new Layer(id, diffId, size, ContentOf(FolderOf(id)));
            _layers = _layers.SetItem(id, layer);
            return layer;
        }
    }

    public DiskSpace DiskSpace => Disk(_root);

    /// <inheritdoc cref="DiskReserve.MakeRoomAsync"/>
    public Func<long, Task> MakeRoomAsync { get; set; } = static _ => Task.CompletedTask;

    /// <param name="folder">Where the bytes go, if not into this store.</param>
    public DiskReserve CreateReserve(string what, string? folder = null) =>
        new(folder ?? _root, Disk, what) { MakeRoomAsync = MakeRoomAsync };

    private long Extract(Digest diffId, Func<Stream> open, string diff, List<string> lowers, CancellationToken cancellation)
    {
        Directory.CreateDirectory(diff, (UnixFileMode)0b111_101_101);
        CopyRootAttributes(lowers, diff);
        using var stream = new DigestingStream(
            new CancellableReads(Decompression.Open(open()), cancellation),
            TarLimits.Default.TotalBytes
        );
        using var ahead = new ReadAhead(stream);
        var reserve = CreateReserve("a layer", Shared is null ? null : diff);
        var size = ArchiveExtractor.Extract(
            ahead,
            diff,
            new ExtractOptions
            {
                Whiteouts = WhiteoutForm.Overlay,
                Lowers = lowers,
                Ids = Ids,
                Sparse = true,
                Writing = reserve.Take,
            }
        );
        return stream.Current == diffId
            ? size
            : throw new InvalidDataException($"layer content has diff id {stream.Current}, expected {diffId}");
    }

    /// <summary>Copies owner and mode of the root from the layer below, in case the archive has no entry for the root.</summary>
    private void CopyRootAttributes(List<string> lowers, string diff)
    {
        using var to = DirectoryCalls.OpenRoot(diff);
        if (lowers is not [var top, ..])
        {
            FileCalls.ChangeOwner(to, Ids.Root.Uid, Ids.Root.Gid, "/"u8);
            return;
        }

        using var from = DirectoryCalls.OpenRoot(top);
        var stat = DirectoryCalls.StatOf(from);
        FileCalls.ChangeOwner(to, stat.Uid, stat.Gid, "/"u8);
        FileCalls.ChangeMode(to, stat.Mode & 0b111_111_111_111, "/"u8);
    }

    private Layer Required(Digest chainId) =>
        Find(chainId) ?? throw new InvalidOperationException($"layer {chainId} does not exist: extract the lower layers first");

    private Layer? ReadLayer(string folder)
    {
        if (!Digest.TryParseHex(Path.GetFileName(folder), out var chainId))
        {
            return null;
        }

        try
        {
            var content = JsonSerializer.Deserialize(File.ReadAllBytes(Path.Combine(folder, "layer.json")), LayerJson.Default.LayerFile)
                ?? throw new InvalidDataException($"{folder}/layer.json is empty");
            if (!content.HasExactRoot)
            {
                MaskedRoot.Repair(DiffOf(folder));
            }

            return new Layer(chainId, Digest.Parse(content.DiffId), content.Size, ContentOf(folder));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException or JsonException)
        {
            Unreadable.Add(e);
            return null;
        }
    }

    private static string DiffOf(string folder) => Path.Combine(folder, "diff");

    private static string ContentOf(string folder) => Path.GetFullPath(new FileInfo(DiffOf(folder)).LinkTarget ?? DiffOf(folder), folder);

    private string FolderOf(Digest chainId) => Path.Combine(_root, chainId.Hex);

    private string NewTemporary() => Path.Combine(_root, Temporary + Guid.NewGuid().ToString("N"));

    /// <summary>An extraction in progress. Its waiters are counted under the store's lock.</summary>
    private sealed class SharedUnpacking
    {
        public readonly CancellationTokenSource Stop = new();
        public Task<Layer> Work = null!;
        public int Waiters;
        public bool Abandoned;
    }
}
