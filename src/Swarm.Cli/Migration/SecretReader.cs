using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Engine.Exec;

namespace Swarm.Cli.Migration;

/// <summary>
/// Reads secrets of the source from inside a task of a temporary service. They come through exec, so they reach no log.
/// </summary>
/// <param name="node">The engine that runs the task. Docker's exec reaches only the containers of one engine.</param>
internal sealed class SecretReader(ImportRun run, EngineClient node, string image)
{
    /// <summary>Maximum number of secrets in one task. Each may have 500 kB, and a node receives them in one message.</summary>
    private const int BatchSize = 6;

    /// <summary>The task ends by itself after this time, in case the client is killed.</summary>
    private const string LifeSeconds = "600";

    private const uint OwnerReads = 0b100_000_000;

    /// <summary>Maximum time until the task runs, including the pull of its image.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2),
        PollInterval = TimeSpan.FromMilliseconds(100);

    /// <param name="use">Receives each secret, and a function that returns its content while the call lasts.</param>
    /// <exception cref="CommandException">The task does not start.</exception>
    public async Task ReadAsync(IReadOnlyList<SecretInspect> secrets, Func<SecretInspect, Func<Task<byte[]>>, Task> use)
    {
        KeyValuePair<string, string> readers = new("label", ImportRun.Label + "=secrets");
        foreach (var left in await run.Source.ServicesAsync(run.Cancellation, readers))
        {
            await ImportRun.RemoveAsync(run.Source.RemoveServiceAsync(left.ID, run.Cancellation));
        }

        foreach (var batch in secrets.Chunk(BatchSize))
        {
            var service = (await run.Source.CreateServiceAsync(SpecOf(batch, await NodeIdAsync()), run.Cancellation)).ID;
            try
            {
                var container = await WaitAsync(() => ContainerAsync(service!), "the task that reads the secrets does not start");
                foreach (var secret in batch)
                {
                    await use(secret, () => CatAsync(container, "/run/secrets/" + secret.ID));
                }
            }
            finally
            {
                await ImportRun.RemoveAsync(run.Source.RemoveServiceAsync(service, run.Cancellation));
            }
        }
    }

    private async Task<string> NodeIdAsync()
    {
        var id = (await node.InfoAsync(run.Cancellation)).Swarm?.NodeID ?? "";
        var isActive = (await run.Source.NodesAsync(run.Cancellation)).Any(one => one.ID == id && one.Spec?.Availability == "active");
        return isActive
            ? id
            : throw new CommandException($"{node.Endpoint} is not an active node of the source: name one with --reader-node");
    }

    private ServiceSpec SpecOf(SecretInspect[] secrets, string nodeId) =>
        new()
        {
            Name = "swarm-import-" + secrets[0].ID,
            Labels = new Dictionary<string, string?> { [ImportRun.Label] = "secrets" },
            TaskTemplate = new TaskSpec
            {
                ContainerSpec = new ContainerSpec
                {
                    Image = image,
                    Command = ["sleep", LifeSeconds],
                    User = "0",
                    StopSignal = "SIGKILL",
                    ReadOnly = true,
                    Healthcheck = new HealthConfig { Test = ["NONE"] },
                    Secrets =
                    [
                        .. secrets.Select(secret => new SecretReference
                        {
                            SecretID = secret.ID,
                            SecretName = secret.Spec?.Name,
                            File = new FileTarget
                            {
                                Name = secret.ID,
                                UID = "0",
                                GID = "0",
                                Mode = OwnerReads,
                            },
                        }),
                    ],
                },
                RestartPolicy = new RestartPolicy { Condition = "none" },
                Placement = new Placement { Constraints = ["node.id==" + nodeId] },
            },
        };

    /// <summary>Returns the id of the task's container, or `null` while it is starting.</summary>
    private async Task<string?> ContainerAsync(string service)
    {
        var tasks = await run.Source.TasksAsync(run.Cancellation, KeyValuePair.Create("service", service));
        var status = tasks.FirstOrDefault()?.Status;
        return status?.State switch
        {
            "running" => status.ContainerStatus?.ContainerID,
            "failed" or "rejected" or "complete" => throw new CommandException(
                $"the task that reads the secrets has ended: {status.Err}; --reader-image names another image than {image}"
            ),
            _ => null,
        };
    }

    private async Task<byte[]> CatAsync(string container, string path)
    {
        var exec = await node.CreateExecAsync(
            container,
            new ExecCreateRequest { Cmd = ["cat", path], AttachStdout = true },
            run.Cancellation
        );
        using var content = new MemoryStream();
        await using (var connection = await node.AttachExecAsync(exec, new ExecStartRequest(), run.Cancellation))
        {
            await foreach (var frame in LogFrames.ReadAsync(connection.Stream, run.Cancellation))
            {
                content.Write(frame.IsError ? [] : frame.Payload.Span);
            }
        }

        var status = await WaitAsync(
            async () =>
            {
                var state = await node.ExecAsync(exec, run.Cancellation);
                return state.Running ? null : $"{state.ExitCode}";
            },
            "cat does not end"
        );
        return status == "0" ? content.ToArray() : throw new CommandException($"cat in {image} ended with status {status}");
    }

    private async Task<string> WaitAsync(Func<Task<string?>> ask, string failure)
    {
        var time = run.Session.Time;
        for (var started = time.GetTimestamp(); time.GetElapsedTime(started) < Patience; )
        {
            if (await ask() is { } answer)
            {
                return answer;
            }

            await Task.Delay(PollInterval, time, run.Cancellation);
        }

        throw new CommandException(failure);
    }
}
