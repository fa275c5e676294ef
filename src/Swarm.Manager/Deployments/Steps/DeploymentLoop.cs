using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Model.Convergence;
using Swarm.Store;

namespace Swarm.Manager.Deployments.Steps;

/// <summary>Carries out the running deployment of each stack, and deletes the history of a stack that was removed.</summary>
internal sealed partial class DeploymentLoop(IdSource ids, ILogger logger) : ControlLoop
{
    /// <summary>The limits of <see cref="Patience"/> are this exact.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>The clocks of the steps of each stack's running deployment.</summary>
    private readonly Dictionary<string, (string Key, ImmutableDictionary<string, Patience> Clocks)> _running = new(StringComparer.Ordinal);

    internal override string Name => "deployments";

    protected override void Begin(StoreView view) => Mark(view.Deployments.Select(deployment => deployment.Stack).Concat(_running.Keys));

    internal override void Observe(StoreCommit commit)
    {
        // A step may wait for any service, and few deployments run at once.
        Mark(_running.Keys);
        foreach (var change in commit.Changes)
        {
            if (change.Object is Deployment deployment)
            {
                Mark(deployment.Stack);
            }
            else if (change.Object is Service { PendingDelete: true } removed && removed.Stack() is [_, ..] stack)
            {
                Mark(stack);
            }
        }
    }

    protected override void Decide(string key, StoreView view, ChangeBatch batch, DateTimeOffset now)
    {
        if (view.RunningDeploymentOf(key) is not { } deployment)
        {
            _running.Remove(key);
            if (!view.HasStack(key))
            {
                view.DeploymentsOf(key).ForEach(old => batch.Delete(old));
            }

            return;
        }

        if (!_running.TryGetValue(key, out var known) || known.Key != deployment.Key)
        {
            _running[key] = known = (deployment.Key, ImmutableDictionary<string, Patience>.Empty);
        }

        // Two stacks could write the same record, or take the same port. The commit marks this one again.
        if (!batch.IsEmpty)
        {
            return;
        }

        // The records of the deployment and of the cluster need room too.
        var result = Round.Of(new(view, deployment, batch.Room - 2, ids, now) { Clocks = known.Clocks });
        DeploymentWrites.Add(result, batch);
        _running[key] = known with { Clocks = result.Clocks };
        result.Taken.ForEach(taken => LogTransition(key, deployment.Number, taken.Step.Name, taken.Step.State, taken.Event));
        MarkWithin(key, result.NextLook is { } next && next - now < Interval ? next - now : Interval);
    }
}
