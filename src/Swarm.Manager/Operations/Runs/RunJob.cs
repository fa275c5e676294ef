using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Store;

namespace Swarm.Manager.Operations.Runs;

/// <summary>The records for one command of `service run`: a temporary job, and its only task, which waits for the client.</summary>
internal sealed record RunJob(Service Job, SwarmTask Task)
{
    /// <summary>The removal of a service also removes its commands, in one transaction.</summary>
    private const int MaxPerService = 100;

    /// <summary>With "-run-" between them, they make the longest name of a service.</summary>
    private const int NameLength = 50,
        SuffixLength = 8;

    private static readonly string[] InheritedLabels = [ProjectLabels.Kinds, VolumeLabel.Name, VolumeLabel.DisposableTargets];

    /// <exception cref="ControlException">The command cannot run now.</exception>
    internal static RunJob Of(StoreView view, Service origin, RunCommand command, IdSource ids, DateTimeOffset now)
    {
        Check(view, origin);
        var own = Orchestration.Slots.TaskFactory.SpecOf(origin.Spec);
        var spec = command.Image?.ApplyTo(own) ?? own;
        var (id, taskId, place) = (ids.NextId(), ids.NextId(), RunPlace.Of(view, origin, spec.Placement));
        var labels = origin.Spec.Annotations.Labels;
        var name = $"{string.Concat(origin.Spec.Annotations.Name.Take(NameLength))}-run-{id[..SuffixLength]}";
        var job = new Service
        {
            Id = id,
            Spec = new ServiceSpec
            {
                Annotations = new() { Name = name, Labels = labels.RemoveRange(labels.Keys.Except(InheritedLabels)) },
                Mode = ServiceMode.ReplicatedJob,
                TotalCompletions = 1,
                Endpoint = new() { Mode = ResolutionMode.DnsRoundRobin },
                Task = SpecOf(spec, command, place.Node),
            },
            Job = new() { LastExecution = now },
            Run = new()
            {
                ServiceId = origin.Id,
                Annotations = origin.Spec.Annotations,
                ConsoleSize = command.ConsoleSize,
            },
        };
        ServiceValidation.CheckSize(job.Spec);
        job = Revisions.Change(job, job.Spec, "", now);
        var task = VolumeMap.Prototype(job, place.Slot) with
        {
            Id = taskId,
            Name = $"{name}.{place.Slot}.{taskId}",
            Revision = job.History.Current,
            JobIteration = 0,
            DesiredState = TaskState.Ready,
            Status = new() { Timestamp = view.TimeOfDay(now), Message = "created" },
        };
        return new(job, task);
    }

    private static void Check(StoreView view, Service origin)
    {
        if (origin.Run is not null)
        {
            throw new ControlException(409, $"{origin.UniqueName} is itself a command of `service run`");
        }

        if (view.RunsOf(origin.Id).Count() >= MaxPerService)
        {
            throw new ControlException(429, $"service {origin.UniqueName} has reached the limit of {MaxPerService} commands at once");
        }
    }

    private static TaskSpec SpecOf(TaskSpec spec, RunCommand command, Node? node) =>
        spec with
        {
            Container = ContainerOf(spec.Container, command),
            Restart = new() { Condition = RestartCondition.None },
            Networks = [.. spec.Networks.Select(network => network with { Aliases = [] })],
            Placement = spec.Placement with { Constraints = node is null ? spec.Placement.Constraints : [$"node.id=={node.Id}"] },

            // The node with the data need not have room for a second reservation. Generic resources name devices, so they stay.
            Reservations = new() { Generic = spec.Reservations?.Generic ?? [] },
        };

    private static ContainerSpec ContainerOf(ContainerSpec container, RunCommand command)
    {
        var names = command.Env.Select(NameOf).ToHashSet();
        return container with
        {
            Command = command.Entrypoint.IsEmpty ? container.Command : command.Entrypoint,
            Args = command is { Arguments: [], Entrypoint: [] } ? container.Args : command.Arguments,
            Env = [.. container.Env.Where(variable => !names.Contains(NameOf(variable))), .. command.Env.Select(TaskTemplate.Quote)],
            User = command.User.Length > 0 ? command.User : container.User,
            Dir = command.WorkingDir.Length > 0 ? command.WorkingDir : container.Dir,
            Tty = command.Tty,
            OpenStdin = command.Stdin,
            Healthcheck = new() { Test = ["NONE"] },
        };

        static string NameOf(string variable) => variable.Split('=')[0];
    }
}
