using System.Text.Json;
using System.Text.Json.Nodes;
using Swarm.Api.Membership;
using Swarm.Api.Networks;
using Swarm.Api.Secrets;
using Swarm.Api.Services;
using Swarm.Api.Wire;
using Swarm.Images;
using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Deployments.Files;
using Swarm.Manager.Features.Sites;
using Swarm.Manager.Features.Volumes.Moves;
using Swarm.Manager.Inventory;
using Swarm.Store;

namespace Swarm.Api.Stacks;

/// <summary>Runs the steps of a deployment through the cluster's own controls, on a copy of its state.</summary>
internal sealed class StackRehearsal(ManagerAccess copy, INetworkCatalog networks, CancellationToken cancellation)
{
    /// <summary>Only the name `docker` reads this label, and clients of 1.4 still change it.</summary>
    private const string DigestField = "Labels.swarm.stack.spec";

    private readonly StackCheck _check = new([], []);

    internal async Task<StackCheck> RunAsync(StackSteps steps)
    {
        var start = copy.Store.View;
        await TryAsync("service", steps.Removed, name => name, name => copy.Services.RemoveAsync(name, cancellation));
        await CreateObjectsAsync(steps);

        // The services would only miss what was refused.
        if (_check.Refusals.Count == 0)
        {
            var before = copy.Store.View;
            await TryAsync("service", steps.Services, service => service.Name, service => DeployAsync(service, steps.IsRecorded));
            string[] stack = [steps.Services?.FirstOrDefault()?.Labels?.GetValueOrDefault(Model.StackName.Label) ?? ""];
            await TryAsync("stack", stack, name => name, _ => CheckAddressesAsync(start));
            if (steps.IsRecorded && _check.Refusals.Count == 0)
            {
                await TryAsync("service", steps.Services, service => service.Name, service => CheckNeighboursAsync(service, before));
                MarkJobs(before);
                MarkRejectedImages(before);
            }
        }

        return _check with
        {
            Nodes = VolumeControl.NodesFor(copy.Store.View, (steps.Filled ?? []).OfType<string>()),
        };
    }

    /// <summary>Makes the requests of the real deployment, which leave the order of its steps and its jobs to the leader's loops.</summary>
    /// <param name="steps">Have passed <see cref="RunAsync"/> on the same state.</param>
    internal async Task BeginAsync(StackSteps steps)
    {
        if (!steps.IsRecorded)
        {
            await RunAsync(steps);
            return;
        }

        await CreateObjectsAsync(steps);
        List<Model.ServiceSpec> specs = [];
        foreach (var service in (steps.Services ?? []).OfType<ServiceSpec>())
        {
            specs.Add(await ReadAsync(service, copy.Store.View));
        }

        var release = DeploymentEndpoints.ReleaseOf(steps.Used?.Stack ?? "", specs, RequestOf(steps));
        await copy.ServicesWith(name => NetworkEndpoints.FindName(networks, name)).Deployments.DeployAsync(release, cancellation);
    }

    /// <summary>Returns the options that the real request would have.</summary>
    internal static DeployRequest RequestOf(StackSteps steps) =>
        new(Services: null, steps.Used?.Removed, InTheWay: steps.Removed, Message: null, steps.StopJobs)
        {
            RollbackOnFailure = steps.RollbackOnFailure,

            // The check has marked rejected images, and the client knows which of them a build replaces.
            AllowRejected = true,
        };

    private async Task CreateObjectsAsync(StackSteps steps)
    {
        await TryAsync("network", steps.Networks, network => network.Name, CreateAsync);
        await TryAsync("secret", steps.Secrets, one => one.Name, one => AddAsync(PayloadKind.Secret, SecretEndpoints.ReadSecret(one).Spec));
        await TryAsync("config", steps.Configs, one => one.Name, one => AddAsync(PayloadKind.Config, SecretEndpoints.ReadConfig(one).Spec));

        // The client has only guessed the number of a version. If another deployment has just taken it, the real request gets the next.
        Task AddAsync(PayloadKind kind, PayloadSpec file) =>
            steps.IsRecorded && FileRules.IsVersionTaken(copy.Store.View, kind, file.Annotations)
                ? Task.CompletedTask
                : copy.Payloads(kind).CreateAsync(file, cancellation);
    }

    private Task<Model.ServiceSpec> ReadAsync(ServiceSpec asked, StoreView view) =>
        copy.PinImageAsync(
            WithIds(ServiceSpecReader.Read(asked, networks), view),
            view.Services.FindByName(asked.Name ?? "")?.Spec,
            cancellation
        );

    private Task CheckAddressesAsync(StoreView before)
    {
        AddressRoom.Ensure(before, copy.Store.View);
        return Task.CompletedTask;
    }

    private Task CheckNeighboursAsync(ServiceSpec asked, StoreView before)
    {
        if (copy.Store.View.Services.FindByName(asked.Name ?? "") is { } service)
        {
            AccessRules.EnsureNoOpenNeighbour(copy.Store.View, service.Spec, before.Services.Find(service.Id)?.Spec);
        }

        return Task.CompletedTask;
    }

