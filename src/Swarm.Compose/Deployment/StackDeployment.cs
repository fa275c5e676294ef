using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Compose.Conversion;

namespace Swarm.Compose.Deployment;

/// <summary>
/// Deploys a stack: plans and checks it, builds its images, sends its data and files, creates its networks, and then hands its services
/// to the managers. Every step checks the current state, so that the next deployment completes an interrupted one.
/// </summary>
/// <param name="say">Receives a line for each change.</param>
/// <param name="warn">Receives warnings for the user.</param>
public sealed class StackDeployment(EngineClient client, Stack stack, DeployOptions options, Action<string> say, Action<string> warn)
{
    private readonly DeployOutput _output = new(say, warn);

    /// <summary>The images that the stack builds, by their tags: first the bare tags, and then the tags with the builds' digests.</summary>
    public Dictionary<string, string> Built { get; init; } = [];

    /// <summary>Builds these images once the deployment is known to be valid, and updates <see cref="Built"/>.</summary>
    public Func<Task> Build { get; init; } = () => Task.CompletedTask;

    /// <summary>Is told for a source of data how many of its bytes have been sent, and how many it has.</summary>
    public Action<string, long, long> Progress { get; init; } = (_, _, _) => { };

    /// <summary>The user's options for the managers, such as the message. The services and files are added to it.</summary>
    public DeployRequest Request { get; init; } = new(null, null, null, null, false);

    /// <summary>Returns a filter for the objects of a stack.</summary>
    public static KeyValuePair<string, string>[] StackFilter(string name) => [new("label", $"{StackLabels.Namespace}={name}")];

    /// <exception cref="EngineClientException">The engine returned an error. Earlier changes are not reverted.</exception>
    /// <exception cref="ComposeException">The stack does not suit the cluster, and no service was changed.</exception>
    public async Task<DeployResult> DeployAsync(CancellationToken cancellation)
    {
        var history = await HistoryAsync(cancellation);
        var plan = await StackPlan.MakeAsync(client, stack, options, cancellation);
        var specs = SpecsOf(plan, history);
        var (check, inTheWay) = (default(StackCheck), plan.Removed.ToList());
        if (plan.Project is not null)
        {
            (check, inTheWay) = await plan.CheckAsync(client, specs, cancellation);
        }

        RefuseRejected(check, plan.Stack, areBuilt: false);
        await Build();
        if (stack.Builds.Count > 0 && DependsOnBuilds(plan))
        {
            RefuseRejected((await plan.CheckAsync(client, specs, cancellation)).Check, plan.Stack, areBuilt: true);
        }

        await ReportAsync(plan, namesRules: false, cancellation);
        await new DataUploads(client, plan, _output).SendAsync(check, Progress, cancellation);
        var files = await SendFilesAsync(plan, history, cancellation);
        foreach (var network in plan.Networks)
        {
            _output.Say($"Creating network {network.Name}");
            await client.CreateNetworkAsync(network, cancellation);
        }

        // The services may have new versions after a long build.
        var before = await client.ServicesAsync(cancellation, StackFilter(stack.Name));
        var services = await CompleteAsync(plan, specs, before, cancellation);
        if (options.AsDocker)
        {
            return await new DockerDeployment(client, plan, before, _output).RunAsync(services, cancellation);
        }

        var request = Request with { Services = services, Files = files };
        return await new RecordedDeployment(client, plan, before, _output).RunAsync(request, inTheWay, cancellation);
    }

    /// <summary>Says what <see cref="DeployAsync(CancellationToken)"/> would do, and refuses what it would refuse.</summary>
    public async Task DescribeAsync(CancellationToken cancellation)
    {
        var history = await HistoryAsync(cancellation);
        var plan = await StackPlan.MakeAsync(client, stack, options, cancellation);
        plan = plan with { DryRun = (Request.StopJobs, Request.RollbackOnFailure) };
        var check = (await plan.CheckAsync(client, SpecsOf(plan, history), cancellation)).Check
            ?? throw new ComposeException("this engine cannot do a dry run: that needs Swarm's daemon");
        RefuseRejected(check, plan.Stack, areBuilt: false);
        await ReportAsync(plan, namesRules: true, cancellation);
        check.Services.SelectMany(change => change.Warnings, (change, text) => $"{change.Name}: {text}").ToList().ForEach(_output.Warn);
        plan.Project?.Uploads.ForEach(upload => _output.Say($"Would send {DataUploads.TextOf(upload, upload.Open(cancellation).Size)}"));
        plan.Describe(check).ToList().ForEach(_output.Say);
        DescribeTasks(plan, check.Forecast);
    }

