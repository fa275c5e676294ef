using System.Net;
using Swarm.Api.Client;
using Swarm.Model;

namespace Swarm.Compose.Deployment;

/// <summary>Removes a stack. Services are removed first, because they use the other objects.</summary>
/// <param name="say">Receives a line for each change.</param>
public sealed class StackRemoval(EngineClient client, TimeProvider time, Action<string> say)
{
    /// <summary>The leader needs one more commit to end the tasks of a removed service.</summary>
    private static readonly TimeSpan FirstRetry = TimeSpan.FromMilliseconds(4);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>Maximum time to wait until the stopping tasks of a network are gone.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(1);

    private static readonly string[] Ended = ["complete", "shutdown", "failed", "rejected", "remove", "orphaned"];

    /// <exception cref="ComposeException">The stack does not exist.</exception>
    /// <exception cref="EngineClientException">An object could not be removed.</exception>
    public async Task RemoveAsync(string stack, CancellationToken cancellation)
    {
        var own = StackDeployment.StackFilter(stack);
        var services = await client.ServicesAsync(cancellation, own);
        var secrets = await client.SecretsAsync(cancellation, own);
        var configs = await client.ConfigsAsync(cancellation, own);
        var networks = await client.NetworksAsync(cancellation, own);
        if (services.Count + secrets.Count + configs.Count + networks.Count == 0)
        {
            throw new ComposeException($"nothing found in stack: {stack}");
        }

        foreach (var service in services.OrderBy(service => service.Spec?.Name, StringComparer.Ordinal))
        {
            say($"Removing service {service.Spec?.Name}");
            await client.RemoveServiceAsync(service.ID, cancellation);
        }

        foreach (var secret in secrets)
        {
            say($"Removing secret {secret.Spec?.Name}");
            await UnlessGoneAsync(client.RemoveSecretAsync(secret.ID, cancellation));
        }

        foreach (var config in configs)
        {
            say($"Removing config {config.Spec?.Name}");
            await UnlessGoneAsync(client.RemoveConfigAsync(config.ID, cancellation));
        }

        foreach (var network in networks)
        {
            say($"Removing network {network.Name}");
            await RemoveNetworkAsync(network.Id, cancellation);
        }
    }

    /// <summary>Waits until no task of a removed stack runs.</summary>
    public async Task WaitAsync(string stack, CancellationToken cancellation)
    {
        while ((await client.TasksAsync(cancellation, StackDeployment.StackFilter(stack))).Any(task => !Ended.Contains(task.Status?.State)))
        {
            await Task.Delay(RetryDelay, time, cancellation);
        }
    }

    /// <summary>Removes a network, which remains in use until its last task has stopped.</summary>
    private async Task RemoveNetworkAsync(string id, CancellationToken cancellation)
    {
        var retry = new Retry(time, FirstRetry, e => e is EngineClientException { Status: not HttpStatusCode.NotFound })
        {
            Limit = MaxWait,
            MaxPause = RetryDelay,
        };
        await UnlessGoneAsync(retry.RunAsync(() => client.RemoveNetworkAsync(id, cancellation), cancellation));
    }

    private static async Task UnlessGoneAsync(Task removal)
    {
        try
        {
            await removal;
        }
        catch (EngineClientException e) when (e.Status == HttpStatusCode.NotFound)
        {
            // Another client has removed it, or the leader, which removes retired versions.
        }
    }
}
