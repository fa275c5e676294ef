using System.Net;
using System.Net.Http.Headers;
using System.Text;

namespace Swarm.Cli.Backups;

/// <summary>The objects of an S3 bucket below a prefix. Large ones travel in parts, so that a failure repeats only one.</summary>
/// <param name="prefix">Empty, or a path with a slash at its end.</param>
internal sealed class S3Location(S3Bucket bucket, string prefix, int partSize = S3Location.DefaultPartSize) : BackupLocation
{
    private const int DefaultPartSize = 16 << 20;

    /// <summary>S3's limit for one object.</summary>
    private const int MaxParts = 10_000;

    /// <summary>Maximum number of pages of a listing, with up to 1000 objects each.</summary>
    private const int MaxPages = 1000;

    /// <summary>Credentials that may only write are denied the list. Wrong ones get other errors.</summary>
    public override Task CheckAsync(CancellationToken cancellation) =>
        bucket.SendAsync(
            HttpMethod.Get,
            "",
            [("list-type", "2"), ("max-keys", "1"), ("prefix", prefix)],
            cancellation,
            accepted: "AccessDenied"
        );

    public override async Task<long> StoreAsync(string name, Func<Stream, Task> write, CancellationToken cancellation)
    {
        await using var file = CreateTemporary();
        await write(file);
        file.Position = 0;
        var part = new byte[Math.Min(file.Length, Math.Max(partSize, (file.Length / MaxParts) + 1))];
        if (part.Length == file.Length)
        {
            await file.ReadExactlyAsync(part, cancellation);
            await bucket.SendAsync(HttpMethod.Put, prefix + name, [], cancellation, part);
        }
        else
        {
            await UploadPartsAsync(prefix + name, file, part, cancellation);
        }

        return file.Length;
    }

    public override async Task<Stream> OpenAsync(string name, CancellationToken cancellation)
    {
        var file = CreateTemporary();
        try
        {
            S3Response part;
            do
            {
                var range = new RangeHeaderValue(file.Position, file.Position + partSize - 1);
                part = await bucket.SendAsync(HttpMethod.Get, prefix + name, [], cancellation, range: range);
                await file.WriteAsync(part.Body, cancellation);
            } while (file.Position < part.Total && part.Body.Length > 0);
            return file;
        }
        catch
        {
            await file.DisposeAsync();
            throw;
        }
    }

    public override Task DeleteAsync(string name, CancellationToken cancellation) =>
        bucket.SendAsync(HttpMethod.Delete, prefix + name, [], cancellation);

    public override void Dispose()
    {
        bucket.Dispose();
        base.Dispose();
    }

    protected override async Task<IEnumerable<string>> NamesAsync(CancellationToken cancellation)
    {
        var names = new List<string>();
        (string, string)[] first = [("list-type", "2"), ("prefix", prefix), ("delimiter", "/")];
        var query = first;
        for (var pages = 0; pages < MaxPages; pages++)
        {
            var page = await bucket.SendAsync(HttpMethod.Get, "", query, cancellation);
            names.AddRange(
                page.Elements("Key").Where(key => key.StartsWith(prefix, StringComparison.Ordinal)).Select(key => key[prefix.Length..])
            );
            if (page.Elements("NextContinuationToken").FirstOrDefault() is not { Length: > 0 } next)
            {
                return names;
            }

            query = [.. first, ("continuation-token", next)];
        }

        throw new IOException($"S3: the list of objects exceeds {MaxPages} pages");
    }

    private async Task UploadPartsAsync(string key, FileStream file, byte[] part, CancellationToken cancellation)
    {
        var started = await bucket.SendAsync(HttpMethod.Post, key, [("uploads", "")], cancellation);
        var upload = ("uploadId", started.Elements("UploadId").FirstOrDefault() ?? throw new IOException("S3 did not start the upload"));
        try
        {
            var list = new StringBuilder("<CompleteMultipartUpload>");
            for (var number = 1; file.Position < file.Length; number++)
            {
                var length = await file.ReadAtLeastAsync(part, part.Length, throwOnEndOfStream: false, cancellation);
                var sent = await bucket.SendAsync(
                    HttpMethod.Put,
                    key,
                    [("partNumber", $"{number}"), upload],
                    cancellation,
                    part.AsMemory(0, length)
                );
                list.Append($"<Part><PartNumber>{number}</PartNumber><ETag>{WebUtility.HtmlEncode(sent.ETag)}</ETag></Part>");
            }

            await bucket.SendAsync(
                HttpMethod.Post,
                key,
                [upload],
                cancellation,
                Encoding.UTF8.GetBytes($"{list}</CompleteMultipartUpload>")
            );
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            try
            {
                // S3 keeps and bills the parts of an upload until it is aborted.
                await bucket.SendAsync(HttpMethod.Delete, key, [upload], CancellationToken.None);
            }
            catch (IOException e)
            {
                throw new IOException($"{failure.Message}. The uploaded parts could not be removed: {e.Message}", failure);
            }

            throw;
        }
    }
}