    /// <summary>A recorded deployment decides by itself which jobs run.</summary>
    private void MarkJobs(StoreView before)
    {
        var specs = _check
            .Services.DistinctBy(change => change.Name)
            .Select(change => copy.Store.View.Services.FindByName(change.Name)?.Spec);
        foreach (
            var job in DeploymentPlan
                .Of(before, [.. specs.OfType<Model.ServiceSpec>()], stopsJobs: false)
                .Where(step => step is { IsJob: true, From: > 0 })
        )
        {
            var place = _check.Services.FindIndex(change => change.Name == job.Name);
            var runs = job.Action == Model.StepAction.Apply;
            var change = _check.Services[place];
            _check.Services[place] = change with
            {
                Fields = runs ? [.. change.Fields.Except([DigestField])] : [],
                ReplacesTasks = runs,
                RunsJob = runs,
            };
        }
    }

    private void MarkRejectedImages(StoreView before)
    {
        RejectedImages? rejected = null;
        for (var place = 0; place < _check.Services.Count; place++)
        {
            var spec = copy.Store.View.Services.FindByName(_check.Services[place].Name)?.Spec ?? new();
            rejected ??= new(before, spec.Annotations.Labels.GetValueOrDefault(Model.StackName.Label, ""));
            _check.Services[place] = _check.Services[place] with { Rejection = rejected.RefusalOf(spec) };
        }
    }

    private Task<string> CreateAsync(NetworkCreateRequest network)
    {
        if (!ClusterNetworks.IsClusterScoped(network))
        {
            throw EngineException.BadRequest(
                $"the driver {network.Driver} connects the containers of one node: remove it, "
                    + "or create the network with --scope swarm and declare it as external"
            );
        }

        return new ClusterNetworks(copy).CreateAsync(network, cancellation);
    }

    private async Task DeployAsync(ServiceSpec asked, bool isRecorded)
    {
        var view = copy.Store.View;
        var before = view.Services.FindByName(asked.Name ?? "");
        var spec = await ReadAsync(asked, view);
        var control = copy.ServicesWith(name => NetworkEndpoints.FindName(networks, name));
        control = isRecorded ? control.InDeployment() : control;
        string[] warnings = [.. ServiceEndpoints.WarningsOf(view, spec, before?.Spec)];
        if (before is null)
        {
            var created = await control.CreateAsync(spec, cancellation);
            _check.Services.Add(new(spec.Annotations.Name, [], ReplacesTasks: false, warnings, LeftBehindBy(created, new())));
            return;
        }

        await control.UpdateAsync(before.Id, before.Meta.Version, spec, cancellation);
        var after = copy.Store.View.Services.Find(before.Id)!;
        var freshness = new TaskFreshness(after, view);
        var replaces = after.Job is null
            ? view.TasksOfService(before.Id).Any(task => task.DesiredState <= Model.TaskState.Running && !freshness.IsUpToDate(task))
            : after.Job.Iteration != before.Job?.Iteration;
        var leaves = LeftBehindBy(after, before.Spec.Task.Placement);
        _check.Services.Add(new(spec.Annotations.Name, [.. Differences(JsonOf(before), JsonOf(after), "")], replaces, warnings, leaves));
    }

    private LeftData[] LeftBehindBy(Model.Service service, Model.Placement before) =>
        [
            .. new DataInventory(copy.Store.View)
                .LeftBehindBy(service, before)
                .Select(data => new LeftData(data.Source, Model.TerminalText.Printable(data.Description))),
        ];

    private static Model.ServiceSpec WithIds(Model.ServiceSpec spec, StoreView view)
    {
        var container = spec.Task.Container;
        container = container with
        {
            Secrets = [.. container.Secrets.Select(one => one with { Id = view.Secrets.FindByName(one.Name)?.Id ?? one.Id })],
            Configs = [.. container.Configs.Select(one => one with { Id = view.Configs.FindByName(one.Name)?.Id ?? one.Id })],
        };
        return spec with { Task = spec.Task with { Container = container } };
    }

    private static JsonNode? JsonOf(Model.Service service) =>
        JsonSerializer.SerializeToNode(ServiceWriter.Write(service.Spec), SwarmJson.Default.ServiceSpec);

    /// <summary>Names the fields that differ. Any value could be a password, so variables are named without theirs.</summary>
    private static IEnumerable<string> Differences(JsonNode? before, JsonNode? after, string path)
    {
        if (path == "Env.")
        {
            var (old, now) = (Texts(before), Texts(after));
            return old.Union(now).Except(old.Intersect(now)).Select(variable => path + variable.Split('=')[0]).Distinct();
        }

        if (before is not (JsonObject or null) || after is not (JsonObject or null))
        {
            return JsonNode.DeepEquals(before, after) ? [] : [path.TrimEnd('.')];
        }

        return Keys(before)
            .Union(Keys(after))
            .SelectMany(key => Differences(before?[key], after?[key], key is "TaskTemplate" or "ContainerSpec" ? path : $"{path}{key}."));

        static IEnumerable<string> Keys(JsonNode? node) => node?.AsObject().Select(field => field.Key) ?? [];
        static List<string> Texts(JsonNode? node) => [.. node?.AsArray().Select(item => $"{item}") ?? []];
    }

    private async Task TryAsync<T>(string kind, T[]? objects, Func<T, string?> nameOf, Func<T, Task> step)
    {
        foreach (var one in (objects ?? []).OfType<T>())
        {
            try
            {
                await step(one);
            }
            catch (Exception e) when (e is ControlException or EngineException)
            {
                _check.Refusals.Add(new(kind, nameOf(one) ?? "", e.Message.Split(" desc = ", 2)[^1]));
            }
        }
    }
}