    private void DescribeTasks(StackPlan plan, DryRunResult? forecast)
    {
        if (forecast is null)
        {
            _output.Warn("this manager cannot say which tasks would start, move, stop and wait: that needs Swarm 1.5 or later");
            return;
        }

        // The lines of the services have said already that nothing happens.
        if (forecast is not { Tasks: [], Data: [], Outages: [] })
        {
            forecast.Lines.Where(line => !line.IsWarning).Select(line => line.Text).ToList().ForEach(_output.Say);
            forecast.Lines.Where(line => line.IsWarning).Select(line => line.Text).ToList().ForEach(_output.Warn);
        }

        forecast.Warnings.ToList().ForEach(_output.Warn);
        if (plan.Stack.Builds.Count > 0 && plan.Deployed.Count > 0)
        {
            _output.Warn("the dry run builds nothing, so it leaves out the tasks that only a new build would replace");
        }
    }

    /// <summary>Only the new images show which tasks are replaced, and whether the managers will refuse one as rejected.</summary>
    private static bool DependsOnBuilds(StackPlan plan)
    {
        if (plan.Project is not { } project)
        {
            return false;
        }

        var changesClusterFirst = project.Uploads.Count > 0 || plan.Networks.Length > 0;
        return project.WrittenCopies.Any() || (changesClusterFirst && plan.Deployed.Count > 0);
    }

    /// <param name="areBuilt">Whether the check has seen the images that the deployment builds.</param>
    private void RefuseRejected(StackCheck? check, Stack selected, bool areBuilt)
    {
        if (check is null || Request.AllowRejected)
        {
            return;
        }

        var rejections =
            from change in check.Services
            join service in selected.Services on change.Name equals service.Name
            where areBuilt || !selected.Builds.Any(build => build.Image == service.Spec.TaskTemplate!.ContainerSpec!.Image)
            select change.Rejection;
        StackPlan.Refuse([.. rejections.OfType<string>()]);
    }

    /// <summary>Returns <c>null</c> only for Docker's way.</summary>
    private async Task<DeploymentHistory?> HistoryAsync(CancellationToken cancellation)
    {
        var history = options.AsDocker ? null : await RecordedDeployment.HistoryAsync(client, stack.Name, cancellation);
        if (Request.RollbackOnFailure && history is { ReadsAllFields: false })
        {
            throw new ComposeException("this manager cannot roll back on failure: upgrade it first");
        }

        return history;
    }

    private ServiceSpecs SpecsOf(StackPlan plan, DeploymentHistory? history)
    {
        var kept = OwnBuilds.KeptBy(plan.Stack, plan.Deployed, history);
        foreach (var image in kept.Where(image => !Built.ContainsKey(image.Key)).Select(image => image.Value))
        {
            _output.Say($"Keeping {StepInfo.Shorten(image)}, which this stack has built");
        }

        return new(client, options, Built, _output.Warn) { Kept = kept };
    }

    private async Task ReportAsync(StackPlan plan, bool namesRules, CancellationToken cancellation)
    {
        plan.Warnings.ForEach(_output.Warn);
        if (plan.Project is not { } project)
        {
            return;
        }

        project.Remarks.Warnings.ForEach(_output.Warn);
        var inFiles = stack.Services.Select(service => service.Name);
        foreach (var name in plan.Departed.Except(plan.Removed).Select(service => service.Spec!.Name!).Except(inFiles))
        {
            _output.Warn($"service {name} is not in the compose files, and keeps running: --prune removes it");
        }

        (await project.DescribeAsync(client, namesRules, cancellation)).ForEach(_output.Say);
    }

    /// <summary>Returns the files for the managers, or <c>null</c> if the client had to create their versions.</summary>
    private async Task<DeployedFiles?> SendFilesAsync(StackPlan plan, DeploymentHistory? history, CancellationToken cancellation)
    {
        var uploads = new FileUploads(client, plan, _output);

        // A manager of 1.4 records deployments without their files. From 1.6 on, only Docker's way creates versions here.
        if (history is { ReadsAllFields: true })
        {
            return await uploads.DescribeAsync(sendsAll: false, cancellation);
        }

        await uploads.CreateAsync(cancellation);
        return null;
    }

    private async Task<DeployedService[]> CompleteAsync(
        StackPlan plan,
        ServiceSpecs specs,
        IReadOnlyList<Service> before,
        CancellationToken cancellation
    )
    {
        List<DeployedService> services = [];
        foreach (var service in plan.Stack.Services)
        {
            var existing = before.FirstOrDefault(one => one.Spec?.Name == service.Name);
            var spec = await specs.CompleteAsync(service, existing, plan.Secrets.Versions, plan.Configs.Versions, cancellation);
            var image = service.Spec.TaskTemplate!.ContainerSpec!.Image!;
            services.Add(new(spec, options.WithRegistryAuth ? options.CredentialsOf(image) : null));
        }

        return [.. services];
    }
}
