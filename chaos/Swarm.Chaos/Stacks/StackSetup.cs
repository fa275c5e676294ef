using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Chaos.Access;
using Swarm.Compose;
using Swarm.Compose.Conversion;
using Swarm.Compose.Deployment;
using Task = System.Threading.Tasks.Task;

namespace Swarm.Chaos.Stacks;

/// <summary>Deploys a stack to a lab, and places the client from which it is probed.</summary>
/// <param name="client">The node that runs only the client.</param>
public sealed class StackSetup(ClusterAccess cluster, Stack stack, string client, Action<string> say)
{
    private const string ClientName = "chaos-client";
    private static readonly TimeSpan ClientLimit = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>The labels that the nodes get first.</summary>
    internal IReadOnlyList<PlacedNode> Nodes { get; init; } = [];

    /// <summary>The number of client containers. Tests have their own, so that their connections can be counted.</summary>
    internal int Clients { get; init; } = 1;

    /// <summary>The network of each client container, once the stack is deployed.</summary>
    internal IReadOnlyList<ClientNetwork> Networks { get; private set; } = [];

    /// <summary>Creates the networks, the client and the services, in this order. Does not wait for the services.</summary>
    /// <exception cref="RunException">The cluster refuses the stack, or the client does not start.</exception>
    public async Task<(StackWatch Watch, ClientNetwork Network)> DeployAsync(CancellationToken cancellation)
    {
        var manager = cluster.Client(cluster.Managers[0]);
        try
        {
            foreach (var node in Nodes)
            {
                var labels = node.Labels.ToDictionary(label => label.Key, string? (label) => label.Value);
                await new Membership(cluster).ChangeAsync(node.Name, spec => spec with { Labels = labels }, cancellation);
            }

            var networks = stack with { Services = [], Secrets = [], Configs = [], Networks = [.. stack.Networks.Select(Provided)] };
            await DeployAsync(manager, networks, say, cancellation);
            Networks = await PlaceClientAsync(manager, cancellation);
            var deployed = await DeployAsync(manager, stack, say, cancellation);
            return (new StackWatch(cluster, await deployed.CreatedAsync(cluster, cancellation)), Networks[0]);
        }
        catch (Exception e) when (e is EngineClientException or EngineUnreachableException or ComposeException or TimeoutException)
        {
            throw new RunException($"cannot deploy the stack: {e.Message}", e);
        }
    }

    /// <summary>Hands a stack to the managers, which record the deployment and carry it out.</summary>
    internal static async Task<DeployedStack> DeployAsync(
        EngineClient manager,
        Stack stack,
        Action<string> warn,
        CancellationToken cancellation
    )
    {
        stack = stack with { Services = [.. stack.Services.Select(service => WithoutAddressLimits(service, warn))] };
        var options = new DeployOptions(Prune: false, ResolveImage.Never, static _ => null, WithRegistryAuth: false);
        var deployment = new StackDeployment(manager, stack, options, static _ => { }, warn)
        {
            // A scenario may update to a version again that was rolled back.
            Request = new(null, null, null, null, false) { AllowRejected = true },
        };
        var result = await deployment.DeployAsync(cancellation);
        var groups = MemberGroups.Of(stack);
        var services =
            from service in stack.Services
            let members = groups.FirstOrDefault(names => names.Contains(service.Key)) ?? []
            select ServiceDescription.Of(service) with
            {
                Peers = [.. members.Except([service.Key])],
                Dependencies = [.. stack.Services.Where(other => MemberGroups.DependsOn(stack, service, other)).Select(other => other.Key)],
            };
        return new(stack.Name, result, stack.Services.Select(service => service.Name).Zip(services).ToDictionary());
    }

    /// <summary>The lists name the real clients, and would keep the probes and the tests out.</summary>
    private static Compose.Conversion.StackService WithoutAddressLimits(Compose.Conversion.StackService service, Action<string> warn)
    {
        var labels = new Dictionary<string, string?>(service.Spec.Labels ?? new Dictionary<string, string?>());
        var limits = labels.Keys.Where(name => name is "swarm.http.allow" or "swarm.ingress.allow" && labels[name] != "none").ToList();
        if (limits.Count > 0)
        {
            limits.ForEach(name => labels[name] = "none");
            warn($"in the lab, {service.Key} is open to all addresses");
            return service with { Spec = service.Spec with { Labels = labels } };
        }

        return service;
    }

    /// <summary>The lab stands for the cluster, so it has the networks that the stack expects there.</summary>
    internal static StackNetwork Provided(StackNetwork network)
    {
        var external = new NetworkCreateRequest
        {
            Name = network.Name,
            Driver = "overlay",
            Internal = network.IsInternal,
            Options = network.IsEncrypted ? new Dictionary<string, string> { ["encrypted"] = "" } : null,
        };
        return network with { Request = network.Request ?? external };
    }

    /// <summary>
    /// Starts a sleeping container on the client's node, and closes this node for all other tasks. It is a service, because
    /// only services may use networks that are not attachable.
    /// </summary>
    private async Task<List<ClientNetwork>> PlaceClientAsync(EngineClient manager, CancellationToken cancellation)
    {
        var networks = stack.Networks.Where(n => n.Request is null or { Driver: null or "" or "overlay" });
        var created = await manager.CreateServiceAsync(
            new ServiceSpec
            {
                Name = ClientName,
                Mode = new() { Replicated = new() { Replicas = (ulong)Clients } },
                TaskTemplate = new TaskSpec
                {
                    ContainerSpec = new ContainerSpec
                    {
                        Image = ImageSupply.Included,
                        Args = ["sleep", "infinity"],
                        StopSignal = "SIGKILL",
                        Labels = new Dictionary<string, string?> { [StackLabels.Namespace] = stack.Name },
                    },
                    Placement = new Placement { Constraints = [$"node.hostname=={client}"] },
                    Networks = [.. networks.Select(n => new NetworkAttachmentConfig { Target = n.Name })],
                },
            },
            cancellation
        );
        var tasks = await RunningAsync(manager, created.ID, cancellation);
        await new Membership(cluster).SetAvailabilityAsync(client, "pause", cancellation);
        return tasks.ConvertAll(task => new ClientNetwork(
            (int)task.Status!.ContainerStatus!.PID!,
            cluster.Lab.OutsideNamespace,
            cluster.Lab.Address(client)
        ));
    }

    private async Task<List<TaskInspect>> RunningAsync(EngineClient manager, string service, CancellationToken cancellation)
    {
        var start = cluster.Time.GetTimestamp();
        while (true)
        {
            var tasks = await manager.TasksAsync(cancellation, new KeyValuePair<string, string>("service", service));
            if (tasks.Where(t => t.Status?.State == "running").ToList() is var running && running.Count == Clients)
            {
                return running;
            }

            if (cluster.Time.GetElapsedTime(start) > ClientLimit)
            {
                var states = string.Join(", ", tasks.Select(t => $"{t.Status?.State} {t.Status?.Err}".Trim()));
                throw new RunException($"the probing client did not start in {ClientLimit.TotalSeconds} s: {states}");
            }

            await Task.Delay(PollInterval, cluster.Time, cancellation);
        }
    }
}
