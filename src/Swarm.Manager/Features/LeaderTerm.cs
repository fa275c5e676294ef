using System.Net;
using Microsoft.Extensions.Logging;
using Swarm.Manager.Features.Updates;
using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Loops;
using Swarm.Manager.Operations.Alerts;
using Swarm.Model;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Features;

/// <summary>How a leader reaches other nodes, registries and CAs.</summary>
public sealed record LeaderOutside(INodeWorkClient Nodes, ImageFollower Follower, IWebProxy? WebProxy)
{
    /// <summary>Without it, alerts are sent through <see cref="WebProxy"/>.</summary>
    internal AlertSender? Alerts { get; init; }
}

/// <summary>Runs loops until this manager stops leading. A loop that fails is reported and restarted.</summary>
internal sealed record LeaderTerm(IObjectStore Store, TimeProvider Time, Random Random, ILoggerFactory Loggers, CancellationToken Leading)
{
    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(1);

    internal required LoopSupervisor Supervisor { get; init; }

    internal required ConditionBoard Conditions { get; init; }

    internal required VolumeNodes Volumes { get; init; }

    internal required LeaderOutside? Outside { private get; init; }

    internal Task RunAsync(ControlLoop loop) =>
        new ControlLoopRunner(Store, Supervisor, Time, Loggers.CreateLogger<ControlLoopRunner>()).RunAsync(loop, Leading);

    internal Task RunAsync(string name, Func<CancellationToken, Task> loop) => Supervisor.RunAsync(new(name, loop), RestartDelay, Leading);

    /// <summary>Runs a loop that needs more than the store. A simulated manager has no outside, and leaves it out.</summary>
    internal Task RunOutsideAsync(string name, Func<LeaderOutside, Func<CancellationToken, Task>> create) =>
        Outside is null ? Task.CompletedTask : RunAsync(name, create(Outside));
}
