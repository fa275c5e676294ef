using System.Collections.Concurrent;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Chaos.Access;
using Swarm.Chaos.Histories;
using Swarm.Compose.Deployment;
using StackLabels = Swarm.Compose.Conversion.StackLabels;
using Task = System.Threading.Tasks.Task;

namespace Swarm.Chaos.Stacks;

/// <summary>
/// Knows the services of the deployed stack and where their tasks run. It polls the managers, and keeps its last view while
/// none responds. Thread-safe.
/// </summary>
public sealed class StackWatch(ClusterAccess cluster, IReadOnlyDictionary<string, StackService> services)
{
    private const int ShortId = 12;
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(150);

    /// <summary>The time limit for one manager. A healthy one responds in milliseconds.</summary>
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(1);
    private readonly ConcurrentDictionary<string, string> _nodes = new(StringComparer.Ordinal);

    /// <summary>The service that had each address last. A task that is being stopped still uses it.</summary>
    private readonly ConcurrentDictionary<string, string> _owners = new(StringComparer.Ordinal);
    private volatile IReadOnlyList<StackTask> _tasks = [];
    private volatile IReadOnlyDictionary<string, StackService> _services = services;
    private volatile string? _responsive;

    public IReadOnlyCollection<StackService> Services => [.. _services.Values];

    /// <summary>The tasks that should run.</summary>
    public IReadOnlyList<StackTask> Tasks => _tasks;

    /// <summary>The virtual addresses of each service. They do not change while the stack is deployed.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<string>> VirtualAddresses { get; private set; } =
        new Dictionary<string, IReadOnlyList<string>>();

    public async Task ReadAddressesAsync(CancellationToken cancellation) => ReadAddresses(await Manager.ServicesAsync(cancellation));

    internal void ReadAddresses(IEnumerable<Service> all) =>
        VirtualAddresses = all.Where(s => _services.ContainsKey(s.ID))
            .ToDictionary(
                s => _services[s.ID].Name,
                s => (IReadOnlyList<string>)[.. (s.Endpoint?.VirtualIPs ?? []).Select(a => (a.Addr ?? "").Split('/')[0])]
            );

    /// <summary>Returns what keeps the stack from being complete, or nothing.</summary>
    public IReadOnlyList<string> Missing() =>
        [.. _services.Values.Where(s => !s.IsJob && !HasEnough(s.Name)).SelectMany(s => Missing(s, _tasks))];

    internal static int Running(string service, IEnumerable<StackTask> tasks) =>
        tasks.Count(t => t.Service == service && t.IsRunning && !t.IsUnhealthy);

    internal static IEnumerable<string> Missing(StackService service, IReadOnlyList<StackTask> tasks)
    {
        var own = tasks.Where(t => t.Service == service.Name).ToList();
        var running = Running(service.Name, own);
        var wanted = service.Replicas ?? Math.Max(1, own.Count);
        return running == wanted && own.Count == wanted
            ? []
            :
            [
                $"{service.Name} has {running} of {Plural.Of(wanted, "task")}"
                    + string.Concat(
                        own.Where(t => !t.IsRunning || t.IsUnhealthy)
                            .Take(1)
                            .Select(t => $"; {t} is {t.State}{(string.IsNullOrEmpty(t.Error) ? "" : ": " + t.Error)}")
                    ),
            ];
    }

    /// <summary>The services that are not complete, by their IDs.</summary>
    public IReadOnlyList<KeyValuePair<string, StackService>> Incomplete =>
        [.. _services.Where(s => !s.Value.IsJob && Missing(s.Value, _tasks).Any())];

    /// <summary>Returns the name of a task's node, or an empty string.</summary>
    public string NodeOf(TaskInspect task) => _nodes.GetValueOrDefault(task.NodeID ?? "") ?? "";

    /// <summary>Polls until cancelled.</summary>
    public Task RunAsync(CancellationToken stop) => BackgroundWork.RepeatAsync(LookAsync, Interval, cluster.Time, stop);

    /// <summary>Updates the view. Returns false if no manager responds.</summary>
    public async Task<bool> LookAsync(CancellationToken cancellation)
    {
        foreach (var manager in cluster.Managers.OrderByDescending(name => name == _responsive))
        {
            using var limit = new CancellationTokenSource(AnswerLimit, cluster.Time);
            using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
            try
            {
                var found = (
                    await cluster.Client(manager).TasksAsync(both.Token, new KeyValuePair<string, string>("desired-state", "running"))
                )
                    .Where(t => _services.ContainsKey(t.ServiceID ?? ""))
                    .ToList();
                if (found.Any(t => t.NodeID is { Length: > 0 } id && !_nodes.ContainsKey(id)))
                {
                    foreach (var node in await cluster.Client(manager).NodesAsync(both.Token))
                    {
                        _nodes[node.ID] = node.Description?.Hostname ?? "";
                    }
                }

                List<StackTask> tasks = [.. found.Select(Describe).OrderBy(t => t.Service, StringComparer.Ordinal).ThenBy(t => t.Slot)];
                tasks.ForEach(task => task.Addresses.ToList().ForEach(address => _owners[address] = task.Service));
                _tasks = tasks;
                _responsive = manager;
                return true;
            }
            catch (Exception e) when (ClusterAccess.IsNoAnswer(e) && !cancellation.IsCancellationRequested)
            {
                // Ask the next manager.
            }
        }

        return false;
    }

