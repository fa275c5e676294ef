using Swarm.Api.Wire;

namespace Swarm.Cli.Services;

internal static class CreateCommand
{
    private const string DryRun = "--dry-run";

    /// <summary>Options that a container's own program is unlikely to have, unlike --name or --config.</summary>
    private static readonly string[] MisplacedOptions =
    [
        "--replicas",
        "--publish",
        "--constraint",
        "--mount",
        "--detach",
        DryRun,
        "--with-registry-auth",
    ];

    public static Command Create()
    {
        var flags = new FlagSet { StopsAtFirstArgument = true };
        var service = new ServiceFlags(flags, isUpdate: false);
        var maxConcurrent = flags.Number("max-concurrent", null, "Tasks of a job that run at once", "uint");
        var mode = flags.Text("mode", null, "Mode of the service: replicated, global, replicated-job or global-job", "replicated");
        var name = flags.Text("name", null, "Name of the service");
        var replicas = flags.Number("replicas", null, "Number of tasks", "uint");
        var dryRun = new DryRunFlag(flags);
        var wait = new WaitFlags(flags);
        return new Command("IMAGE [COMMAND] [ARG...]", "Create a service", flags, ArgumentCount.AtLeast(1), async call =>
        {
            var session = call.Session;
            CheckWordsAfterImage(call);
            var bare = new ServiceSpec
            {
                Name = name.IsSet ? name.Value : null,
                Mode = Mode(mode.Value, (ulong?)replicas.Value, (ulong?)maxConcurrent.Value),
            }.Container(_ => new ContainerSpec { Init = false, Args = call.Arguments.Count > 1 ? [.. call.Arguments.Skip(1)] : null });
            var (spec, credentials) = await service.ApplyAsync(call, bare, image: call.Arguments[0]);
            Check(spec);
            if (dryRun.IsOn)
            {
                return await DryRunFlag.ShowAsync(call, new DryRunRequest { CreateServices = [spec] }, credentials);
            }

            var created = await session.Engine.CreateServiceAsync(spec, call.Cancellation, credentials);
            foreach (var warning in created.Warnings ?? [])
            {
                await session.Error.WriteLineAsync(warning);
            }

            await session.Out.WriteLineAsync(created.ID);
            return await wait.WaitAsync(session, [created.ID], call.Cancellation);
        });
    }

    /// <summary>A warning comes too late for a user who has meant to create nothing.</summary>
    private static void CheckWordsAfterImage(Invocation call)
    {
        var words = call.Arguments.Skip(1).Select(word => word.Split('=')[0]).ToList();
        if (call.HasEndOfFlags || words.Count == 0)
        {
            return;
        }

        var hasDryRun = !call.Session.IsDocker && words.Contains(DryRun);
        if (hasDryRun && words[0] == DryRun)
        {
            throw new CommandException(
                "--dry-run after the image is ambiguous, so nothing was created. For a dry run, write `--dry-run IMAGE`. "
                    + "To pass it to the container, write `-- IMAGE --dry-run`"
            );
        }

        foreach (var option in MisplacedOptions.Where(one => one == words[0] || (one == DryRun && hasDryRun)))
        {
            call.Session.Warn($"{option} is passed to the container, because options of the service come before the image");
        }
    }

    /// <summary>Refuses settings that have no effect in the service's mode.</summary>
    private static void Check(ServiceSpec spec)
    {
        if (spec is { Mode: { Global: not null } or { GlobalJob: not null }, TaskTemplate.Placement.MaxReplicas: > 0 })
        {
            throw new CommandException("replicas-max-per-node can only be used with replicated or replicated-job mode");
        }

        if (spec.Mode is { ReplicatedJob: not null } or { GlobalJob: not null } && (spec.UpdateConfig ?? spec.RollbackConfig) is not null)
        {
            throw new CommandException("update and rollback configuration is not supported for jobs");
        }
    }

    private static ServiceMode Mode(string mode, ulong? replicas, ulong? maxConcurrent)
    {
        if (mode is "global" or "global-job" && replicas is not null)
        {
            throw new CommandException("replicas can only be used with replicated or replicated-job mode");
        }

        if (mode != "replicated-job" && maxConcurrent is not null)
        {
            throw new CommandException("max-concurrent can only be used with replicated-job mode");
        }

        return mode switch
        {
            "replicated" => new ServiceMode { Replicated = new ReplicatedService { Replicas = replicas ?? 1 } },
            "global" => new ServiceMode { Global = new GlobalService() },
            "replicated-job" => new ServiceMode
            {
                ReplicatedJob = new ReplicatedJob
                {
                    TotalCompletions = replicas ?? maxConcurrent ?? 1,
                    MaxConcurrent = maxConcurrent ?? replicas ?? 1,
                },
            },
            "global-job" => new ServiceMode { GlobalJob = new GlobalJob() },
            _ => throw new CommandException($"Unknown mode: {mode}, only replicated and global supported"),
        };
    }
}
