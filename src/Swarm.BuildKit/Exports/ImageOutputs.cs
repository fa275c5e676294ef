using System.Text.Json;
using Swarm.BuildKit.Caches;
using Swarm.Images.Images;
using Swarm.Registry;

namespace Swarm.BuildKit.Exports;

/// <summary>Exports the result of a build as an image or an index: to this node, to a registry, or to the client.</summary>
public sealed class ImageOutputs(ImageStore images, ExportContext context)
{
    /// <summary>Names in the response. An index has no configuration, so its digest is its id.</summary>
    public const string IdKey = "containerimage.config.digest",
        DigestKey = "containerimage.digest",
        DescriptorKey = "containerimage.descriptor",
        NameKey = "image.name";

    private ImageExport Content => context.Content;

    /// <summary>Names the result on this node, and pushes it if the output says so.</summary>
    public async Task StoreAsync(OutputRequest output, CancellationToken cancellation)
    {
        var tags = output.Names.Where(name => name.Tag is not null).ToList();
        var isIndex = IsIndex(output);
        var root = await context.Progress.ShowAsync("exporting to image", _ =>
        {
            var root = isIndex || output.Pushes ? Assemble(output) : null;
            if (isIndex)
            {
                Content.Keep(root!, tags);
            }
            else
            {
                tags.ForEach(tag => images.Tag(context.Outcome.Images[0].Id, tag));
            }

            return Task.FromResult(root);
        });
        foreach (var name in output.Pushes ? output.Names : [])
        {
            Describe(await context.Progress.ShowAsync($"pushing {name.Canonical}", report => PushAsync(root!, name, report, cancellation)));
        }

        if (tags.Count > 0 && await images.RecordTagsAsync(cancellation) is { } warning)
        {
            await context.Progress.ShowAsync($"WARNING: {warning}", _ => Task.FromResult(true));
        }

        // The digest of a push or of an archive takes precedence over the local one.
        var isDescribed = context.Response.ContainsKey(DigestKey);
        if (!isDescribed && isIndex)
        {
            Describe(root!);
        }
        else if (!isDescribed)
        {
            // Clients use this digest as the id of the image.
            context.Response[DigestKey] = context.Response[IdKey] = context.Outcome.Images[0].Id;
        }

        if (output.NameText.Length > 0)
        {
            context.Response[NameKey] = output.NameText;
        }
    }

    /// <summary>Sends the result to the client as an OCI layout.</summary>
    public async Task SendAsync(OutputRequest output, CancellationToken cancellation)
    {
        var client = await context.Client();
        var sent = await context.Progress.ShowAsync($"exporting to {output.Type} image format", async report =>
        {
            var root = Assemble(output);
            root = output.IsUncompressed ? root : await Content.CompressAsync(root, cancellation);
            await (
                output.IsFolder
                    ? new ClientStore(client, ClientStore.Export).WriteAsync(
                        Content,
                        root,
                        bytes => report("sending blobs", bytes),
                        cancellation
                    )
                    : client.SendFileAsync(
                        ExportContext.HeadersOf(output),
                        archive => Content.WriteArchive(root, output.Names, forDocker: output.Type == "docker", archive, cancellation),
                        bytes => report("sending tarball", bytes),
                        cancellation
                    )
            );
            return root;
        });
        Describe(sent);
        context.Response.Remove(NameKey);
        if (output.Names.Count > 0)
        {
            context.Response[NameKey] = string.Join(',', output.Names.Select(name => name.Canonical));
        }
    }

    private bool IsIndex(OutputRequest output) =>
        context.Outcome.IsMultiPlatform || context.Provenance is { Request.IsDefault: false } || output.Annotations.NeedsIndex;

    /// <summary>Returns the manifest of the image, or an index of the images followed by their attestations.</summary>
    private Descriptor Assemble(OutputRequest output)
    {
        var annotations = output.Annotations;
        var manifests = context
            .Outcome.Images.Select(image =>
                Content.AddImage(image.Id, annotations.At(OutputAnnotations.Manifest, image.Platform)) with
                {
                    Annotations = annotations.At(OutputAnnotations.ManifestDescriptor, image.Platform),
                }
            )
            .ToList();
        if (!IsIndex(output))
        {
            return manifests[0];
        }

        var attestations = context.Provenance is { } provenance
            ? manifests.Zip(context.Outcome.Images, (manifest, image) =>
                Content.AddAttestation(manifest, provenance.Of(image), output.Names)
            )
            : [];
        return Content.AddIndex(manifests.Concat(attestations), annotations.At(OutputAnnotations.Index)) with
        {
            Annotations = annotations.At(OutputAnnotations.IndexDescriptor),
        };
    }

    private async Task<Descriptor> PushAsync(
        Descriptor root,
        ImageReference name,
        Action<string, long> report,
        CancellationToken cancellation
    )
    {
        var login = await (await context.Client()).RegistryAuthAsync(name.Host, cancellation);
        return await Content.PushAsync(root, name, isLocal: true, login, PushedBytes.Into(report), cancellation);
    }

    private void Describe(Descriptor root)
    {
        context.Response[DigestKey] = root.Digest;
        context.Response[DescriptorKey] = Convert.ToBase64String(
            JsonSerializer.SerializeToUtf8Bytes(root, BuildKitJson.Default.Descriptor)
        );
        if (MediaTypes.IsIndex(root.MediaType))
        {
            context.Response.Remove(IdKey);
        }
        else
        {
            context.Response[IdKey] = context.Outcome.Images[0].Id;
        }
    }
}

/// <summary>Adds up the progress of the layers of a push.</summary>
internal static class PushedBytes
{
    public static Action<PushProgress> Into(Action<string, long> report)
    {
        var layers = new Dictionary<string, long>();
        return step =>
        {
            if (step.Total > 0)
            {
                layers[step.Id] = step.Current;
                report("pushing layers", layers.Values.Sum());
            }
        };
    }
}
