using System.Security.Cryptography;
using Swarm.Images.Layers;
using Swarm.Linux;
using Swarm.Manager.Registry;
using Swarm.Registry;
using Swarm.Rpc;
using Swarm.Rpc.Images;
using Swarm.Security;

namespace Swarm.RegistryServer.Content;

/// <summary>The part of the registry's content that this manager stores, as files named by their digests.</summary>
/// <param name="folder">Directory of the files. It is created when a blob arrives, and deleted when the node leaves the cluster.</param>
public sealed class RegistryStorage(string folder, RegistryClient client, TimeProvider time) : IRegistryStorage
{
    /// <summary>How long a file is kept that the cluster's records do not assign to this manager yet.</summary>
    private static readonly TimeSpan UnassignedLifetime = TimeSpan.FromHours(1);

    private const int ConcurrentCopies = 8;

    private readonly Lock _opening = new();
    private BlobStore? _blobs;
    private readonly SteadyClock _clock = new(time, UnassignedLifetime);
    private string _lastVerified = "";
    private readonly SharedDownloads _copies = new(ConcurrentCopies);
    private volatile RegistryMember? _member;

    /// <summary>The cluster's records and the other managers; <c>null</c> while this node is not a manager.</summary>
    public RegistryMember? Member
    {
        get => _member;
        set => _member = value;
    }

    /// <exception cref="RpcFault"><see cref="RpcStatus.Unavailable"/>: this node is not a manager.</exception>
    internal IRegistryPeers Peers => Member?.Peers ?? throw new RpcFault(RpcStatus.Unavailable, "this node is not a manager");

    /// <summary>The blobs of this node's own images, which the registry stores without a second file.</summary>
    public BlobStore? ImageBlobs { get; init; }

    /// <inheritdoc cref="DiskReserve.MakeRoomAsync"/>
    public Func<long, Task>? MakeRoomAsync { get; set; }

    /// <summary>The bytes of the files that this node's images do not share.</summary>
    public long Size => IsEmpty ? 0 : Blobs.Unleased().Where(file => ImageBlobs?.Contains(file.Digest) != true).Sum(file => file.Size);

    public BlobStore Blobs
    {
        get
        {
            lock (_opening)
            {
                return _blobs is not null && Directory.Exists(folder) ? _blobs : _blobs = new BlobStore(folder);
            }
        }
    }

    public bool IsEmpty => !Directory.Exists(folder) || !Blobs.All().Any();

    public bool Contains(Digest digest) => Directory.Exists(folder) && Blobs.Contains(digest);

