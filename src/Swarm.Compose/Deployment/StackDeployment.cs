using System.IO.Compression;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Compose.Conversion;
using Swarm.Compose.Transport;
using Swarm.Contracts.Values;

namespace Swarm.Compose.Deployment;

/// <summary>
/// Deploys a stack: creates networks, secrets and configs, then creates or updates services, and finally removes what is no
/// longer used. Every step checks the current state, so that the next deployment completes an interrupted one.
/// </summary>
/// <param name="say">Receives a line for each change.</param>
/// <param name="warn">Receives warnings for the user.</param>
public sealed class StackDeployment(EngineClient client, Stack stack, DeployOptions options, Action<string> say, Action<string> warn)
{
    /// <summary>A larger archive stays out of the Raft log.</summary>
    private const int MaxInlineBytes = 64 * 1024;

    private readonly HashSet<string> _warned = [];

    /// <summary>The ids of the secrets and configs whose removal was requested.</summary>
    private readonly HashSet<string> _tried = [];

    private StackPlan? _deployed;

    /// <summary>The ids of the images that the stack builds, by their tags: first those of the previous builds, or empty.</summary>
    public Dictionary<string, string> Built { get; init; } = [];

    /// <summary>Builds these images once the deployment is known to be valid, and updates <see cref="Built"/>.</summary>
    public Func<Task> Build { get; init; } = () => Task.CompletedTask;

    /// <summary>Is told for a source of data how many of its bytes have been sent, and how many it has.</summary>
    public Action<string, long, long> Progress { get; init; } = (_, _, _) => { };

    /// <summary>Has the message and the flag for a recorded deployment. Without it, the client changes each service itself.</summary>
    public DeployRequest? Recording { get; init; }

    /// <summary>The deployment that the managers carry out, or <c>null</c> if nothing changes or they cannot.</summary>
    public DeploymentInfo? Recorded { get; private set; }

    /// <summary>Whether the managers have found that nothing changes.</summary>
    public bool IsUnchanged { get; private set; }

    /// <summary>The stack's services as they were just before the deployment changed them.</summary>
    public IReadOnlyList<Service> Before { get; private set; } = [];

    /// <returns>The ids of the services.</returns>
    /// <exception cref="EngineClientException">The engine returned an error. Earlier changes are not reverted.</exception>
    /// <exception cref="ComposeException">The stack does not suit the cluster, and nothing was changed.</exception>
    public async Task<IReadOnlyList<string>> DeployAsync(CancellationToken cancellation)
    {
        var plan = await StackPlan.MakeAsync(client, stack, options, cancellation);
        var specs = await SpecsAsync(plan, cancellation);
        var (check, inTheWay) = (default(StackCheck), plan.Removed.ToList());
        if (plan.Project is not null)
        {
            (check, inTheWay) = await plan.CheckAsync(client, specs, cancellation);
        }

        await Build();
        if (stack.Builds.Count > 0 && plan.Project?.WrittenCopies.Any() == true)
        {
            // Only the new images show which tasks are replaced.
            await plan.CheckAsync(client, specs, cancellation);
        }

        await ReportAsync(plan, namesRules: false, cancellation);
        await SendDataAsync(plan, check, cancellation);
        await PrepareAsync(plan, cancellation);

        // The services may have new versions after a long build.
        Before = await client.ServicesAsync(cancellation, StackFilter(stack.Name));
        var changes = new ServiceChanges(client, plan, specs, options, Before)
        {
            InTheWay = inTheWay,
            Say = say,
            Warn = Warn,
        };
        var response = specs.AreRecorded ? await changes.TryRecordAsync(Recording!, cancellation) : null;
        (Recorded, IsUnchanged) = (response?.Deployment, response is { Deployment: null });
        var ids = response is null ? await changes.ApplyAsync(cancellation) : changes.IdsIn(Recorded);
        await CleanUpAsync(plan, cancellation);
        _deployed = plan;
        return ids;
    }

    /// <summary>Removes the secrets and configs that only the services needed which had yet to begin or to be pruned.</summary>
    public Task CleanUpAgainAsync(CancellationToken cancellation) => CleanUpAsync(_deployed!, cancellation);

