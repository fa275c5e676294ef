using System.Net;
using System.Security.Cryptography;
using Swarm.Linux;

namespace Swarm.Registry;

/// <summary>Downloads a blob to a file and resumes after interruptions.</summary>
internal sealed class BlobDownload(
    RegistryClient client,
    RegistryRepository repository,
    Descriptor blob,
    string path,
    Action<long>? progress
)
{
    private const int BufferSize = 128 * 1024;

    /// <summary>Set if writing to the file failed. Another attempt would not help.</summary>
    private bool _writeFailed;

    public async Task RunAsync(CancellationToken cancellation)
    {
        var expected = Digest.Parse(blob.Digest);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        await using var file = new FileStream(
            path,
            new FileStreamOptions
            {
                Mode = FileMode.OpenOrCreate,
                Access = FileAccess.ReadWrite,
                BufferSize = 0,
                Options = FileOptions.Asynchronous,
            }
        );
        await RehashAsync(file, hash, cancellation);

        // An attempt that gets further than all earlier ones resets the counter, so a slow, unreliable connection still completes.
        var furthest = file.Position;
        for (var attempt = 1; file.Position < blob.Size; attempt++)
        {
            try
            {
                await AttemptAsync(file, hash, cancellation);
            }
            catch (Exception e) when (IsInterruption(e, cancellation))
            {
                attempt = file.Position > furthest ? 0 : attempt;
                furthest = Math.Max(furthest, file.Position);
                if (attempt >= client.Options.Attempts)
                {
                    throw new RegistryException(
                        RegistryFault.Unreachable,
                        $"download of {blob.Digest} was interrupted at byte {file.Position} of {blob.Size}",
                        e
                    );
                }

                await Task.Delay(client.Options.DelayAfter(attempt), client.Time, cancellation);
            }
        }

        if (Digest.FromHash(hash.GetHashAndReset()) != expected)
        {
            file.SetLength(0);
            throw VerificationFailed();
        }
    }

    private RegistryException VerificationFailed() =>
        new(RegistryFault.Invalid, $"filesystem layer verification failed for digest {blob.Digest}");

    private bool IsInterruption(Exception e, CancellationToken cancellation) =>
        !_writeFailed
        && (e is IOException or HttpRequestException || (e is OperationCanceledException && !cancellation.IsCancellationRequested));

    private async ValueTask WriteAsync(FileStream file, ReadOnlyMemory<byte> chunk, CancellationToken cancellation)
    {
        try
        {
            await file.WriteAsync(chunk, cancellation);

            // The receiver may refuse further bytes, which is no fault of the connection.
            progress?.Invoke(file.Position);
        }
        catch (IOException e)
        {
            _writeFailed = true;
            if (LinuxError.IsNoSpace(e))
            {
                // The part would keep the disk full for the next attempt, and for the downloads beside this one.
                file.SetLength(0);
            }

            throw;
        }
    }

    private async Task AttemptAsync(FileStream file, IncrementalHash hash, CancellationToken cancellation)
    {
        using var response = await repository.GetBlobAsync(blob, file.Position, cancellation);
        if (
            file.Position > 0
            && (response.StatusCode != HttpStatusCode.PartialContent || response.Content.Headers.ContentRange?.From != file.Position)
        )
        {
            // The registry does not support resuming, so the download restarts.
            Restart(file, hash);
            if (response.StatusCode != HttpStatusCode.OK)
            {
                return;
            }
        }

        // If the announced length is too short, the content is wrong, and another attempt would not return the rest.
        if (response.Content.Headers is { } headers && (headers.ContentRange?.Length ?? headers.ContentLength + file.Position) < blob.Size)
        {
            Restart(file, hash);
            throw VerificationFailed();
        }

        await using var body = await response.Content.ReadAsStreamAsync(cancellation);
        var buffer = new byte[BufferSize];
        while (await ReadAsync(body, buffer, cancellation) is > 0 and var read)
        {
            if (read > blob.Size - file.Position)
            {
                Restart(file, hash);
                throw new RegistryException(
                    RegistryFault.Invalid,
                    $"blob {blob.Digest} is larger than the {blob.Size} bytes of its manifest"
                );
            }

            hash.AppendData(buffer, 0, read);
            await WriteAsync(file, buffer.AsMemory(0, read), cancellation);
        }

        if (file.Position < blob.Size)
        {
            throw new IOException("the connection was closed before the end of the blob");
        }
    }

    private async ValueTask<int> ReadAsync(Stream body, byte[] buffer, CancellationToken cancellation)
    {
        using var stall = new CancellationTokenSource(client.Options.StallTimeout, client.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(stall.Token, cancellation);
        return await body.ReadAsync(buffer, both.Token);
    }

    private async Task RehashAsync(FileStream file, IncrementalHash hash, CancellationToken cancellation)
    {
        if (file.Length > blob.Size)
        {
            Restart(file, hash);
        }

        var buffer = new byte[BufferSize];
        while (await file.ReadAsync(buffer, cancellation) is > 0 and var read)
        {
            hash.AppendData(buffer, 0, read);
        }
    }

    private static void Restart(FileStream file, IncrementalHash hash)
    {
        file.SetLength(0);
        file.Position = 0;
        hash.GetHashAndReset();
    }
}