    /// <summary>Opens a blob or manifest. Returns <c>null</c> if this manager does not store it.</summary>
    public Stream? TryOpen(string digest)
    {
        if (!Directory.Exists(folder) || !Digest.TryParse(digest, out var parsed))
        {
            return null;
        }

        try
        {
            return Blobs.OpenRead(parsed);
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }

    /// <summary>Reads a manifest or index, and verifies its digest. Returns <c>null</c> if this manager does not store it.</summary>
    public FetchedManifest? TryReadManifest(string digest)
    {
        try
        {
            return Digest.TryParse(digest, out var parsed) && Contains(parsed)
                ? FetchedManifest.Of(Blobs.Read(parsed, Manifest.MaxSize))
                : null;
        }
        catch (Exception e) when (e is FileNotFoundException or InvalidDataException)
        {
            return null;
        }
    }

    /// <summary>
    /// Returns whether nodes may load an image without a login. They then get its blobs by digest alone, so the repository that has
    /// accepted the manifest must have them all.
    /// </summary>
    public bool MayShare(FetchedManifest image)
    {
        Descriptor?[] blobs = [image.Manifest.Config, .. image.Manifest.Layers ?? []];
        return Member is { } member
            && RegistryCatalog.HasImage(member.Store.View, $"{image.Digest}", [.. blobs.OfType<Descriptor>().Select(blob => blob.Digest)]);
    }

    /// <summary>
    /// Copies a blob of the registry from a manager that stores it, unless it is already here. The copy is deleted when it
    /// has not been used for some time. Does nothing if the registry has no such blob or no manager provides it.
    /// </summary>
    public async Task TryFetchAsync(string digest, CancellationToken cancellation)
    {
        if (Member is not { } member || RegistryReplication.RequestFor(member.Store.View, digest) is not { } request)
        {
            return;
        }

        try
        {
            await StoreBlobAsync(request, cancellation);
        }
        catch (RpcFault fault)
        {
            member.NotFetched(digest, fault.Message);
        }
    }

    public Task<StoreBlobResponse> StoreBlobAsync(NodeIdentity caller, StoreBlobRequest request, CancellationToken cancellation) =>
        StoreBlobAsync(request, cancellation);

    internal async Task<StoreBlobResponse> StoreBlobAsync(StoreBlobRequest request, CancellationToken cancellation)
    {
        if (!Digest.TryParse(request.Digest, out var digest) || request.Size < 0)
        {
            throw new RpcFault(RpcStatus.InvalidArgument, $"invalid blob \"{request.Digest}\" of {request.Size} bytes");
        }

        Blobs.Lease([digest]);
        try
        {
            if (!Blobs.TryTouch(digest, time.GetUtcNow()))
            {
                await _copies.RunAsync(digest, (_, stop) => CopyAsync(digest, request, stop), progress: null, cancellation);
            }

            return new StoreBlobResponse();
        }
        catch (IOException e)
        {
            throw new RpcFault(RpcStatus.Unavailable, DiskFull.Text(e), inner: e);
        }
        finally
        {
            Blobs.Release([digest]);
        }
    }

    /// <summary>Returns a repository of another registry.</summary>
    internal RegistryRepository Upstream(string host, string path) => client.Repository(host, path, credentials: null).ForLookups();

    /// <summary>Verifies the digests of the next files, and deletes damaged ones. Repeated calls verify all files in turn.</summary>
    /// <param name="maxBytes">Number of bytes after which no further file is begun.</param>
    /// <returns>The digests of the deleted files.</returns>
    public async Task<IReadOnlyList<string>> VerifyAsync(long maxBytes, CancellationToken cancellation)
    {
        var damaged = new List<string>();
        if (!Directory.Exists(folder))
        {
            return damaged;
        }

        var files = Blobs.All().Select(digest => digest.Hex).Order(StringComparer.Ordinal).ToList();
        var next = files.FindIndex(hex => string.CompareOrdinal(hex, _lastVerified) > 0);
        foreach (var hex in files.Skip(Math.Max(0, next)).TakeWhile(_ => maxBytes > 0))
        {
            var digest = Digest.Parse("sha256:" + hex);
            if (TryOpen(digest.ToString()) is { } file)
            {
                await using (file)
                {
                    maxBytes -= file.Length;
                    if (Digest.FromHash(await SHA256.HashDataAsync(file, cancellation)) != digest)
                    {
                        Blobs.TryDelete(digest);
                        damaged.Add(digest.ToString());
                    }
                }
            }

            _lastVerified = hex;
        }

        return damaged;
    }

    /// <summary>Deletes files that the cluster's records do not assign to this manager.</summary>
    /// <param name="isAssigned">Returns whether this manager has to store a blob, given its digest.</param>
    public void Sweep(Func<string, bool> isAssigned)
    {
        if (Directory.Exists(folder))
        {
            Blobs.Sweep(digest => isAssigned(digest.ToString()), _clock.Now() - UnassignedLifetime);
        }
    }

    /// <inheritdoc cref="DeletedBlobs.DeleteAsync"/>
    public Task FollowDeletionsAsync(CancellationToken cancellation) =>
        Member is { } member && Directory.Exists(folder) ? member.Deleted.DeleteAsync(Blobs, cancellation) : Task.CompletedTask;

    /// <summary>Evicts an image of which this manager has a file. Returns false if none can go.</summary>
    /// <param name="grace">Spares the images that were pushed or have lost their tag within this time.</param>
    public async Task<bool> TryEvictAsync(TimeSpan grace, CancellationToken cancellation)
    {
        // This also notes the newest files, while they still have their records.
        await FollowDeletionsAsync(cancellation);
        if (Member is not { } member || !await new RegistryRemoval(member.Store).TryEvictAsync(Helps, cancellation))
        {
            return false;
        }

        await FollowDeletionsAsync(cancellation);
        return true;

        bool Helps(Model.RegistryManifest image) =>
            (grace == TimeSpan.Zero || member.Store.View.Now - image.Meta.UpdatedAt > grace)
            && image.References.Append(image.Digest).Any(part => Digest.TryParse(part, out var digest) && Contains(digest));
    }

    /// <summary>Ensures that a disk that fills up keeps enough space for the manager's own log.</summary>
    public DiskReserve Reserve() => new(folder, DiskSpace.Of, "the registry") { MakeRoomAsync = MakeRoomAsync };

    private async Task CopyAsync(Digest digest, StoreBlobRequest request, CancellationToken cancellation)
    {
        if (Blobs.Contains(digest))
        {
            return;
        }

        if (ImageBlobs?.Contains(digest) == true && Blobs.TryLink(ImageBlobs, digest) && Blobs.TryTouch(digest, time.GetUtcNow()))
        {
            return;
        }

        var progress = Reserve().ForDownload(request.Size, progress: null);
        var blob = new Descriptor { Digest = request.Digest, Size = request.Size };
        var failure = "no manager has it";
        foreach (var source in request.Sources)
        {
            try
            {
                using var http = Peers.Connect(source.Address, source.NodeId);
                await client
                    .Repository(http, IImageContent.StoredHere)
                    .DownloadBlobAsync(blob, Blobs.PartialPath(digest), progress, cancellation);
                Blobs.CommitPartial(digest);
                return;
            }
            catch (Exception e) when (e is RegistryException or RpcFault)
            {
                failure = e.Message;
            }
        }

        throw new RpcFault(RpcStatus.Unavailable, $"could not copy blob {request.Digest}: {failure}");
    }
}