    /// <summary>Asks the nodes after a deployment whether a write has kept its edits from arriving.</summary>
    /// <exception cref="ComposeException">It has.</exception>
    public async Task VerifyAsync(CancellationToken cancellation)
    {
        if (_deployed is { Project: { } project })
        {
            StackPlan.Refuse([.. await project.UndeliveredAsync(client, _deployed.Secrets.Versions, cancellation)]);
        }
    }

    /// <summary>Returns a filter for the objects of a stack.</summary>
    public static KeyValuePair<string, string>[] StackFilter(string name) => [new("label", $"{StackLabels.Namespace}={name}")];

    /// <summary>Says what <see cref="DeployAsync(CancellationToken)"/> would do, and refuses what it would refuse.</summary>
    public async Task DescribeAsync(CancellationToken cancellation)
    {
        var plan = await StackPlan.MakeAsync(client, stack, options, cancellation);
        var changes = (await plan.CheckAsync(client, await SpecsAsync(plan, cancellation), cancellation)).Check?.Services
            ?? throw new ComposeException("this engine cannot do a dry run: that needs Swarm's daemon");
        await ReportAsync(plan, namesRules: true, cancellation);
        changes.SelectMany(change => change.Warnings, (change, warning) => $"{change.Name}: {warning}").ToList().ForEach(Warn);
        plan.Project?.Uploads.ForEach(upload => say($"Would send {TextOf(upload, upload.Open(cancellation).Size)}"));
        plan.Describe(changes, await InventoryAsync(plan, cancellation)).ToList().ForEach(say);
    }

    private async Task CleanUpAsync(StackPlan plan, CancellationToken cancellation)
    {
        var needed = (await client.ServicesAsync(cancellation))
            .SelectMany(one => new[] { one.Spec, one.RollbackSpec ?? one.PreviousSpec })
            .ToList();
        await RemoveUnusedAsync(plan.Secrets, needed, await InventoryAsync(plan, cancellation), id =>
            client.RemoveSecretAsync(id, cancellation)
        );
        await RemoveUnusedAsync(plan.Configs, needed, data: null, id => client.RemoveConfigAsync(id, cancellation));
    }

    private static string TextOf(DataUpload upload, long size) => $"{upload.Source} ({HumanUnits.Size(size)}) to volume {upload.Volume}";

    /// <summary>The data arrives before any service changes, so that no task can start without it.</summary>
    private async Task SendDataAsync(StackPlan plan, StackCheck? check, CancellationToken cancellation)
    {
        var uploads = (plan.Project?.Uploads ?? []).ConvertAll(upload => (Data: upload, Tree: upload.Open(cancellation)));
        List<string> created = [];
        try
        {
            // Running tasks may have the volumes that exist, so those of one node switch together.
            foreach (
                var same in uploads
                    .OrderBy(upload => upload.Data.Replaces)
                    .GroupBy(upload => (upload.Data.Replaces, Node: NodeOf(upload.Data)))
            )
            {
                foreach (var (data, tree) in same)
                {
                    var query = new QueryString()
                        .Add("stack", stack.Name)
                        .Add("joins", data.Replaces && data != same.First().Data ? same.First().Data.Volume : null)
                        .Add("hold", data.Replaces && data != same.Last().Data);
                    say($"Sending {TextOf(data, tree.Size)}");
                    await data.SendAsync(client, tree, query, same.Key.Node, sent => Progress(data.Source, sent, tree.Size), cancellation);
                    created.AddRange(data.Replaces ? [] : [data.Volume]);
                }
            }
        }
        catch (ComposeException)
        {
            await TakeBackAsync(created, cancellation);
            throw;
        }

        string NodeOf(DataUpload upload)
        {
            if (check?.Nodes?.GetValueOrDefault(upload.Volume) is not [_, ..] node)
            {
                throw new ComposeException($"cannot send {upload.Source}: no node is ready and active");
            }

            return node;
        }
    }

