using System.Text.Json;
using Swarm.Api.Client;
using Swarm.BuildKit.Exports;
using Swarm.Cli.Images;
using Swarm.Cli.Output;

namespace Swarm.Cli.Builds;

/// <summary>Completes a build on the client: saves images, and reports the result.</summary>
internal static class BuildResult
{
    /// <summary>Returns the id of the image or the digest of the index, or empty if the build has made neither.</summary>
    public static string IdOf(IReadOnlyDictionary<string, string> result) =>
        result.GetValueOrDefault(ImageOutputs.IdKey) ?? result.GetValueOrDefault(ImageOutputs.DigestKey, "");

    /// <param name="result">The exporter's response.</param>
    public static async Task FinishAsync(
        Session session,
        BuildFlags flags,
        List<BuildOutput> outputs,
        IReadOnlyDictionary<string, string> result,
        CancellationToken cancellation
    )
    {
        var id = IdOf(result);

        // Earlier engines ignore the request to push, and describe no result.
        var isPushed = result.ContainsKey(ImageOutputs.DescriptorKey);
        foreach (var output in outputs)
        {
            var names = output.Names.Split(',', StringSplitOptions.RemoveEmptyEntries);
            if (output.Type == OutputType.Archive)
            {
                var query = new QueryString().AddEach("names", names.DefaultIfEmpty(id));
                using var response = await session.Engine.RequestAsync(HttpMethod.Get, "/images/get" + query, cancellation);
                await output.WriteAsync(await response.Content.ReadAsStreamAsync(cancellation), session.Streams, cancellation);
            }

            foreach (var name in output.Pushes && !isPushed ? names : [])
            {
                var (repository, tag) = ImageName.Split(ImageName.WithTag(name));
                await new ProgressDisplay(flags.Quiet.Value ? TextWriter.Null : session.Error, columns: null).ShowAsync(
                    PushCommand.Start(session, repository, tag, platform: null, cancellation)
                );
            }
        }

        if (flags.Quiet.Value && id.Length > 0)
        {
            await session.Out.WriteLineAsync(id);
        }

        if (flags.IdFile.IsSet)
        {
            await File.WriteAllTextAsync(flags.IdFile.Value, id, cancellation);
        }

        if (flags.MetadataFile.IsSet)
        {
            var metadata = JsonText.Map(result.OrderBy(pair => pair.Key, StringComparer.Ordinal).ToDictionary());
            if (result.GetValueOrDefault(ImageOutputs.DescriptorKey) is { } descriptor)
            {
                metadata[ImageOutputs.DescriptorKey] = JsonElement.Parse(Convert.FromBase64String(descriptor));
            }

            await File.WriteAllTextAsync(flags.MetadataFile.Value, JsonText.Indent(JsonText.Of(metadata), "  "), cancellation);
        }
    }
}
