using System.Net;
using Swarm.Api.Client;
using Swarm.Api.Wire;

namespace Swarm.Compose.Deployment;

/// <summary>Hands a plan to the managers in one request. They record it, carry it out, and keep its secrets and configs.</summary>
/// <param name="before">The stack's present services.</param>
internal sealed class RecordedDeployment(EngineClient client, StackPlan plan, IReadOnlyList<Service> before, DeployOutput output)
{
    private const string Remedy =
        "An authorization plugin must allow the routes under /swarm/stacks. `docker stack deploy` deploys without a record";

    /// <exception cref="ComposeException">The engine records no deployments.</exception>
    internal static async Task<DeploymentHistory> HistoryAsync(EngineClient client, string stack, CancellationToken cancellation) =>
        await client.TryDeploymentsAsync(stack, cancellation)
        ?? throw new ComposeException($"this engine is not Swarm's daemon, or refuses to record deployments. {Remedy}");

    /// <param name="request">It has the services and the user's options.</param>
    /// <param name="inTheWay">The removed services that must go before others can begin.</param>
    internal async Task<DeployResult> RunAsync(DeployRequest request, List<Service> inTheWay, CancellationToken cancellation)
    {
        var response = await SendAsync(request with { Removed = IdsOf(plan.Removed), InTheWay = IdsOf(inTheWay) }, cancellation);
        foreach (var files in new[] { plan.Secrets, plan.Configs })
        {
            var chosen = (response.Versions ?? []).Where(version => version.Kind == files.Kind).ToList();
            var created = chosen.Where(version => files.New.Exists(file => file.Name == version.Reference));
            created.ToList().ForEach(version => output.Say($"Creating {files.Kind} {version.Name}"));
            files.Adopt(chosen);
        }

        inTheWay.ForEach(output.SayRemoval);
        plan.Stack.Services.ToList().ForEach(service => output.SayChange(service.Name, Find(service.Name)));
        plan.Removed.Except(inTheWay).ToList().ForEach(output.SayRemoval);
        Array.ForEach(response.Warnings, output.Warn);
        var isUnchanged = response.Deployment is null;
        string[] ids = isUnchanged ? IdsOf(plan.Stack.Services.Select(service => Find(service.Name)).OfType<Service>()) : [];
        return new(response.Deployment, before, ids) { IsUnchanged = isUnchanged, Plan = plan };
    }

    private static string[] IdsOf(IEnumerable<Service> services) => [.. services.Select(service => service.ID)];

    private Service? Find(string name) => before.FirstOrDefault(one => one.Spec?.Name == name);

    private async Task<DeployResponse> SendAsync(DeployRequest request, CancellationToken cancellation)
    {
        try
        {
            return await client.DeployAsync(plan.Stack.Name, request, cancellation);
        }
        catch (EngineClientException e) when (e.Status == HttpStatusCode.Gone)
        {
            // Another deployment has replaced a version that the plan reuses.
            var files = await new FileUploads(client, plan, output).DescribeAsync(sendsAll: true, cancellation);
            return await client.DeployAsync(plan.Stack.Name, request with { Files = files }, cancellation);
        }
        catch (EngineClientException e) when (e.Status == HttpStatusCode.Forbidden)
        {
            throw new ComposeException($"{e.Message}. {Remedy}");
        }
    }
}
