using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Cli.Services;

namespace Swarm.Cli.Stacks;

/// <summary>Lets other commands wait for a deployment as `stack deploy` does.</summary>
public static class StackWait
{
    /// <summary>Reports the progress and the outcome on the standard error. Returns whether the deployment has completed.</summary>
    public static async Task<bool> CompletesAsync(
        EngineEndpoint manager,
        string stack,
        DeploymentInfo deployment,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        var (options, own) = (new GlobalOptions(), StandardStreams.OfProcess());
        options.Parse(["--host", manager.Text]);
        using var session = new Session("swarm", new StandardStreams(Stream.Null, own.Error, own.Error), options, time);
        var watch = new DeploymentWatch(session, stack, new WaitFlags(new FlagSet()));
        return await watch.ReportAsync(await watch.FollowAsync(deployment, cancellation), cancellation) == 0;
    }
}
