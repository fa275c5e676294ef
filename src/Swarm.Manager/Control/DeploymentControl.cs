using Swarm.Manager.Control.Requests;
using Swarm.Manager.Deployments.Records;
using Swarm.Manager.Features.Sites;
using Swarm.Manager.History;
using Swarm.Manager.Loops;
using Swarm.Manager.Migrations;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Control;

/// <summary>What a user deploys. The services are in the order of their dependencies.</summary>
public sealed record StackRelease(string Stack, IReadOnlyList<ServiceSpec> Services)
{
    /// <summary>The ids of the services to remove.</summary>
    public IReadOnlyList<string> Removed { get; init; } = [];

    /// <summary>Those of them whose ports, sites or data other services take over.</summary>
    public IReadOnlyList<string> InTheWay { get; init; } = [];

    public string Message { get; init; } = "";

    public bool StopsJobs { get; init; }

    /// <inheritdoc cref="Deployment.RollsBackOnFailure"/>
    public bool RollsBackOnFailure { get; init; }

    /// <summary>Whether it may bring back <see cref="RejectedImages"/>.</summary>
    public bool AllowsRejected { get; init; }
}

/// <summary>Records the deployments and rollbacks that users ask for. The leader carries them out.</summary>
/// <param name="servicesOn">Returns a control for the services of another store.</param>
public sealed class DeploymentControl(
    IObjectStore store,
    IdSource ids,
    TimeProvider time,
    string author,
    Func<IObjectStore, ServiceControl> servicesOn
)
{
    internal const int MaxMessageLength = 500;

    /// <summary>Bounds the wait for the leader's first round, which normally takes one commit.</summary>
    private static readonly TimeSpan FirstRound = TimeSpan.FromSeconds(10);

    /// <summary>Returns the deployment of this release, which may be running already, or <c>null</c> if nothing changes.</summary>
    /// <exception cref="ControlException">The request was rejected.</exception>
    public async Task<Deployment?> DeployAsync(StackRelease release, CancellationToken cancellation)
    {
        var specs = await RehearseAsync(release, cancellation);
        var deployment = await store.CommitAsync(view => Decide(view, release, specs), nameTaken: null, cancellation);
        var changed = deployment?.Steps.Where(step => step.Action == StepAction.Apply).Select(step => step.Name) ?? [];
        foreach (var spec in specs.ExceptBy(changed, spec => spec.Annotations.Name))
        {
            await store.CommitAsync(view => (Repeat(view, spec), true), nameTaken: null, cancellation, readsOtherObjects: false);
        }

        return deployment;
    }

    /// <summary>Returns the rollback, which may be running already.</summary>
    /// <exception cref="ControlException">The request was rejected.</exception>
    public Task<Deployment> RollBackAsync(
        string stack,
        UndoChoice choice,
        string message,
        bool stopsJobs,
        CancellationToken cancellation
    ) =>
        store.CommitAsync(
            view =>
            {
                var undo = DeploymentUndo.Of(view, stack, choice);
                var running = view.RunningDeploymentOf(stack);
                var isRepeated = running is { FailedAt: null } && running.Undoes.SequenceEqual(undo.Numbers);
                return isRepeated && !stopsJobs ? (new(), running!) : Begin(view, undo.ToDeployment(New(stack, message)), stopsJobs);
            },
            nameTaken: null,
            cancellation
        );

    /// <summary>Waits until each step has begun or has a reason to wait, so that a client which detaches finds its services.</summary>
    public async Task<Deployment> AfterFirstRoundAsync(Deployment deployment, CancellationToken cancellation)
    {
        await store.WaitUntilAsync(IsExamined, FirstRound, time, cancellation);
        return store.View.Deployments.Find(deployment.Id) is { } now && now.Key == deployment.Key ? now : deployment;

        bool IsExamined(StoreView view) =>
            view.Deployments.Find(deployment.Id) is not { Outcome: DeploymentOutcome.Running, FailedAt: null } running
            || !running.Steps.Any(step => OlderSteps.Adopted(step) is { State: StepState.Waiting, IsBlocked: false });
    }

    private static (StoreTransaction, Deployment) Begin(StoreView view, Deployment next, bool stopsJobs)
    {
        var transaction = new StoreTransaction();
        return (transaction, Succession.Begin(view, transaction, Succession.Fitted(view, next), stopsJobs));
    }

    private static void EnsureAcceptable(StoreView view, StackRelease release, List<ServiceSpec> specs)
    {
        // A leader of 1.4 would not roll back. This gate is deleted in 1.6.
        if (release.RollsBackOnFailure && ClusterLevel.Of(view.Nodes).ObstacleTo(Release.V1_5) is { } obstacle)
        {
            throw ControlException.Invalid($"{obstacle}, which cannot roll back on failure: upgrade or remove it first");
        }

        var rejected = new RejectedImages(view, release.Stack);
        if (!release.AllowsRejected && specs.Select(rejected.RefusalOf).OfType<string>().ToList() is [_, ..] refusals)
        {
            throw ControlException.FailedPrecondition(string.Join('\n', refusals));
        }
    }

    /// <summary>Returns whether a running deployment leads to the same result, as when CI repeats a cancelled command.</summary>
    private static bool LeadsTo(Deployment running, List<DeploymentStep> steps, List<ServiceSpec> specs, StoreView view)
    {
        var removals = running.Steps.Where(step => step is { IsRemoval: true, State: StepState.Waiting });
        var changes = running.Steps.Where(step => step.Action is StepAction.Watch or StepAction.Apply).ToDictionary(step => step.Name);
        return running is { Kind: DeploymentKind.Release, FailedAt: null }
            && changes.Keys.All(name => specs.Exists(spec => spec.Annotations.Name == name))
            && removals
                .Select(step => step.ServiceId)
                .ToHashSet()
                .SetEquals(steps.Where(step => step.IsRemoval).Select(step => step.ServiceId))
            && specs.Zip(steps).All(pair => IsSame(pair.First, pair.Second));

        bool IsSame(ServiceSpec spec, DeploymentStep step) =>
            changes.GetValueOrDefault(step.Name) switch
            {
                null => step.Action != StepAction.Apply,
                { Staged: { } staged } => !SpecChanges.Differ(staged, spec)
                    && staged.Task.Container.RegistryAuth == spec.Task.Container.RegistryAuth,
                _ => view.Services.FindByName(step.Name) is { } service && !SpecChanges.Differ(service.Spec, spec),
            };
    }

    private (StoreTransaction, Deployment?) Decide(StoreView view, StackRelease release, List<ServiceSpec> specs)
    {
        // The leader may have removed a retired version since the rehearsal.
        specs.ForEach(spec => References.CheckFiles(view, spec));
        EnsureAcceptable(view, release, specs);
        var steps = DeploymentPlan.Of(view, specs, release.StopsJobs);
        steps.AddRange(
            from service in view.ServicesOfStack(release.Stack)
            where
                !service.PendingDelete
                && release.Removed.Contains(service.Id)
                && !specs.Exists(spec => spec.Annotations.Name == service.UniqueName)
            select StepSpecs.Of(service, release.InTheWay.Contains(service.Id) ? StepAction.MakeWay : StepAction.Remove)
        );
        var running = view.RunningDeploymentOf(release.Stack);
        if (running is not null && !release.StopsJobs && LeadsTo(running, steps, specs, view))
        {
            var addsRollback = release.RollsBackOnFailure && !running.RollsBackOnFailure;
            return (addsRollback ? new StoreTransaction().Update(running with { RollsBackOnFailure = true }) : new(), running);
        }

        if (running is null && !steps.Exists(step => step.IsChange))
        {
            var failed = view.OpenFailureOf(release.Stack);
            var answers = failed is not null && view.Covers(steps, failed);
            return (answers ? new StoreTransaction().Update(failed! with { IsAnswered = true }) : new(), null);
        }

        var next = New(release.Stack, release.Message) with
        {
            Steps = [.. steps],
            IsFirst = !view.HasStack(release.Stack),
            RollsBackOnFailure = release.RollsBackOnFailure,
        };
        return Begin(view, next, release.StopsJobs);
    }

    private Deployment New(string stack, string message)
    {
        if (message.Length > MaxMessageLength)
        {
            throw ControlException.Invalid($"the message has {message.Length} characters, and at most {MaxMessageLength} are allowed");
        }

        return new()
        {
            Stack = stack,
            Key = ids.NextId(),
            Author = author,
            Message = TerminalText.Printable(message),
        };
    }

    /// <summary>Makes the changes on a copy of the state, so that a refusal comes first. Returns the complete specs.</summary>
    private async Task<List<ServiceSpec>> RehearseAsync(StackRelease release, CancellationToken cancellation)
    {
        var before = await store.ReadAsync(cancellation);
        var copy = new MemoryStore(time, before);
        var services = servicesOn(copy).InDeployment();
        var kept = release.Services.Select(spec => spec.Annotations.Name).ToHashSet();
        foreach (var id in release.InTheWay.Where(id => copy.View.Services.Find(id)?.UniqueName is { } name && !kept.Contains(name)))
        {
            await services.RemoveAsync(id, cancellation);
        }

        List<ServiceSpec> specs = [];
        foreach (var spec in release.Services)
        {
            var name = spec.Annotations.Name;
            if (
                name.Length == 0
                || spec.Annotations.Labels.GetValueOrDefault(StackName.Label) != release.Stack
                || specs.Exists(other => other.Annotations.Name == name)
            )
            {
                throw ControlException.Invalid($"each service needs a name of its own, and the label {StackName.Label}={release.Stack}");
            }

            if (copy.View.Services.FindByName(name) is { } service && service.Stack() == release.Stack)
            {
                await services.UpdateAsync(service.Id, service.Meta.Version, DeploymentPlan.WithRestartsOf(service, spec), cancellation);
            }
            else
            {
                await services.CreateAsync(spec, cancellation);
            }

            specs.Add(copy.View.Services.FindByName(name)!.Spec);
        }

        foreach (var spec in specs)
        {
            AccessRules.EnsureNoOpenNeighbour(copy.View, spec, before.Services.FindByName(spec.Annotations.Name)?.Spec, release.Removed);
        }

        AddressRoom.Ensure(before, copy.View);
        return specs;
    }

    /// <summary>An unchanged service still gets new credentials, and remembers the request for `rollback=previous`.</summary>
    private StoreTransaction Repeat(StoreView view, ServiceSpec spec)
    {
        if (
            view.Services.FindByName(spec.Annotations.Name) is not { } found
            || SpecChanges.Differ(found.Spec, spec)
            || found.Update?.Phase == UpdatePhase.Paused
        )
        {
            return new();
        }

        var service = ServiceWrites.Updated(view, OlderServices.Adopted(found), spec, author);
        return new StoreTransaction().Update(service.Job is { } job ? service with { Job = job with { IsDeployed = true } } : service);
    }
}
