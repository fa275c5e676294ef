using System.Collections.Concurrent;
using System.Globalization;
using System.IO.Compression;
using System.Net;
using System.Text;
using Swarm.Registry;

namespace Swarm.Images.Tests.Images;

/// <summary>An image with arbitrary layers and a registry that serves it. Any part can be forged.</summary>
internal sealed class FakeImage
{
    private readonly Dictionary<string, byte[]> _blobs = [];
    private byte[] _manifest = [];
    private string _type = MediaTypes.OciManifest;

    /// <summary>Awaited before sending a blob.</summary>
    public Func<string, HttpListenerResponse, Task>? Before { get; set; }

    /// <summary>Digests of the requested blobs, in order.</summary>
    public ConcurrentQueue<string> Requested { get; } = [];

    public Digest ManifestDigest => Digest.Of(_manifest);

    public IReadOnlyList<string> LayerDigests { get; private set; } = [];

    /// <param name="layers">Uncompressed archives.</param>
    /// <param name="diffIds">Diff ids in the configuration; <c>null</c> for the correct ones.</param>
    /// <param name="compress"><c>null</c> for gzip.</param>
    public static FakeImage Of(
        IReadOnlyList<byte[]> layers,
        IReadOnlyList<string>? diffIds = null,
        Func<byte[], byte[]>? compress = null
    ) => OfBlobs([.. layers.Select(compress ?? Gzip)], diffIds ?? [.. layers.Select(layer => Digest.Of(layer).ToString())]);

    public static FakeImage OfBlobs(IReadOnlyList<byte[]> blobs, IReadOnlyList<string> diffIds)
    {
        var image = new FakeImage();
        var ids = string.Join(',', diffIds.Select(id => $"\"{id}\""));
        var config = Encoding.UTF8.GetBytes(
            "{\"architecture\":\"amd64\",\"os\":\"linux\",\"config\":{},\"rootfs\":{\"type\":\"layers\",\"diff_ids\":[" + ids + "]}}"
        );
        image._manifest = new Manifest
        {
            SchemaVersion = 2,
            MediaType = MediaTypes.OciManifest,
            Config = image.Add(config, "application/vnd.oci.image.config.v1+json"),
            Layers = [.. blobs.Select(blob => image.Add(blob, "application/vnd.oci.image.layer.v1.tar+gzip"))],
        }.ToJson();
        image.LayerDigests = [.. blobs.Select(blob => Digest.Of(blob).ToString())];
        return image;
    }

    /// <summary>Replaces the media types with those of Docker's "Image Manifest Version 2, Schema 2".</summary>
    public FakeImage AsDocker()
    {
        var manifest = Manifest.Parse(_manifest);
        _type = MediaTypes.DockerManifest;
        _manifest = (
            manifest with
            {
                MediaType = _type,
                Config = manifest.Config! with { MediaType = "application/vnd.docker.container.image.v1+json" },
                Layers = manifest.Layers!.ConvertAll(layer =>
                    layer with
                    {
                        MediaType = "application/vnd.docker.image.rootfs.diff.tar.gzip",
                    }
                ),
            }
        ).ToJson();
        return this;
    }

    /// <summary>Gives the layers URLs, with which a registry accepts the manifest without them.</summary>
    public FakeImage WithLayersElsewhere()
    {
        var manifest = Manifest.Parse(_manifest);
        manifest = manifest with { Layers = manifest.Layers!.ConvertAll(layer => layer with { Urls = ["http://127.0.0.1:1/layer"] }) };
        manifest.Layers.ForEach(layer => _blobs.Remove(layer.Digest));
        _manifest = manifest.ToJson();
        return this;
    }

    /// <param name="hasBlobs">Whether the registry has the layers and the configuration, not only the manifest.</param>
    public ScriptedRegistry Serve(bool hasBlobs = true) =>
        new(
            async (request, response) =>
            {
                var path = request.Url!.AbsolutePath;
                var name = path[(path.LastIndexOf('/') + 1)..];
                if (path.Contains("/manifests/", StringComparison.Ordinal))
                {
                    response.ContentType = _type;
                    await ScriptedRegistry.SendAsync(response, request.HttpMethod == "HEAD" ? [] : _manifest);
                }
                else if (hasBlobs && _blobs.TryGetValue(name, out var blob))
                {
                    Requested.Enqueue(name);
                    if (Before is not null)
                    {
                        await Before(name, response);
                    }

                    var from = request.Headers["Range"] is { } range
                        ? int.Parse(range.Split('=', '-')[1], CultureInfo.InvariantCulture)
                        : 0;
                    await ScriptedRegistry.SendAsync(response, blob[from..], from > 0 ? 206 : 200);
                }
                else if (hasBlobs && path.EndsWith("/tags/list", StringComparison.Ordinal))
                {
                    await ScriptedRegistry.SendAsync(response, "{\"tags\":[\"1\",\"2\"]}"u8.ToArray());
                }
                else
                {
                    await ScriptedRegistry.SendAsync(response, [], path == "/v2/" ? 200 : 404);
                }
            }
        );

    public static byte[] Gzip(byte[] plain)
    {
        using var output = new MemoryStream();
        using (var gzip = new GZipStream(output, CompressionLevel.Fastest))
        {
            gzip.Write(plain);
        }

        return output.ToArray();
    }

    private Descriptor Add(byte[] blob, string type)
    {
        var digest = Digest.Of(blob).ToString();
        _blobs[digest] = blob;
        return new Descriptor
        {
            MediaType = type,
            Digest = digest,
            Size = blob.Length,
        };
    }
}