    /// <summary>The next attempt would keep these volumes, beside others with data from a later moment.</summary>
    private async Task TakeBackAsync(List<string> volumes, CancellationToken cancellation)
    {
        foreach (var volume in volumes)
        {
            try
            {
                await client.RemoveClusterVolumeAsync(volume, new QueryString(), cancellation);
                say($"Removing volume {volume}");
            }
            catch (EngineClientException e)
            {
                Warn($"could not remove volume {volume}, so the next deployment continues with it: {e.Message}");
            }
        }
    }

    private async Task ReportAsync(StackPlan plan, bool namesRules, CancellationToken cancellation)
    {
        plan.Warnings.ForEach(Warn);
        if (plan.Project is not { } project)
        {
            return;
        }

        project.Remarks.Warnings.ForEach(Warn);
        foreach (var service in plan.Departed.Except(plan.Removed))
        {
            Warn($"service {service.Spec!.Name} is not in the compose files, and keeps running: --prune removes it");
        }

        (await project.DescribeAsync(client, namesRules, cancellation)).ForEach(say);
    }

    private async Task<ServiceSpecs> SpecsAsync(StackPlan plan, CancellationToken cancellation)
    {
        DeploymentHistory? history = null;
        if (Recording is not null)
        {
            history = await client.TryDeploymentsAsync(stack.Name, cancellation);
        }

        var isRecording = history is not null;
        if (!isRecording && Recording is { StopJobs: true } or { Message.Length: > 0 })
        {
            Warn("this engine records no deployments, so --message and --stop-jobs have no effect");
        }

        var kept = OwnBuilds.KeptBy(stack, plan.Deployed, history);
        foreach (var image in kept.Where(image => !Built.ContainsKey(image.Key)).Select(image => image.Value))
        {
            say($"Keeping {StepInfo.Shorten(image)}, which this stack has built");
        }

        return new(client, options, Built, Warn) { AreRecorded = isRecording, Kept = kept };
    }

    private async Task PrepareAsync(StackPlan plan, CancellationToken cancellation)
    {
        // A manager may lack the space for an archive, so uploads come before any change.
        List<SecretSpec> secrets = [];
        foreach (var file in plan.Secrets.New)
        {
            secrets.Add(await SecretOfAsync(file, cancellation));
        }

        foreach (var network in plan.Networks)
        {
            say($"Creating network {network.Name}");
            await client.CreateNetworkAsync(network, cancellation);
        }

        foreach (var (file, secret) in plan.Secrets.New.Zip(secrets))
        {
            say($"Creating secret {file.Name}");
            plan.Secrets.Created(file, await client.CreateSecretAsync(secret, cancellation));
        }

        foreach (var file in plan.Configs.New)
        {
            say($"Creating config {file.Name}");
            plan.Configs.Created(file, await client.CreateConfigAsync(StackPlan.ConfigOf(file), cancellation));
        }
    }

    private async Task<SecretSpec> SecretOfAsync(StackFile file, CancellationToken cancellation)
    {
        var labels = new Dictionary<string, string?>(file.Labels) { [StackLabels.Mark] = ContentMark.Of(file.Content) };
        var secret = StackPlan.SecretOf(file) with { Labels = labels };
        if (FilePlan.ArchiveText(file) is not { } text)
        {
            return secret;
        }

        say($"Sending {text}");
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

    private Task<DataList?> InventoryAsync(StackPlan plan, CancellationToken cancellation) =>
        plan.Secrets.HasArchives ? client.TryDataAsync(cancellation) : Task.FromResult<DataList?>(null);

    private async Task RemoveUnusedAsync(FilePlan files, List<ServiceSpec?> needed, DataList? data, Func<string, Task> remove)
    {
        foreach (var file in files.Unused(needed, data, options.Prune).Where(file => _tried.Add(file.Id)))
        {
            try
            {
                await remove(file.Id);
                say($"Removing {files.Kind} {file.Name}");
            }
            catch (EngineClientException e)
            {
                Warn($"could not remove {files.Kind} {file.Name}: {e.Message}");
            }
        }
    }

    private void Warn(string text)
    {
        if (_warned.Add(text))
        {
            warn(text);
        }
    }
}
