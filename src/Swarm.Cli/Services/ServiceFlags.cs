using Swarm.Api.Wire;
using Swarm.Cli.Images;
using Swarm.Compose.Deployment;
using static Swarm.Cli.Services.ServiceValues;
using PrivilegeLabels = Swarm.Model.PrivilegeLabels;

namespace Swarm.Cli.Services;

/// <summary>Service flags shared by `create` and `update`.</summary>
internal sealed class ServiceFlags
{
    private readonly SpecFlags _spec;
    private readonly bool _isUpdate;
    private readonly ServiceNetworks _networks;
    private readonly Flag<bool> _keepsTag;
    private readonly Flag<bool> _withAuth;

    public ServiceFlags(FlagSet flags, bool isUpdate)
    {
        (_spec, _isUpdate, _networks) = (new SpecFlags(flags), isUpdate, new ServiceNetworks(flags, isUpdate));
        _keepsTag = flags.Switch("no-resolve-image", null, "Do not ask the registry for the image's digest and platforms");
        _withAuth = flags.Switch("with-registry-auth", null, "Send the credentials of the registry to the nodes");
        flags.Refuse("credential-spec", "credential-spec", "it is only for Windows", "");
        ServiceContainerFlags.AddTo(_spec, isUpdate);
        new ServiceListFlags(_spec, isUpdate).Declare();
        _spec.Text("endpoint-mode", null, "How clients find the tasks: vip or dnsrr", (spec, text) =>
            spec.Endpoint(e => e with { Mode = text.ToLowerInvariant() })
        );
        Resources();
        Restart();
        Rollout("update", (spec, change) => spec with { UpdateConfig = change(spec.UpdateConfig ?? new UpdateConfig { Parallelism = 1 }) });
        Rollout("rollback", (spec, change) =>
            spec with
            {
                RollbackConfig = change(spec.RollbackConfig ?? new UpdateConfig { Parallelism = 1 }),
            }
        );
        OwnExtensions();
    }

    /// <summary>Applies the flags, and looks up what they name.</summary>
    /// <param name="image">The new image, or `null` to keep that of the spec.</param>
    /// <returns>The spec, and the credentials to send with it.</returns>
    /// <exception cref="CommandException">Flags contradict each other, or name something that does not exist.</exception>
    public async Task<(ServiceSpec Spec, string? Credentials)> ApplyAsync(Invocation call, ServiceSpec spec, string? image)
    {
        var (session, engine) = (call.Session, call.Session.Engine);
        spec = await ServiceFiles.ResolveAsync(engine, _spec.Apply(spec), call.Cancellation);
        spec = await _networks.ApplyAsync(engine, spec, call.Cancellation);
        var credentials = _withAuth.Value ? session.Configuration.Credentials.For(image ?? spec.TaskTemplate!.ContainerSpec!.Image!) : null;
        if (image is null)
        {
            return (spec, credentials);
        }

        ContentTrust.CheckEnvironment(image);
        if (image != spec.TaskTemplate?.ContainerSpec?.Image)
        {
            // The platforms belong to the earlier image.
            var name = ImageName.IsShortId(image) ? image : ImageName.Familiar(image);
            spec = spec.Container(c => c with { Image = name }).Placement(p => p with { Platforms = null });
        }

        if (!_keepsTag.Value)
        {
            spec = await new ImageDigests(engine, session.Error.WriteLine).AddAsync(spec, credentials, call.Cancellation);
        }

        return (spec, credentials);
    }

    private void Resources()
    {
        _spec.Cpus("limit-cpu", "Limit of CPUs", (spec, count) => spec.Limits(l => l with { NanoCPUs = count }));
        _spec.Size("limit-memory", "Limit of memory", (spec, size) => spec.Limits(l => l with { MemoryBytes = size }));
        _spec.Integer("limit-pids", "Limit of processes; 0 for unlimited", (spec, count) => spec.Limits(l => l with { Pids = count }));
        _spec.Cpus("reserve-cpu", "CPUs that a node must have free", (spec, count) => spec.Reservations(r => r with { NanoCPUs = count }));
        _spec.Size("reserve-memory", "Memory that a node must have free", (spec, size) =>
            spec.Reservations(r => r with { MemoryBytes = size })
        );
        _spec.Number("replicas-max-per-node", "Most tasks on one node; 0 for unlimited", (spec, count) =>
            spec.Placement(p => p with { MaxReplicas = count })
        );
    }

    private void Restart()
    {
        _spec.Text("restart-condition", null, "When to restart: none, on-failure or any", (spec, text) =>
            spec.Restart(r => r with { Condition = text })
        );
        _spec.Duration("restart-delay", "Time between two attempts", (spec, time) => spec.Restart(r => r with { Delay = time }));
        _spec.Number("restart-max-attempts", "Most restarts before giving up", (spec, count) =>
            spec.Restart(r => r with { MaxAttempts = count })
        );
        _spec.Duration("restart-window", "Window used to evaluate the restart policy", (spec, time) =>
            spec.Restart(r => r with { Window = time })
        );
    }

    private void Rollout(string name, Func<ServiceSpec, Func<UpdateConfig, UpdateConfig>, ServiceSpec> on)
    {
        _spec.Number($"{name}-parallelism", $"Tasks that the {name} replaces at once; 0 for all", (spec, count) =>
            on(spec, u => u with { Parallelism = count })
        );
        _spec.Duration($"{name}-delay", "Time between two groups of tasks", (spec, time) => on(spec, u => u with { Delay = time }));
        _spec.Duration($"{name}-monitor", "Time to watch each new task for failure", (spec, time) =>
            on(spec, u => u with { Monitor = time })
        );
        _spec.Text($"{name}-order", null, "start-first or stop-first", (spec, text) => on(spec, u => u with { Order = text }));
        _spec.Text($"{name}-failure-action", null, name == "update" ? "pause, continue or rollback" : "pause or continue", (spec, text) =>
            on(spec, u => u with { FailureAction = text })
        );
        _spec.Parsed($"{name}-max-failure-ratio", "float", "Share of failed tasks that is tolerated", Ratio, (spec, ratio) =>
            on(spec, u => u with { MaxFailureRatio = ratio })
        );
    }

    /// <summary>Privileges that Docker offers for containers only. They are stored as labels, so other clients can set them too.</summary>
    private void OwnExtensions()
    {
        if (_isUpdate)
        {
            return;
        }

        _spec.List("device", null, "Add a device of the node, as HOST[:CONTAINER[:rwm]] (not in Docker)", (spec, list) =>
            spec.Container(c => c with { Labels = SpecParts.Merge(c.Labels, [$"{PrivilegeLabels.Devices}={string.Join(',', list)}"]) })
        );
        _spec.Switch("privileged", null, "Give the containers all privileges of the host (not in Docker)", (spec, on) =>
            spec.Container(c => c with { Labels = SpecParts.Merge(c.Labels, [$"{PrivilegeLabels.Privileged}={(on ? "true" : "false")}"]) })
        );
    }
}
