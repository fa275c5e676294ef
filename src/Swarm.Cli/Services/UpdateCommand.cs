using Swarm.Api.Wire;

namespace Swarm.Cli.Services;

/// <summary>Commands that change a service: update and scale.</summary>
internal static class UpdateCommand
{
    public static Command Create()
    {
        var flags = new FlagSet();
        var service = new ServiceFlags(flags, isUpdate: true);
        var image = flags.Text("image", null, "Image of the service");
        var maxConcurrent = flags.Number("max-concurrent", null, "Tasks of a job that run at once", "uint");
        var replicas = flags.Number("replicas", null, "Number of tasks", "uint");
        var rollback = flags.Switch("rollback", null, "Return to the previous specification");
        var dryRun = new DryRunFlag(flags);
        var wait = new WaitFlags(flags);
        return new Command("SERVICE", "Change a service", flags, ArgumentCount.Exactly(1), async call =>
        {
            var session = call.Session;
            if (rollback.Value)
            {
                if (flags.All.Any(flag => flag.IsSet && flag.Name is not ("rollback" or "detach" or "quiet" or "dry-run")))
                {
                    throw new CommandException("other flags may not be combined with --rollback");
                }

                return await (dryRun.IsOn ? TryRollbackAsync(call) : RevisionCommands.RollbackAsync(call, wait, revision: null));
            }

            var name = call.Arguments[0];
            var found = await session.Engine.ServiceAsync(name, call.Cancellation);
            var (spec, credentials) = await service.ApplyAsync(call, found.Spec!, image.IsSet ? image.Value : null);
            if (replicas.Value is { } count)
            {
                spec = Scale(spec, (ulong)count, name);
            }

            if (maxConcurrent.Value is { } most)
            {
                var job = spec.Mode?.ReplicatedJob
                    ?? throw new CommandException("max-concurrent can only be used with replicated-job mode");
                spec = spec with { Mode = spec.Mode with { ReplicatedJob = job with { MaxConcurrent = (ulong)most } } };
            }

            if (dryRun.IsOn)
            {
                return await DryRunFlag.ShowAsync(call, new DryRunRequest { UpdateServices = [new(found.ID, spec)] }, credentials);
            }

            var answer = await session.Engine.UpdateServiceAsync(found, spec, call.Cancellation, credentials);
            foreach (var warning in answer.Warnings ?? [])
            {
                await session.Error.WriteLineAsync(warning);
            }

            await session.Out.WriteLineAsync(name);
            var isForced = (spec.TaskTemplate?.ForceUpdate ?? 0) != (found.Spec!.TaskTemplate?.ForceUpdate ?? 0);
            return await wait.WaitAsync(session, [name], call.Cancellation, isForced: isForced, before: [found]);
        });
    }

    public static Command ScaleServices()
    {
        var flags = new FlagSet();
        var dryRun = new DryRunFlag(flags);
        var wait = new WaitFlags(flags, isScaling: true);
        return new Command(
            "SERVICE=REPLICAS [SERVICE=REPLICAS...]",
            "Change the number of replicas of one or more services",
            flags,
            ArgumentCount.AtLeast(1),
            async call =>
            {
                foreach (var argument in call.Arguments)
                {
                    _ = Replicas(argument);
                }

                if (dryRun.IsOn)
                {
                    return await TryScaleAsync(call);
                }

                var (scaled, before) = (new List<string>(), new List<Service>());
                var status = await call.ForEachAsync(async argument =>
                {
                    var (name, replicas) = Replicas(argument);
                    var found = await call.Session.Engine.ServiceAsync(name, call.Cancellation);
                    if (WouldOnlyContinue(found, replicas))
                    {
                        // The last task may not have stopped yet.
                        scaled.AddRange(replicas == 0 ? [name] : []);
                        return $"{name} has {replicas} replicas already, and its update stays paused";
                    }

                    var answer = await call.Session.Engine.UpdateServiceAsync(found, Scale(found.Spec!, replicas, name), call.Cancellation);
                    foreach (var warning in answer.Warnings ?? [])
                    {
                        await call.Session.Error.WriteLineAsync(warning);
                    }

                    scaled.Add(name);
                    before.Add(found);
                    if (answer.Warnings?.Count > 0)
                    {
                        // The autoscaler may have kept its own number.
                        var stored = (await call.Session.Engine.ServiceAsync(found.ID, call.Cancellation)).Spec?.Mode?.Replicated?.Replicas;
                        return (stored ?? replicas) == replicas
                            ? $"{name} scaled to {replicas}"
                            : $"{name} has {stored} replicas, not {replicas}";
                    }

                    return $"{name} scaled to {replicas}";
                });
                if (status != 0)
                {
                    return status;
                }

                return await wait.WaitAsync(call.Session, scaled, call.Cancellation, before: before);
            }
        );
    }

    private static async Task<int> TryRollbackAsync(Invocation call)
    {
        var found = await call.Session.Engine.ServiceAsync(call.Arguments[0], call.Cancellation);
        var rollback = new TriedRollback(found.ID, LastChange: !call.Session.IsDocker);
        return await DryRunFlag.ShowAsync(call, new DryRunRequest { RollBackServices = [rollback] });
    }

    /// <summary>The services compete for the same nodes, so they share one dry run.</summary>
    private static async Task<int> TryScaleAsync(Invocation call)
    {
        List<TriedServiceUpdate> updates = [];
        var status = await call.ForEachAsync(async argument =>
        {
            var (name, replicas) = Replicas(argument);
            var found = await call.Session.Engine.ServiceAsync(name, call.Cancellation);
            if (!WouldOnlyContinue(found, replicas))
            {
                updates.Add(new(found.ID, Scale(found.Spec!, replicas, name)));
            }

            return null;
        });
        return status == 0 ? await DryRunFlag.ShowAsync(call, new DryRunRequest { UpdateServices = [.. updates] }) : status;
    }

    /// <summary>The engine takes an unchanged spec as the request to continue a paused update.</summary>
    private static bool WouldOnlyContinue(Service service, ulong replicas) =>
        service.UpdateStatus?.State is "paused" or "rollback_paused" && service.Spec!.Mode?.Replicated?.Replicas == replicas;

    private static (string Name, ulong Replicas) Replicas(string argument)
    {
        var equals = argument.LastIndexOf('=');
        return equals > 0 && ulong.TryParse(argument.AsSpan(equals + 1), out var replicas)
            ? (argument[..equals], replicas)
            : throw new CommandException(
                equals > 0
                    ? $"{argument[..equals]}: invalid replicas value {argument[(equals + 1)..]}: strconv.ParseUint: parsing "
                        + $"\"{argument[(equals + 1)..]}\": invalid syntax"
                    : $"invalid scale specifier '{argument}': use SERVICE=REPLICAS"
            );
    }

    private static ServiceSpec Scale(ServiceSpec spec, ulong replicas, string name) =>
        spec.Mode switch
        {
            { Replicated: { } replicated } mode => spec with { Mode = mode with { Replicated = replicated with { Replicas = replicas } } },
            { ReplicatedJob: { } job } mode => spec with { Mode = mode with { ReplicatedJob = job with { TotalCompletions = replicas } } },
            _ => throw new CommandException($"{name}: scale can only be used with replicated or replicated-job mode"),
        };
}
