using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Swarm.Cli.Images;
using Swarm.Cli.Output;
using Swarm.Images.Images;
using Swarm.Registry;

namespace Swarm.Cli.Registries;

/// <summary>`docker manifest inspect`. The client asks the registry itself, so it needs no engine.</summary>
internal static class ManifestCommand
{
    public static Command Inspect()
    {
        var flags = new FlagSet();
        var insecure = flags.Switch("insecure", null, "Allow a registry without TLS, or with a certificate that is not trusted");
        var verbose = flags.Switch("verbose", 'v', "Show the digest and the platform of each image too");
        return new Command(
            "IMAGE",
            "Show the manifest or the index of an image in its registry",
            flags,
            ArgumentCount.Exactly(1),
            async call =>
            {
                var (session, name) = (call.Session, ImageName.WithTag(call.Arguments[0]));
                var image = ImageReference.Parse(name);
                var options = new RegistryOptions
                {
                    Proxies = GlobalOptions.Proxies,
                    InsecureRegistries = insecure.Value ? new HashSet<string> { image.Host } : [],
                };
                using var client = new RegistryClient(options, session.Time);
                var repository = client.Repository(image.Host, image.Path, RegistryAuth.Parse(session.Configuration.Credentials.For(name)));
                try
                {
                    await repository.PingAsync(call.Cancellation);
                    var reference = name.Contains('@') ? name.Split('@')[1] : ImageName.Split(name).Tag;
                    var found = await repository.GetManifestAsync(reference, call.Cancellation);
                    var json = Encoding.UTF8.GetString(found.Content);
                    if (verbose.Value)
                    {
                        json = JsonText.Of(await DescribeAllAsync(repository, image.ToString(), found, call.Cancellation));
                    }

                    await session.RawOut.WriteLineAsync(JsonText.Indent(json, found.Manifest.IsIndex && !verbose.Value ? "   " : "\t"));
                    return 0;
                }
                catch (RegistryException e)
                {
                    var isMissing = e.Fault is RegistryFault.ManifestUnknown or RegistryFault.NameUnknown;
                    throw new CommandException(isMissing ? $"no such manifest: {image}" : e.Message);
                }
            }
        );
    }

    /// <summary>Returns the description of an image, or a list with those of an index's images.</summary>
    private static async Task<object> DescribeAllAsync(
        RegistryRepository repository,
        string name,
        FetchedManifest found,
        CancellationToken cancellation
    )
    {
        if (!found.Manifest.IsIndex)
        {
            return await DescribeAsync(repository, name, found, platform: null, cancellation);
        }

        var images = new List<object>();
        foreach (var entry in found.Manifest.Manifests ?? [])
        {
            var image = await repository.GetManifestAsync(entry.Digest, cancellation);
            images.Add(await DescribeAsync(repository, $"{name.Split('@')[0]}@{entry.Digest}", image, entry.Platform, cancellation));
        }

        return images;
    }

    /// <param name="platform">What the index says. Without one, the image's configuration is read.</param>
    private static async Task<Dictionary<string, object?>> DescribeAsync(
        RegistryRepository repository,
        string name,
        FetchedManifest image,
        Platform? platform,
        CancellationToken cancellation
    )
    {
        if (platform is null && image.Manifest.Config is { } config)
        {
            var content = await repository.GetSmallBlobAsync(config, Manifest.MaxSize, cancellation);
            platform = JsonSerializer.Deserialize(content, ManifestJson.Default.Platform);
        }

        return new Dictionary<string, object?>
        {
            ["Ref"] = name,
            ["Descriptor"] = new Dictionary<string, object?>
            {
                ["mediaType"] = image.Manifest.ContentType,
                ["digest"] = image.Digest.ToString(),
                ["size"] = (long)image.Content.Length,
                ["platform"] = JsonSerializer.SerializeToElement(platform ?? new Platform(), ManifestJson.Default.Platform),
            },
            ["Raw"] = image.Content,
            [image.Manifest.ContentType == MediaTypes.DockerManifest ? "SchemaV2Manifest" : "OCIManifest"] = JsonElement.Parse(
                image.Content
            ),
        };
    }
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(Platform))]
internal sealed partial class ManifestJson : JsonSerializerContext;
