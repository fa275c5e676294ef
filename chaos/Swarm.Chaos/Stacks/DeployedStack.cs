using Swarm.Api.Wire;
using Swarm.Chaos.Access;
using Swarm.Chaos.Histories;
using Swarm.Compose.Deployment;
using Task = System.Threading.Tasks.Task;

namespace Swarm.Chaos.Stacks;

/// <summary>Follows a deployment. The managers create or update each service only in its turn, such as after a migration.</summary>
/// <param name="services">By their names in the cluster.</param>
internal sealed class DeployedStack(string name, DeployResult result, IReadOnlyDictionary<string, StackService> services)
{
    private static readonly TimeSpan RequestLimit = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Returns the services by their IDs once all exist. A first deployment creates them without waiting for a task.</summary>
    /// <exception cref="RunException">The deployment has ended without one of them.</exception>
    public async Task<Dictionary<string, StackService>> CreatedAsync(ClusterAccess cluster, CancellationToken cancellation)
    {
        if (result.Recorded is not { } deployment)
        {
            return result.Before.IntersectBy(result.Ids, one => one.ID).ToDictionary(one => one.ID, one => services[one.Spec!.Name!]);
        }

        while (deployment.Services.FirstOrDefault(step => step.ID.Length == 0) is { } missing)
        {
            if (deployment.Outcome != DeploymentInfo.Running)
            {
                throw new RunException($"cannot deploy the stack: {missing.Name} was not created: {deployment.Cause}");
            }

            deployment = await NextAsync(cluster, deployment.Number, cancellation);
        }

        return Described(deployment.Services);
    }

    /// <summary>Promotes canaries, and tells the watch of each service that begins. Returns why the deployment has failed, if so.</summary>
    public async Task<string?> FollowAsync(ClusterAccess cluster, StackWatch watch, CancellationToken cancellation)
    {
        if (result.Recorded is not { } deployment)
        {
            return null;
        }

        while (true)
        {
            watch.Expect(Described(deployment.Services.Where(step => step.State is not (StepInfo.Waiting or StepInfo.NotBegun))));
            if (deployment.Outcome != DeploymentInfo.Running)
            {
                return FailureOf(deployment);
            }

            if (deployment.Services.Any(step => step.State == StepInfo.Holding))
            {
                var all = await cluster.AskAsync((client, token) => client.ServicesAsync(token), RequestLimit, cancellation);
                foreach (var canary in all.Where(service => service.UpdateStatus?.Wait == "Promotion"))
                {
                    await watch.Manager.PromoteServiceAsync(canary, cancellation);
                }
            }

            deployment = await NextAsync(cluster, deployment.Number, cancellation);
        }
    }

    private static string? FailureOf(DeploymentInfo deployment) =>
        deployment.Services.FirstOrDefault(step => step.State is StepInfo.Failed or StepInfo.RolledBack) switch
        {
            _ when deployment.Outcome == DeploymentInfo.Completed => null,
            { IsJob: true } job => $"the job {job.Name} failed: {job.Text}",
            { } step => $"the update of {step.Name} did not complete: {step.Text}",
            null => $"the deployment did not complete: {deployment.Cause}",
        };

    private Dictionary<string, StackService> Described(IEnumerable<StepInfo> steps) =>
        steps.Where(step => step.ID.Length > 0).ToDictionary(step => step.ID, step => services[step.Name]);

    private async Task<DeploymentInfo> NextAsync(ClusterAccess cluster, int number, CancellationToken cancellation)
    {
        await Task.Delay(PollInterval, cluster.Time, cancellation);
        return await cluster.AskAsync((client, token) => client.DeploymentAsync(name, number, token), RequestLimit, cancellation);
    }
}
