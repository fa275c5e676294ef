using Swarm.Chaos.Access;
using Swarm.Chaos.Faults;
using Swarm.Chaos.OwnTests;
using Swarm.Chaos.Reports;
using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Stacks;
using Swarm.Chaos.Stores;
using Swarm.Chaos.Timeline;
using Swarm.Compose.Conversion;
using Swarm.Lab;
using LabApi = Swarm.Lab.Lab;
using Task = System.Threading.Tasks.Task;

namespace Swarm.Chaos.Running;

/// <summary>
/// Runs a scenario with a seed: starts the lab and the clients, injects the faults, repairs the cluster, waits for
/// convergence and evaluates the result.
/// </summary>
public sealed class ChaosRun(Scenario scenario, long seed, RunOptions options, TimeProvider time)
{
    /// <exception cref="RunException">The run could not be completed, so there is no verdict.</exception>
    /// <exception cref="MissingSupportException">
    /// This machine lacks something that the scenario needs, whatever the seed.
    /// </exception>
    public async Task<RunReport> RunAsync(CancellationToken cancellation)
    {
        var plan = FaultPlan.Draw(scenario, seed);
        if (Needs(fault => fault.NeedsDelays))
        {
            LabApi.RequireDelays();
        }

        foreach (var fault in scenario.Faults.Select(FaultCatalog.Of).OfType<TaskFault>())
        {
            fault.RequireSupport();
        }

        foreach (var store in scenario.Stack?.Stores ?? [])
        {
            ReadyMadeClients.RequireSupport(store);
        }

        var images = Images(plan);
        if (images is not null)
        {
            await images.CheckAsync(cancellation);
            if (options.Offline)
            {
                await images.CheckOfflineAsync(options.Host, cancellation);
            }
        }

        var sources = scenario.Choice.Shard is null ? null : images?.Sources(ReportFiles.IsOfReport);
        var wanted = LabOptions(images);
        options.Say($"starting lab {wanted.Name}");
        LabApi lab;
        try
        {
            lab = await LabApi.UpAsync(options.Host, wanted, static _ => { }, cancellation);
        }
        catch (Exception e)
            when (e is (LabException and not MissingSupportException) or TimeoutException
                || (ClusterAccess.IsNoAnswer(e) && !cancellation.IsCancellationRequested)
            )
        {
            throw new RunException($"cannot start the lab: {e.Message}", e);
        }

        var presence = new LabPresence(lab, time);
        try
        {
            using var cluster = new ClusterAccess(lab, time, ClientNode);
            return await presence.GuardAsync(token => RunInLabAsync(cluster, plan, images, sources, token), cancellation);
        }
        finally
        {
            if (presence.IsThere)
            {
                await TearDownAsync(lab);
            }
        }
    }

    /// <summary>Returns the supply for all versions of the application, or <c>null</c> if there is none.</summary>
    private ImageSupply? Images(IEnumerable<PlannedFault> plan)
    {
        if (scenario.Stack is not { } stack)
        {
            return null;
        }

        List<Stack> versions = [stack.Content, .. plan.Select(fault => fault.Spec.Version?.Content).OfType<Stack>()];
        var all = stack.Content with
        {
            Services = [.. versions.SelectMany(version => version.Services)],
            Builds = [.. versions.SelectMany(version => version.Builds)],
        };
        return new ImageSupply(all, stack.Images, options.Images) { Say = options.Say, Places = Places };
    }

    private async Task<RunReport> RunInLabAsync(
        ClusterAccess cluster,
        IReadOnlyList<PlannedFault> plan,
        ImageSupply? images,
        Dictionary<string, string>? sources,
        CancellationToken cancellation
    )
    {
        if (Needs(fault => fault.NeedsSlowDisks))
        {
            await cluster.Lab.ThrottleDiskAsync(cluster.Managers[0], null, cancellation); // refused if the kernel cannot do it
        }

        var run = new LabRun(scenario, seed, options, cluster, plan);
        if (scenario.Stack is not { } spec)
        {
            return await run.TestClusterAsync(cancellation);
        }

        options.Say("loading the images");
        await images!.LoadAsync(cluster, [.. cluster.Nodes], cancellation);
        if (sources is not null)
        {
            run.Images = await images.IdentifyAsync(cluster, sources, cancellation);
        }

        options.Say($"deploying {spec.File}");
        var (shell, networks) = await DeployAsync(spec, cluster, cancellation);
        await using var tests = networks is [_, var own] ? new TestNetwork(shell, own) : null;
        using var application = new StackTest(spec, shell, tests, options);
        await (tests?.OpenAsync(options.Say, cancellation) ?? Task.CompletedTask);
        return await run.TestApplicationAsync(application, cancellation);
    }

