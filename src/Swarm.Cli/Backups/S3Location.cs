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

    /// <summary>The limit of some providers, such as Scaleway. It holds while a part fits into <see cref="LargePart"/> of memory.</summary>
    private const int FewParts = 1000;

    private const int LargePart = 512 << 20;

    /// <summary>Maximum number of pages of a listing, with up to 1000 objects each.</summary>
    private const int MaxPages = 1000;

    /// <summary>Credentials that may only write are denied the list. Wrong ones get other errors.</summary>
    public override Task CheckAsync(CancellationToken cancellation) =>
        bucket.SendAsync(
            HttpMethod.Get,
            "",
            [("list-type", "2"), ("max-keys", "1"), ("prefix", prefix)],
            IsListing,
            cancellation,
            accepted: "AccessDenied"
        );

    public override async Task<long> StoreAsync(string name, Func<Stream, Task> write, CancellationToken cancellation)
    {
        await using var file = CreateTemporary();
        await write(file);
        file.Position = 0;
        var part = new byte[Math.Min(file.Length, Math.Max(partSize, LeastPartOf(file.Length)))];
        if (part.Length == file.Length)
        {
            await file.ReadExactlyAsync(part, cancellation);
            await bucket.SendAsync(HttpMethod.Put, prefix + name, [], IsStored, cancellation, part);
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
                part = await ReadAsync(prefix + name, file.Position, partSize, cancellation);
                await file.WriteAsync(part.Body, cancellation);
            } while (file.Position < part.Range?.Length);
            return file;
        }
        catch
        {
            await file.DisposeAsync();
            throw;
        }
    }

    public override Task DeleteAsync(string name, CancellationToken cancellation) =>
        bucket.SendAsync(HttpMethod.Delete, prefix + name, [], IsDeleted, cancellation);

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
            var page = await bucket.SendAsync(HttpMethod.Get, "", query, IsListing, cancellation);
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

    internal static long LeastPartOf(long size) => Math.Max(Math.Min((size / FewParts) + 1, LargePart), (size / MaxParts) + 1);

    /// <summary>A page that is truncated must say where the next begins.</summary>
    private static bool IsListing(S3Response page) =>
        page.Is("ListBucketResult")
        && (!page.Elements("IsTruncated").Contains("true") || page.Elements("NextContinuationToken").Any(next => next.Length > 0));

    /// <summary>Web servers give their pages an ETag too, but S3 sends no page.</summary>
    private static bool IsStored(S3Response answer) => answer is { Status: 200, ETag.Length: > 0, Body: [] };

    private static bool IsDeleted(S3Response answer) => answer.Status == 204;

    /// <summary>A server may answer the first range with the whole object.</summary>
    private Task<S3Response> ReadAsync(string key, long start, int length, CancellationToken cancellation) =>
        bucket.SendAsync(
            HttpMethod.Get,
            key,
            [],
            part =>
                part switch
                {
                    { Status: 206, Range: { From: { } from, To: { } to, Length: not null } } => from == start
                        && to - from + 1 == part.Body.Length,
                    { Status: 200, Range: null, ETag.Length: > 0 } => start == 0,
                    _ => false,
                },
            cancellation,
            range: new RangeHeaderValue(start, start + length - 1)
        );

    /// <summary>If the answer to a completion was lost, its repetition finds no upload. The object then shows the outcome.</summary>
    private async Task CompleteAsync(string key, (string, string) upload, string list, long size, CancellationToken cancellation)
    {
        var answer = await bucket.SendAsync(
            HttpMethod.Post,
            key,
            [upload],
            completed => completed.Is("CompleteMultipartUploadResult"),
            cancellation,
            Encoding.UTF8.GetBytes(list),
            accepted: "NoSuchUpload"
        );
        if (
            answer.Is("Error")
            && await ReadAsync(key, 0, 1, cancellation) is var first
            && (first.Range?.Length ?? first.Body.Length) != size
        )
        {
            throw new IOException($"S3 has lost the upload of {key}");
        }
    }

    private async Task UploadPartsAsync(string key, FileStream file, byte[] part, CancellationToken cancellation)
    {
        var started = await bucket.SendAsync(
            HttpMethod.Post,
            key,
            [("uploads", "")],
            answer => answer.Is("InitiateMultipartUploadResult") && answer.Elements("UploadId").Any(),
            cancellation
        );
        var upload = ("uploadId", started.Elements("UploadId").First());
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
                    IsStored,
                    cancellation,
                    part.AsMemory(0, length)
                );
                list.Append($"<Part><PartNumber>{number}</PartNumber><ETag>{WebUtility.HtmlEncode(sent.ETag)}</ETag></Part>");
            }

            await CompleteAsync(key, upload, $"{list}</CompleteMultipartUpload>", file.Length, cancellation);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            try
            {
                // S3 keeps and bills the parts of an upload until it is aborted.
                await bucket.SendAsync(HttpMethod.Delete, key, [upload], IsDeleted, CancellationToken.None, accepted: "NoSuchUpload");
            }
            catch (IOException e)
            {
                throw new IOException($"{failure.Message}. The uploaded parts could not be removed: {e.Message}", failure);
            }

            throw;
        }
    }
}
