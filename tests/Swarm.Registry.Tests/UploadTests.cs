using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.Time.Testing;

namespace Swarm.Registry.Tests;

/// <summary>Uploads to registries that interrupt them, refuse them, or take long.</summary>
public sealed class UploadTests
{
    private const int Kept = 100;
    private static readonly RegistryOptions Quick = new() { RetryDelay = TimeSpan.FromMilliseconds(1), Attempts = 3 };

    private readonly byte[] _content = new byte[20 << 20];
    private readonly ConcurrentQueue<string> _ranges = [];

    public UploadTests() => new Random(3).NextBytes(_content);

    [Fact]
    public async Task Blob_of_any_size_is_one_request()
    {
        var received = new MemoryStream();
        using var registry = Registry(
            async (request, response) =>
            {
                await request.InputStream.CopyToAsync(received);
                await ScriptedRegistry.SendAsync(response, [], 201);
            }
        );
        await UploadAsync(registry);
        Assert.Equal([""], _ranges);
        Assert.Equal(_content, received.ToArray());
    }

    /// <param name="resumes">Whether the registry accepts the rest of an interrupted upload.</param>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Interrupted_upload_is_resumed_or_starts_again(bool resumes)
    {
        var received = new MemoryStream();
        using var registry = Registry(
            async (request, response) =>
            {
                if (_ranges.Count == 1)
                {
                    var start = new byte[Kept];
                    await request.InputStream.ReadExactlyAsync(start);
                    received.Write(start);
                    response.Abort();
                    return;
                }

                var accepted = resumes || request.Headers["Content-Range"] is null;
                received.SetLength(resumes ? Kept : 0);
                await request.InputStream.CopyToAsync(received);
                await ScriptedRegistry.SendAsync(response, [], accepted ? 201 : 400);
            }
        );
        await UploadAsync(registry);
        var rest = $"{Kept}-{_content.Length - 1}";
        Assert.Equal(resumes ? ["", rest] : ["", rest, ""], _ranges);
        Assert.Equal(_content, received.ToArray());
    }

    [Theory]
    [InlineData(413, 1)]
    [InlineData(400, 1)]
    [InlineData(503, 4)] // one, and three after the progress that the registry reports
    public async Task Refused_upload_is_not_repeated_forever(int status, int requests)
    {
        using var registry = Registry(
            async (request, response) =>
            {
                await request.InputStream.CopyToAsync(Stream.Null);
                await ScriptedRegistry.SendAsync(response, [], status);
            }
        );
        var error = await Assert.ThrowsAsync<RegistryException>(() => UploadAsync(registry));
        Assert.StartsWith($"received unexpected HTTP status: {status}", error.Message, StringComparison.Ordinal);
        Assert.Equal(requests, _ranges.Count);
    }

    /// <param name="isInterrupted">Whether the connection breaks. Otherwise, the registry refuses the digest.</param>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Failed_stream_is_reported_and_not_repeated(bool isInterrupted)
    {
        using var registry = Registry(
            async (request, response) =>
            {
                if (isInterrupted)
                {
                    await request.InputStream.ReadExactlyAsync(new byte[Kept]);
                    response.Abort();
                    return;
                }

                await request.InputStream.CopyToAsync(Stream.Null);
                await ScriptedRegistry.SendAsync(response, [], request.HttpMethod == "PATCH" ? 202 : 400);
            }
        );
        using var client = new RegistryClient(Quick, TimeProvider.System);
        var parts = new ReadOnlyMemory<byte>[] { _content }.ToAsyncEnumerable();
        Assert.Null(await client.Writable(registry.Host, "a", null, []).TryStreamBlobAsync(parts, default));
        Assert.Equal(isInterrupted ? 1 : 2, _ranges.Count);
    }

    [Fact]
    public async Task Registry_may_take_minutes_to_store_a_blob()
    {
        var time = new FakeTimeProvider();
        using var registry = Registry(
            async (request, response) =>
            {
                await request.InputStream.CopyToAsync(Stream.Null);
                time.Advance(TimeSpan.FromMinutes(5));
                await ScriptedRegistry.SendAsync(response, [], 201);
            }
        );
        await UploadAsync(registry, time);
        Assert.Single(_ranges);
    }

    [Fact]
    public async Task Time_limit_applies_to_each_part_of_an_upload_and_not_to_the_whole()
    {
        var time = new FakeTimeProvider();
        using var client = new RegistryClient(Quick, time);
        var almost = Quick.UploadTimeout - TimeSpan.FromSeconds(1);
        using var content = new BlobContent(new MemoryStream(_content), 0, client, _ => time.Advance(almost));
        await content.CopyToAsync(Stream.Null);
        Assert.False(content.Stalled.IsCancellationRequested);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(content.Stalled.IsCancellationRequested);
    }

    private async Task UploadAsync(ScriptedRegistry registry, TimeProvider? time = null)
    {
        using var client = new RegistryClient(Quick, time ?? TimeProvider.System);
        await client
            .Writable(registry.Host, "a", null, [])
            .UploadBlobAsync(Digest.Of(_content), [], () => new MemoryStream(_content), null, default);
    }

    /// <summary>A registry that has no blobs, and reports <see cref="Kept"/> bytes for every upload.</summary>
    /// <param name="receive">Responds to an upload's content.</param>
    private ScriptedRegistry Registry(Func<HttpListenerRequest, HttpListenerResponse, Task> receive) =>
        new(
            (request, response) =>
            {
                switch (request.HttpMethod)
                {
                    case "POST":
                        response.Headers["Location"] = "/v2/a/blobs/uploads/1?state=x";
                        return ScriptedRegistry.SendAsync(response, [], 202);
                    case "PUT" or "PATCH":
                        _ranges.Enqueue(request.Headers["Content-Range"] ?? "");
                        return receive(request, response);
                    case "GET":
                        response.Headers["Range"] = $"0-{Kept - 1}";
                        return ScriptedRegistry.SendAsync(response, [], 204);
                    default:
                        return ScriptedRegistry.SendAsync(response, [], 404);
                }
            }
        );
}