    /// <summary>Deploys the application. Does not wait for its tasks.</summary>
    private async Task<(StackShell, IReadOnlyList<ClientNetwork>)> DeployAsync(
        StackSpec spec,
        ClusterAccess cluster,
        CancellationToken cancellation
    )
    {
        if (scenario.Cluster.DiskBytes is { } free)
        {
            StackDisks.Leave(cluster, free);
        }

        var folder = new DirectoryInfo(options.Folder ?? Path.Combine(options.Host.LabData(cluster.Lab.Name), ".run"));
        if (folder.Exists)
        {
            folder.Delete(recursive: true);
        }

        folder.Create();
        spec.Content.Warnings.ToList().ForEach(options.Say);
        var (content, nodes) = SeededPlacement.Apply(spec.Content, Places, seed);
        var setup = new StackSetup(cluster, content, ClientNode!, options.Say) { Nodes = nodes, Clients = spec.Tests is null ? 1 : 2 };
        var (watch, network) = await setup.DeployAsync(cancellation);
        return (new StackShell(cluster, watch, network, folder.FullName, seed), setup.Networks);
    }

    /// <summary>The last worker of a lab with an application. It runs only the client that probes the application.</summary>
    private string? ClientNode => scenario.Stack is null ? null : $"w{scenario.Cluster.Workers + 1}";

    private List<PlacedNode> Places =>
        [
            .. scenario.Cluster.Nodes.Select(
                (node, i) => new PlacedNode(node, i < scenario.Cluster.Managers, scenario.Cluster.Labels?.GetValueOrDefault(node) ?? [])
            ),
        ];

    private LabOptions LabOptions(ImageSupply? images)
    {
        var lab = new LabOptions
        {
            Name = options.NewLabName(),
            Sweeper = options.Keep ? null : options.Sweeper ?? options.Binary,
            Managers = scenario.Cluster.Managers,
            Workers = scenario.Cluster.Workers + (ClientNode is null ? 0 : 1),
            Binary = options.Binary,
            DiskBytes = StackDisks.Size(scenario),
            Clocks = Needs(fault => fault.NeedsClocks),
            // A lab without pulls needs no image process.
            Offline = options.Offline || !(images?.HasWork == true || options.Internet || options.Keep),
            Internet = options.Internet,
            SharesLayers = images?.HasWork == true,
        };
        return scenario.Cluster.HasTinyThresholds ? lab with { TinyThresholds = seed } : lab;
    }

    private bool Needs(Func<IFault, bool> what) => scenario.Faults.Any(fault => what(FaultCatalog.Of(fault)));

    private async Task TearDownAsync(LabApi lab)
    {
        if (options.Logs is { } folder)
        {
            Directory.CreateDirectory(folder);
            foreach (var node in lab.Record.Nodes.Where(n => File.Exists(lab.Paths(n.Name).Log)))
            {
                await File.WriteAllLinesAsync(Path.Combine(folder, node.Name + ".log"), LeaderLog.ReadLines(lab.Paths(node.Name).Log));
            }
        }

        if (!options.Keep)
        {
            // Not cancelled, so that an interrupted run also removes its lab.
            try
            {
                await LabApi.DownAsync(options.Host, lab.Name, CancellationToken.None);
            }
            catch (LabException e)
            {
                // The verdict is still valid. The lab is tried again when this process has ended.
                options.Say($"cannot remove lab {lab.Name}: {e.Message}");
            }
        }
    }
}
