using System.IO.Compression;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Compose.Conversion;

namespace Swarm.Compose.Deployment;

/// <summary>Brings the content of a plan's secrets and configs to the cluster.</summary>
internal sealed class FileUploads(EngineClient client, StackPlan plan, DeployOutput output)
{
    /// <summary>A larger archive stays out of the Raft log.</summary>
    private const int MaxInlineBytes = 64 * 1024;

    /// <summary>Uploads the large archives, and returns the files for the managers, which number them.</summary>
    /// <param name="sendsAll">Whether to send the content of existing versions too, instead of their ids.</param>
    internal async Task<DeployedFiles> DescribeAsync(bool sendsAll, CancellationToken cancellation)
    {
        var secrets = await VersionsAsync(plan.Secrets, plan.Stack.Secrets, file => SecretOfAsync(file, cancellation));
        var configs = await VersionsAsync(plan.Configs, plan.Stack.Configs, file => Task.FromResult(StackPlan.SecretOf(file)));
        return new(secrets, configs, plan.Prunes);

        async Task<FileVersion[]> VersionsAsync(FilePlan known, IReadOnlyList<StackFile> files, Func<StackFile, Task<SecretSpec>> contentOf)
        {
            List<FileVersion> versions = [];

            // External files that no stack has versioned are left out, because a certificate may be renewed meanwhile.
            foreach (var file in files.Where(one => one.Content is not null || known.Versions[one.Key].Labels.ContainsKey(StackLabels.Key)))
            {
                var version = known.Versions[file.Key];
                var isSent = file.Content is not null && (sendsAll || known.New.Exists(one => one.Key == file.Key));
                versions.Add(new(version.Name, isSent ? null : version.Id, isSent ? await contentOf(file) : null));
            }

            return [.. versions];
        }
    }

    /// <summary>Creates the new versions through Docker's routes, with the numbers of the plan.</summary>
    internal async Task CreateAsync(CancellationToken cancellation)
    {
        // A manager may lack the space for an archive, so uploads come before any change.
        List<SecretSpec> secrets = [];
        foreach (var file in plan.Secrets.New)
        {
            secrets.Add(await SecretOfAsync(file, cancellation));
        }

        foreach (var (file, secret) in plan.Secrets.New.Zip(secrets))
        {
            output.Say($"Creating secret {file.Name}");
            plan.Secrets.Created(file, await client.CreateSecretAsync(secret, cancellation));
        }

        foreach (var file in plan.Configs.New)
        {
            output.Say($"Creating config {file.Name}");
            plan.Configs.Created(file, await client.CreateConfigAsync(StackPlan.ConfigOf(file), cancellation));
        }
    }

    private async Task<SecretSpec> SecretOfAsync(StackFile file, CancellationToken cancellation)
    {
        var mark = new ContentMark(file.Content!).After(plan.Secrets.LastMarkOf(file.Key));
        var labels = new Dictionary<string, string?>(file.Labels) { [StackLabels.Mark] = mark };
        var secret = StackPlan.SecretOf(file) with { Labels = labels };
        if (FilePlan.ArchiveText(file) is not { } text)
        {
            return secret;
        }

        output.Say($"Sending {text}");
        using var packed = new MemoryStream();
        await using (var gzip = new GZipStream(packed, CompressionLevel.Fastest, leaveOpen: true))
        {
            await gzip.WriteAsync(file.Content, cancellation);
        }

        if (packed.Length <= MaxInlineBytes)
        {
            return secret with { Data = packed.ToArray() };
        }

        var key = await client.SendStackFilesAsync(packed.ToArray(), cancellation);
        return secret with { Data = key.Data, Labels = labels.Concat(key.Labels!).ToDictionary() };
    }
}
