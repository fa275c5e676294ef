using System.Net;
using Microsoft.AspNetCore.Http;
using Swarm.Manager.Operations.Exec;
using Swarm.Model;
using Swarm.Registry;
using Swarm.RegistryServer.Http;
using Swarm.Rpc;
using Swarm.Rpc.Images;
using Swarm.Store;

namespace Swarm.RegistryServer.Content;

/// <summary>Reads the registry's content from this manager, or from another one that stores it.</summary>
public sealed class ContentReader(IObjectStore store, RegistryStorage storage)
{
    private const string BlobType = "application/octet-stream";

    private const int BufferSize = 128 << 10;

    /// <summary>Sends a blob. Clients may request a part of it.</summary>
    public async Task SendAsync(HttpContext context, RegistryBlob blob)
    {
        if (storage.TryOpen(blob.Id) is { } file)
        {
            if (context.Request.Headers.Range.Count == 0)
            {
                await SendAsync(context, file);
                return;
            }

            await TypedResults.Stream(file, BlobType, enableRangeProcessing: true).ExecuteAsync(context);
            return;
        }

        await FromPeerAsync(
            blob,
            context.Request.Headers.Range,
            async response =>
            {
                context.Response.StatusCode = (int)response.StatusCode;
                context.Response.ContentType = BlobType;
                context.Response.ContentLength = response.Content.Headers.ContentLength;
                context.Response.Headers.AcceptRanges = "bytes";
                context.Response.Headers.ContentRange = response.Content.Headers.ContentRange?.ToString();
                await response.Content.CopyToAsync(context.Response.Body, context.RequestAborted);
            },
            context.RequestAborted
        );
    }

    /// <summary>
    /// Sends a whole file. It is read into large buffers of the response, because small ones would be encrypted one by one.
    /// </summary>
    private static async Task SendAsync(HttpContext context, Stream file)
    {
        await using var opened = file;
        context.Response.ContentType = BlobType;
        context.Response.ContentLength = file.Length;
        context.Response.Headers.AcceptRanges = "bytes";
        var writer = context.Response.BodyWriter;
        for (int count; (count = await file.ReadAsync(writer.GetMemory(BufferSize), context.RequestAborted)) > 0; )
        {
            writer.Advance(count);
            await writer.FlushAsync(context.RequestAborted);
        }
    }

    /// <summary>Reads a manifest and verifies its digest.</summary>
    public async Task<byte[]> ReadManifestAsync(RegistryBlob blob, CancellationToken cancellation)
    {
        var digest = Digest.Parse(blob.Id);
        if (storage.Contains(digest))
        {
            try
            {
                return storage.Blobs.Read(digest, Manifest.MaxSize);
            }
            catch (Exception e) when (e is FileNotFoundException or InvalidDataException)
            {
                // The file was deleted meanwhile, or is damaged. Another manager has a copy.
            }
        }

        byte[] content = [];
        await FromPeerAsync(
            blob,
            range: null,
            async response => content = await response.Content.ReadAsByteArrayAsync(cancellation),
            cancellation
        );
        return Digest.Of(content) == digest
            ? content
            : throw RegistryError.Unavailable($"another manager sent a damaged manifest {digest}");
    }

    /// <summary>Requests a blob from the managers that store it, until one responds.</summary>
    /// <exception cref="RegistryError">503: none responds.</exception>
    private async Task FromPeerAsync(RegistryBlob blob, string? range, Func<HttpResponseMessage, Task> read, CancellationToken cancellation)
    {
        var failure = "";
        foreach (var node in blob.Holders.Select(store.View.Nodes.Find).OfType<Node>().OrderBy(node => node.Status.State == NodeState.Down))
        {
            try
            {
                using var http = storage.Peers.Connect(TaskExecs.AddressOf(node), node.Id);
                using var response = await RequestAsync(http, blob.Id, range, cancellation);
                if (response.IsSuccessStatusCode || response.StatusCode == HttpStatusCode.RequestedRangeNotSatisfiable)
                {
                    await read(response);
                    return;
                }

                failure = $"{node.Description.Hostname} responded with status {(int)response.StatusCode}";
            }
            catch (Exception e) when (e is RpcFault or HttpRequestException { HttpRequestError: not HttpRequestError.ResponseEnded })
            {
                failure = e.Message;
            }
        }

        throw RegistryError.Unavailable($"no manager that stores {blob.Id} responds: {failure}");
    }

    private static async Task<HttpResponseMessage> RequestAsync(
        HttpClient http,
        string digest,
        string? range,
        CancellationToken cancellation
    )
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"/v2/{IImageContent.StoredHere}/blobs/{digest}")
        {
            Version = http.DefaultRequestVersion,
            VersionPolicy = http.DefaultVersionPolicy,
        };
        if (!string.IsNullOrEmpty(range))
        {
            request.Headers.TryAddWithoutValidation("Range", range);
        }

        return await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
    }
}
