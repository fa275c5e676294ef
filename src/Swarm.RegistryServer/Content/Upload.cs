using System.Globalization;
using Swarm.Images.Layers;
using Swarm.Registry;
using Swarm.RegistryServer.Http;

namespace Swarm.RegistryServer.Content;

/// <summary>A blob that a client is sending, in one or more requests. Only one request at a time may write to it.</summary>
public sealed class Upload(string id, string repository, string user, BlobIngest blob, DiskReserve reserve, TimeProvider time) : IDisposable
{
    private const int BufferSize = 256 << 10;

    private readonly SemaphoreSlim _writing = new(1);

    /// <summary>Set when the blob is complete. A client may repeat its last request if the copies to other managers failed.</summary>
    private Digest? _stored;

    internal string Id => id;

    internal string Repository => repository;

    /// <summary>The user who began it.</summary>
    internal string User => user;

    /// <summary>Number of bytes received.</summary>
    internal long Count => blob.Count;

    /// <summary>Timestamp of the end of the last request.</summary>
    internal long LastUsed { get; private set; } = time.GetTimestamp();

    /// <summary>Location of the upload, for the client's next request.</summary>
    internal string Location => $"/v2/{repository}/blobs/uploads/{id}";

    /// <summary>The received bytes as FIRST-LAST. An empty upload is 0-0, as in Docker's registry.</summary>
    internal string Range => string.Create(CultureInfo.InvariantCulture, $"0-{Math.Max(0, Count - 1)}");

    /// <summary>Appends the body of a request. What arrived before a lost connection is kept.</summary>
    /// <param name="from">Offset of the first byte, or <c>null</c> if the client did not send it.</param>
    /// <param name="makeRoom">Called with the number of bytes about to be added. Throws if they do not fit.</param>
    /// <exception cref="RegistryError">416: the chunk does not follow the previous one.</exception>
    public Task AppendAsync(Stream body, long? from, Func<int, Task> makeRoom, CancellationToken cancellation) =>
        ExclusiveAsync(
            async () =>
            {
                if (_stored is not null)
                {
                    return; // what the client sends again is already part of the blob
                }

                if (from is { } first && first != Count)
                {
                    throw new RegistryError(416, "BLOB_UPLOAD_INVALID", $"expected the chunk to start at byte {Count}, not {first}");
                }

                var buffer = new byte[BufferSize];
                for (int count; (count = await body.ReadAsync(buffer, cancellation)) > 0; )
                {
                    await makeRoom(count);
                    reserve.Take(count);
                    blob.Append(buffer.AsSpan(0, count));
                }
            },
            cancellation
        );

    /// <summary>Stores the blob durably under its digest.</summary>
    /// <exception cref="RegistryError">400: the content has another digest.</exception>
    internal Task CommitAsync(Digest digest, CancellationToken cancellation) =>
        ExclusiveAsync(
            () =>
            {
                _stored ??= blob.Commit(actual => Check(actual, digest));
                Check(_stored.Value, digest);
                return Task.CompletedTask;
            },
            cancellation
        );

    /// <summary>Takes the upload for good, so that it can be disposed. Returns false if a request is writing to it.</summary>
    internal bool TryClose() => _writing.Wait(TimeSpan.Zero);

    public void Dispose() => blob.Dispose();

    private static void Check(Digest actual, Digest expected)
    {
        if (actual != expected)
        {
            throw RegistryError.DigestInvalid($"the uploaded content has digest {actual}, not {expected}");
        }
    }

    private async Task ExclusiveAsync(Func<Task> write, CancellationToken cancellation)
    {
        if (!await _writing.WaitAsync(TimeSpan.Zero, cancellation))
        {
            throw new RegistryError(409, "BLOB_UPLOAD_INVALID", "another request is writing to this upload");
        }

        try
        {
            await write();
        }
        finally
        {
            LastUsed = time.GetTimestamp();
            _writing.Release();
        }
    }
}