    /// <summary>For the services that need not be complete, by their names: the number of running tasks that is enough.</summary>
    internal IReadOnlyDictionary<string, int> Enough { get; init; } = new Dictionary<string, int>();

    /// <summary>The manager that has responded last.</summary>
    internal EngineClient Manager => cluster.Client(_responsive ?? cluster.Managers[0]);

    /// <summary>The services by their IDs.</summary>
    internal IReadOnlyDictionary<string, StackService> Expected => _services;

    /// <inheritdoc cref="ContainerAccess.AddressesOf"/>
    internal IEnumerable<string> AddressesOf(string service) =>
        _owners
            .Where(owner => owner.Value == service)
            .Select(owner => owner.Key)
            .Union(VirtualAddresses.GetValueOrDefault(service) ?? [])
            .Order(StringComparer.Ordinal);

    /// <summary>Returns the service whose task had an address last, or <c>null</c>.</summary>
    internal string? ServiceAt(string address) => _owners.GetValueOrDefault(address);

    internal string IdOf(string service) => _services.First(one => one.Value.Name == service).Key;

    /// <summary>Follows an update to another version. Services that it does not name stay as they are.</summary>
    internal void Expect(IEnumerable<KeyValuePair<string, StackService>> changed) =>
        _services = changed.UnionBy(_services, service => service.Value.Name).ToDictionary();

    /// <summary>Asks the managers and the nodes what does not run. The managers learn late that a fault has ended a container.</summary>
    /// <param name="alive">Containers that are known to run.</param>
    internal async Task<IReadOnlyList<string>> MissingAsync(IEnumerable<TaskContainer> alive, CancellationToken cancellation)
    {
        if (!await LookAsync(cancellation))
        {
            return ["no manager responds"];
        }

        if (Missing() is [_, ..] missing)
        {
            return missing;
        }

        try
        {
            var unknown = Tasks
                .Where(task => task.IsRunning && !IsOfJob(task))
                .ExceptBy(alive.Select(container => container.Task.Id), task => task.Id);
            var containers = await Task.WhenAll(unknown.Select(task => TaskContainer.InspectAsync(cluster, task, cancellation)));
            return [.. containers.Where(container => !container.IsAlive).Select(container => $"{container.Task} has ended")];
        }
        catch (IOException e)
        {
            return [e.Message];
        }
    }

    internal bool IsOfJob(StackTask task) => _services[IdOf(task.Service)].IsJob;

    /// <summary>Returns the tasks that the managers remember, including those that have ended. Empty if no manager responds.</summary>
    internal async Task<IReadOnlyList<StackTask>> PastAsync(CancellationToken cancellation)
    {
        try
        {
            var all = await cluster.AskAsync((client, token) => client.TasksAsync(token), AnswerLimit, cancellation);
            return [.. all.Where(task => _services.ContainsKey(task.ServiceID ?? "")).Select(Describe)];
        }
        catch (TimeoutException)
        {
            return []; // the run reports a cluster that has not recovered
        }
    }

    private bool HasEnough(string service) => Enough.TryGetValue(service, out var enough) && Running(service, _tasks) >= enough;

    private StackTask Describe(TaskInspect task) =>
        new(
            task.ID,
            _services[task.ServiceID!].Name,
            task.Slot ?? 0,
            NodeOf(task),
            task.Status?.ContainerStatus?.ContainerID ?? "",
            task.Status?.State ?? "",
            [.. (task.NetworksAttachments ?? []).SelectMany(a => a.Addresses ?? []).Select(a => a.Split('/')[0])],
            task.Status?.Err
        )
        {
            Hostname = HostnameOf(task),
            FixedHostname = StackLabels.HostnameOf(task.Spec?.ContainerSpec?.Labels, _services[task.ServiceID!].Name),
            ExitStatus = task.Status?.ContainerStatus?.ExitCode ?? 0,
            IsUnhealthy = TaskObstacles.IsUnhealthy(task),
        };

    /// <summary>Members that are replicas of one service tell each other apart by a host name with their slot.</summary>
    private static string HostnameOf(TaskInspect task) =>
        task.Spec?.ContainerSpec?.Hostname?.Replace("{{.Task.Slot}}", $"{task.Slot}", StringComparison.Ordinal)
        ?? string.Concat((task.Status?.ContainerStatus?.ContainerID ?? "").Take(ShortId));
}
