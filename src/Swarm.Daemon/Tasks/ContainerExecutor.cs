using System.Collections.Immutable;
using System.Text;
using Swarm.Agent;
using Swarm.Daemon.Images;
using Swarm.Daemon.Projects;
using Swarm.Engine.Containers;
using Swarm.Engine.Logs;
using Swarm.Engine.Records;
using Swarm.Images;
using Swarm.Images.Images;
using Swarm.Linux;
using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Registry;
using ContainerCreateRequest = Swarm.Engine.Containers.Wire.ContainerCreateRequest;
using ContainerStatus = Swarm.Model.ContainerStatus;

namespace Swarm.Daemon.Tasks;

/// <summary>Runs the cluster's tasks as containers of this node's engine. Finds a task's container by its label.</summary>
/// <param name="description">This node's description for the managers.</param>
/// <param name="files">Secrets and configs of the tasks.</param>
internal sealed class ContainerExecutor(
    ContainerEngine engine,
    IImageStore images,
    TaskImages taskImages,
    TaskFiles files,
    ProjectFiles projects,
    MountSurvey survey,
    NodeDescription description,
    TimeProvider time
) : ITaskExecutor
{
    /// <summary>More lines than a status shows, because some may be empty.</summary>
    private const int LastLines = 10;

    /// <summary>What the Engine API keeps of a probe's output.</summary>
    private const int ProbeOutputBytes = 4096;

    /// <summary>A shorter run is taken for part of a crash loop, whose anonymous volumes would fill the disk.</summary>
    private static readonly TimeSpan UsefulRun = TimeSpan.FromMinutes(1);

    public Task<NodeDescription> DescribeAsync(CancellationToken cancellation) => Task.FromResult(description);

    /// <summary>A volume that an operator has removed may be created again.</summary>
    public string? MissingDataOf(SwarmTask task)
    {
        var removed = engine.Volumes.Ledger.Current.Removed;
        var recorded = task.VolumeCopyIds.Select(id => removed.Contains(id) ? "" : id).ToList();
        return task.ExclusiveVolumes.Select((name, i) => engine.Volumes.AbsenceOf(name, recorded.ElementAtOrDefault(i) ?? ""))
            .FirstOrDefault(reason => reason is not null)
            ?? MissingServerOf(task);
    }

    public async Task PrepareAsync(SwarmTask task, TaskSecrets secrets, Action<string> progress, CancellationToken cancellation)
    {
        try
        {
            var template = new TaskTemplate(task, description);
            var privateFiles = files.Write(task, secrets, template);
            var copies = await projects.PrepareAsync(task, secrets, cancellation);
            if (Find(task.Id) is not null)
            {
                return;
            }

            var request = WithLogLimit(TaskContainer.Of(task, template));

            if (LacksImageOf(task))
            {
                progress("pulling");
                await PullAsync(task, received: _ => { }, cancellation);
            }

            progress("creating");
            var image = images.Find(task.Spec.Container.Image)?.Config;
            var mounts = AnonymousVolumes.Name(task, [.. request.HostConfig!.Mounts!, .. copies], image?.Volumes ?? [], engine.Volumes);
            request = request with
            {
                HostConfig = request.HostConfig with { Mounts = mounts },
                GuardedPorts = [.. task.GuardedPorts.Select(port => $"{port.PublishedPort}:{TaskContainer.KeyOf(port)}")],
            };
            request = new StatefulTasks(engine, projects, survey.Storage).Complete(
                task,
                request,
                isChecked: request.Healthcheck is not null || image?.Healthcheck is not null
            );
            await engine.CreateAsync(task.Name, survey.Storage.Labelled(request), cancellation, privateFiles: privateFiles);
        }
        catch (Exception e) when (e is EngineException or TemplateException)
        {
            throw new TaskRejectedException(e.Message) { Obstacle = (e as EngineException)?.Obstacle ?? TaskObstacle.None };
        }
    }

    /// <summary>An existing image is used without contacting the registry, which may be slow.</summary>
    public bool LacksImageOf(SwarmTask task) => images.Find(task.Spec.Container.Image) is null && Find(task.Id) is null;

    public async Task PullAsync(SwarmTask task, Action<long> received, CancellationToken cancellation)
    {
        if (!LacksImageOf(task))
        {
            return;
        }

        var spec = task.Spec.Container;
        try
        {
            await taskImages.PullAsync(spec.Image, spec.RegistryAuth is { Length: > 0 } auth ? auth : null, received, cancellation);
        }
        catch (EngineException e)
        {
            throw new TaskRejectedException(e.Message)
            {
                Obstacle = LabRoute.SaysOffline(e.Message) ? TaskObstacle.Offline : TaskObstacle.NoImage,
            };
        }
    }

    public Task WaitForReleaseAsync(SwarmTask task, CancellationToken cancellation) =>
        WaitForHoldsAsync(task, HoldStage.Start, task.Id, isOver: () => false, cancellation);

    public async Task<ContainerStatus> StartAsync(SwarmTask task, CancellationToken cancellation)
    {
        var container = Find(task.Id)
            ?? throw new TaskFailedException($"container of task {task.Id} not found: it was removed after it had been prepared");
        try
        {
            foreach (var name in task.ExclusiveVolumes)
            {
                engine.Volumes.RequireData(name);
                engine.Volumes.Expect(name);
                engine.Volumes.Ledger.Save();
            }

            engine.Volumes.Ledger.NoteUse(
                container.Record.Mounts.Where(mount => mount.Kind == MountKind.Volume).Select(mount => mount.Name)
            );
            taskImages.NoteUse(container.Record.ImageId);
            projects.Start(task, container.Record);
            container.ProbesEarly = StatefulTasks.MayProbeEarly(container.Record);
            await engine.Lifecycle.StartAsync(container, cancellation);
            await WaitForHoldsAsync(task, HoldStage.Report, container.Id, isOver: () => !container.State.IsRunning, cancellation);
            return StatusOf(container);
        }
        catch (EngineException e)
        {
            throw new TaskFailedException(e.Message, StatusOf(container)) { Obstacle = e.Obstacle };
        }
    }

    public ImmutableArray<PortConfig> PortsOf(SwarmTask task) =>
        Find(task.Id)?.Network is { } sandbox ? TaskContainer.Published(task.Status.HostPorts, sandbox.Ports) : task.Status.HostPorts;

    public Task BecomeHealthyAsync(SwarmTask task, CancellationToken cancellation) =>
        BecomeHealthyAsync(task, spared: _ => { }, cancellation);

    public async Task BecomeHealthyAsync(SwarmTask task, Action<string> spared, CancellationToken cancellation)
    {
        if (Find(task.Id) is not { Health: not null } container)
        {
            return;
        }

        var exited = ContainerEngine.WaitAsync(container, WaitCondition.NotRunning);
        var unhealthy = container.BecameUnhealthy;
        var completed = await Task.WhenAny(container.BecameHealthy, unhealthy, exited).WaitAsync(cancellation);
        if (completed == unhealthy && task.Status.State < TaskState.Running && StatefulTasks.BeganEmpty(container.Record))
        {
            spared(StatefulTasks.Spared);
            completed = await Task.WhenAny(container.BecameHealthy, exited).WaitAsync(cancellation);
        }

        if (completed == unhealthy)
        {
            throw new TaskFailedException(DiscoveryLabel.UnhealthyError, StatusOf(container)) { Obstacle = TaskObstacle.Unhealthy };
        }

        if (completed == exited && ExitOf(container) is { Succeeded: false } exit)
        {
            throw new TaskFailedException(exit.Error, exit.Container) { Obstacle = exit.Obstacle, IsExitUnknown = exit.IsExitUnknown };
        }
    }

    public async Task<TaskExit> WaitAsync(SwarmTask task, CancellationToken cancellation)
    {
        var container = Find(task.Id);
        if (container is null)
        {
            return new TaskExit(new ContainerStatus(), "container not found");
        }

        var exited = ContainerEngine.WaitAsync(container, WaitCondition.NotRunning);
        if (await Task.WhenAny(exited, container.BecameUnhealthy).WaitAsync(cancellation) != exited)
        {
            return new TaskExit(StatusOf(container), DiscoveryLabel.UnhealthyError) { Obstacle = TaskObstacle.Unhealthy };
        }

        files.Remove(task.Id);
        projects.Release(task.Id, task.ServiceName);
        return ExitOf(container);
    }

    public async Task<ContainerStatus?> StopAsync(SwarmTask task, CancellationToken cancellation)
    {
        var container = Find(task.Id);
        if (container is not null)
        {
            await engine.Lifecycle.StopAsync(container, seconds: null, signal: "", cancellation);
        }

        files.Remove(task.Id);
        projects.Release(task.Id, task.ServiceName);
        return container is null ? null : StatusOf(container);
    }

    public async Task<string> LastOutputAsync(SwarmTask task, CancellationToken cancellation)
    {
        var container = Find(task.Id);
        if (
            container is { BecameUnhealthy.IsCompleted: true }
            && container.Health?.Log.LastOrDefault(one => one.ExitCode != 0) is { } probe
        )
        {
            // The limit may have cut a secret in the last line, and no mask would find its first part.
            var mayEndInSecret = !task.Spec.Container.Secrets.IsEmpty && Encoding.UTF8.GetByteCount(probe.Output) >= ProbeOutputBytes;
            var output = mayEndInSecret ? probe.Output[..(probe.Output.LastIndexOf('\n') + 1)] : probe.Output;
            return $"{output.TrimEnd()} (health check, status {probe.ExitCode})";
        }

        if (container?.State.FinishedAt is null || container.Record.HostConfig.LogConfig?.Type == LogOptions.None)
        {
            return "";
        }

        try
        {
            var request = new LogRequest(Stdout: true, Stderr: true, Follow: false, Timestamps: false, Since: null, Until: null, LastLines);
            var lines = engine
                .Logs.Open(container)
                .ReadAsync(request, cancellation)
                .Select(line => Encoding.UTF8.GetString(line.Text.Span));
            return string.Concat(await lines.ToListAsync(cancellation));
        }
        catch (Exception e) when (e is IOException or InvalidDataException or EngineException)
        {
            return $"(the log cannot be read: {e.Message})";
        }
    }

    public async Task DisconnectAsync(SwarmTask task, CancellationToken cancellation)
    {
        if (Find(task.Id) is { } container)
        {
            await engine.Networking.LeaveAsync(container, id => task.Networks.Any(network => network.NetworkId == id), cancellation);
        }
    }

    public async Task DiscardAsync(string taskId, CancellationToken cancellation)
    {
        if (Find(taskId) is { } container)
        {
            var mayHaveData = container.State is { StartedAt: not null, RunTime: null } || container.State.RunTime >= UsefulRun;
            await engine.RemoveAsync(container, force: true, removeVolumes: !mayHaveData, cancellation);
        }
    }

    public async Task RemoveAsync(string taskId, CancellationToken cancellation)
    {
        if (Find(taskId) is { } container)
        {
            await engine.RemoveAsync(container, force: true, removeVolumes: !engine.Volumes.Ledger.HasLeft, cancellation);
        }

        files.Remove(taskId);
        projects.Release(taskId);
    }

    public Task<IReadOnlyList<RecoveredTask>> ListAsync(CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<RecoveredTask>>([
            .. from container in engine.Containers
            let id = TaskContainer.TaskIdOf(container.Record)
            where id is not null
            let running = container.State.IsRunning
            let exited = !running && container.State.FinishedAt is not null
            select new RecoveredTask(id, running, StatusOf(container), exited ? ExitOf(container) : null),
        ]);

    private string? MissingServerOf(SwarmTask task)
    {
        var template = new TaskTemplate(task, description);
        try
        {
            return StorageList
                .Parse(task.Spec, StorageList.KnownOf(task))
                .Where(expected => expected.Storage.IsOnServer())
                .Select(expected => TaskContainer.Mount(expected.Mount, template))
                .Where(mount => !survey.Storage.Of(mount).IsOnServer())
                .Select(mount =>
                    $"the task's data is on a file server, but {mount.Source} is local on this node. "
                    + "Mount the server there. To leave it, copy the files to another path or volume"
                )
                .FirstOrDefault();
        }
        catch (TemplateException e)
        {
            throw new TaskRejectedException(e.Message);
        }
    }

    /// <summary>Only json-file has no limit of its own. One that the service or the daemon sets, even -1, wins.</summary>
    private ContainerCreateRequest WithLogLimit(ContainerCreateRequest request)
    {
        var log = LogOptions.Merge(request.HostConfig!.LogConfig, engine.Defaults);
        if (!taskImages.CleansUp || log.Type != LogOptions.JsonFile || !log.Config!.TryAdd("max-size", "10m"))
        {
            return request;
        }

        log.Config.TryAdd("max-file", "5");
        return request with { HostConfig = request.HostConfig with { LogConfig = log } };
    }

    private Container? Find(string taskId) => TaskContainer.Find(engine, taskId);

    private Task WaitForHoldsAsync(SwarmTask task, HoldStage stage, string id, Func<bool> isOver, CancellationToken cancellation)
    {
        string[] keys = [task.ServiceId, TaskHold.KeyOf(task.ServiceId, task.Slot, description.Hostname)];
        return TaskHold.WaitAsync(keys, stage, (description.Hostname, id), isOver, time, cancellation);
    }

    private ContainerStatus StatusOf(Container container) =>
        survey.Storage.Describe(container) with
        {
            ContainerId = container.Id,
            Pid = container.State.Pid,
            ExitCode = container.State.ExitCode,
            Hostname = container.Record.Config.Hostname is { } name && !container.Id.StartsWith(name, StringComparison.Ordinal) ? name : "",
            AnonymousVolumes = string.Join(
                '\n',
                AnonymousVolumes.Of(container.Record).Where(_ => container.State.IsRunning).Select(mount => mount.Destination)
            ),
            AnonymousMounts = KeptVolumes.Format(
                AnonymousVolumes
                    .Of(container.Record)
                    .Where(_ => container.State.StartedAt is not null)
                    .Select(mount => (mount.Name, mount.Destination))
            ),
        };

    private TaskExit ExitOf(Container container)
    {
        var state = container.State;
        var error = state switch
        {
            { Error.Length: > 0 } => state.Error,
            { LeaseAtEnd: LeaseState.Expired } => "the node heard from no leader, and killed the task at the end of its lease",
            { OomKilled: true } => $"task: out of memory, killed by the kernel ({state.ExitCode})",
            { ExitCode: 0 } => "",
            { EndUnseen: true } => $"the node restarted, or lost the container ({state.ExitCode})",
            _ => $"task: non-zero exit ({state.ExitCode})",
        };
        return new TaskExit(StatusOf(container), error, state.EndUnseen || state.LeaseAtEnd == LeaseState.Expired)
        {
            HadLease = state.LeaseAtEnd != LeaseState.None,
            Obstacle = state.OomKilled ? TaskObstacle.OutOfMemory : TaskObstacle.None,
        };
    }
}
