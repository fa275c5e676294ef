using System.Collections.Immutable;
using Swarm.Model;

namespace Swarm.Store;

/// <summary>The whole store at one log index. Immutable and therefore thread-safe.</summary>
public sealed partial record StoreView
{
    public static readonly StoreView Empty = new();

    private StoreView() { }

    /// <summary>Log index of the last entry in this view.</summary>
    public long Index { get; internal init; }

    public Table<Cluster> Clusters { get; private init; } = Table<Cluster>.Empty;
    public Table<Node> Nodes { get; private init; } = Table<Node>.Empty;
    public Table<Service> Services { get; private init; } = Table<Service>.Empty;
    public Table<SwarmTask> Tasks { get; private init; } = Table<SwarmTask>.Empty;
    public Table<Network> Networks { get; private init; } = Table<Network>.Empty;
    public Table<Secret> Secrets { get; private init; } = Table<Secret>.Empty;
    public Table<Config> Configs { get; private init; } = Table<Config>.Empty;
    public Table<ServiceVolume> Volumes { get; private init; } = Table<ServiceVolume>.Empty;
    public Table<RegistryBlob> RegistryBlobs { get; private init; } = Table<RegistryBlob>.Empty;
    public Table<RegistryManifest> RegistryManifests { get; private init; } = Table<RegistryManifest>.Empty;
    public Table<RegistryTag> RegistryTags { get; private init; } = Table<RegistryTag>.Empty;
    private Table<Alerting> Alertings { get; init; } = Table<Alerting>.Empty;
    private Table<ClockHistory> ClockHistories { get; init; } = Table<ClockHistory>.Empty;
    public Table<Deployment> Deployments { get; private init; } = Table<Deployment>.Empty;
    private IdsByKey ByService { get; init; } = IdsByKey.Empty;
    private IdsByKey ByNode { get; init; } = IdsByKey.Empty;

    /// <summary>Tables introduced by a newer version.</summary>
    private ImmutableSortedDictionary<TableKind, Table<OpaqueRecord>> Others { get; init; } =
        ImmutableSortedDictionary<TableKind, Table<OpaqueRecord>>.Empty;

    /// <summary>The cluster's own record, or <c>null</c> before `swarm init`.</summary>
    public Cluster? Cluster => Clusters.FirstOrDefault();

    /// <summary>Is <c>null</c> if alerts have no receiver.</summary>
    public Alerting? Alerting => Alertings.FirstOrDefault();

    /// <summary>The number of services, tasks and volumes that have been read from any view of this store.</summary>
    public long Reads => new[] { Services.History, Tasks.History, Volumes.History }.Sum(history => history?.Family.Reads ?? 0);

    /// <summary>
    /// Returns the same records for a copy that will be written often. Versions of a table share their newest indexes and trim their
    /// common history, so a copy that ran ahead would make the store build its indexes anew for each of its own versions.
    /// </summary>
    public StoreView Detached() =>
        this with
        {
            Clusters = Clusters.Detached(),
            Nodes = Nodes.Detached(),
            Services = Services.Detached(),
            Tasks = Tasks.Detached(),
            Networks = Networks.Detached(),
            Secrets = Secrets.Detached(),
            Configs = Configs.Detached(),
            Volumes = Volumes.Detached(),
            RegistryBlobs = RegistryBlobs.Detached(),
            RegistryManifests = RegistryManifests.Detached(),
            RegistryTags = RegistryTags.Detached(),
            Alertings = Alertings.Detached(),
            ClockHistories = ClockHistories.Detached(),
            Deployments = Deployments.Detached(),
        };

    public IEnumerable<SwarmTask> TasksOfService(string serviceId) => ByService[serviceId].Select(id => Tasks.Find(id)!);

    public int CountTasksOfService(string serviceId) => ByService[serviceId].Count;

    public IEnumerable<SwarmTask> TasksOnNode(string nodeId) => ByNode[nodeId].Select(id => Tasks.Find(id)!);

    public IStoreObject? Find(TableKind table, string id) =>
        table switch
        {
            TableKind.Cluster => Clusters.Find(id),
            TableKind.Node => Nodes.Find(id),
            TableKind.Service => Services.Find(id),
            TableKind.Task => Tasks.Find(id),
            TableKind.Network => Networks.Find(id),
            TableKind.Secret => Secrets.Find(id),
            TableKind.Config => Configs.Find(id),
            TableKind.Volume => Volumes.Find(id),
            TableKind.RegistryBlob => RegistryBlobs.Find(id),
            TableKind.RegistryManifest => RegistryManifests.Find(id),
            TableKind.RegistryTag => RegistryTags.Find(id),
            TableKind.Alerting => Alertings.Find(id),
            TableKind.ClockHistory => ClockHistories.Find(id),
            TableKind.Deployment => Deployments.Find(id),
            _ => Other(table).Find(id),
        };

    internal IStoreObject? FindByName(TableKind table, string name) =>
        table switch
        {
            TableKind.Cluster => Clusters.FindByName(name),
            TableKind.Node => Nodes.FindByName(name),
            TableKind.Service => Services.FindByName(name),
            TableKind.Task => Tasks.FindByName(name),
            TableKind.Network => Networks.FindByName(name),
            TableKind.Secret => Secrets.FindByName(name),
            TableKind.Config => Configs.FindByName(name),
            TableKind.Volume => Volumes.FindByName(name),
            TableKind.RegistryBlob => RegistryBlobs.FindByName(name),
            TableKind.RegistryManifest => RegistryManifests.FindByName(name),
            TableKind.RegistryTag => RegistryTags.FindByName(name),
            TableKind.Alerting => Alertings.FindByName(name),
            TableKind.ClockHistory => ClockHistories.FindByName(name),
            TableKind.Deployment => Deployments.FindByName(name),
            _ => Other(table).FindByName(name),
        };

    /// <summary>
    /// Returns every object, table by table and ordered by ID, which is the same order on every replica.
    /// </summary>
    internal IEnumerable<StoredRow> Rows() =>
        Rows(Clusters)
            .Concat(Rows(Nodes))
            .Concat(Rows(Services))
            .Concat(Rows(Tasks))
            .Concat(Rows(Networks))
            .Concat(Rows(Secrets))
            .Concat(Rows(Configs))
            .Concat(Rows(RegistryBlobs))
            .Concat(Rows(RegistryManifests))
            .Concat(Rows(RegistryTags))
            .Concat(Rows(Volumes))
            .Concat(Rows(Alertings))
            .Concat(Rows(ClockHistories))
            .Concat(Rows(Deployments))
            .Concat(Others.Values.SelectMany(Rows));

    private StoreView With(IStoreObject record, string? name, byte[]? body) =>
        record switch
        {
            Cluster r => this with { Clusters = Clusters.Set(new(r, name, body)) },
            Node r => this with { Nodes = Nodes.Set(new(r, name, body)) },
            Service r => this with { Services = Services.Set(new(r, name, body)) },
            Network r => this with { Networks = Networks.Set(new(r, name, body)) },
            Secret r => this with { Secrets = Secrets.Set(new(r, name, body)) },
            Config r => this with { Configs = Configs.Set(new(r, name, body)) },
            ServiceVolume r => this with { Volumes = Volumes.Set(new(r, name, body)) },
            RegistryBlob r => this with { RegistryBlobs = RegistryBlobs.Set(new(r, name, body)) },
            RegistryManifest r => this with { RegistryManifests = RegistryManifests.Set(new(r, name, body)) },
            RegistryTag r => this with { RegistryTags = RegistryTags.Set(new(r, name, body)) },
            Alerting r => this with { Alertings = Alertings.Set(new(r, name, body)) },
            ClockHistory r => this with { ClockHistories = ClockHistories.Set(new(r, name, body)) },
            Deployment r => this with { Deployments = Deployments.Set(new(r, name, body)) },
            OpaqueRecord r => this with { Others = Others.SetItem(r.Table, Other(r.Table).Set(new(r, name, body))) },
            _ => throw new InvalidOperationException($"no table for {record.GetType().Name}"),
        };

    private StoreView Without(IStoreObject record) =>
        record switch
        {
            Cluster r => this with { Clusters = Clusters.Remove(r.Id) },
            Node r => this with { Nodes = Nodes.Remove(r.Id) },
            Service r => this with { Services = Services.Remove(r.Id) },
            Network r => this with { Networks = Networks.Remove(r.Id) },
            Secret r => this with { Secrets = Secrets.Remove(r.Id) },
            Config r => this with { Configs = Configs.Remove(r.Id) },
            ServiceVolume r => this with { Volumes = Volumes.Remove(r.Id) },
            RegistryBlob r => this with { RegistryBlobs = RegistryBlobs.Remove(r.Id) },
            RegistryManifest r => this with { RegistryManifests = RegistryManifests.Remove(r.Id) },
            RegistryTag r => this with { RegistryTags = RegistryTags.Remove(r.Id) },
            Alerting r => this with { Alertings = Alertings.Remove(r.Id) },
            ClockHistory r => this with { ClockHistories = ClockHistories.Remove(r.Id) },
            Deployment r => this with { Deployments = Deployments.Remove(r.Id) },
            OpaqueRecord r => this with
            {
                Others = Other(r.Table).Remove(r.Id) is { Count: > 0 } rest ? Others.SetItem(r.Table, rest) : Others.Remove(r.Table),
            },
            _ => throw new InvalidOperationException($"no table for {record.GetType().Name}"),
        };

    private static IEnumerable<StoredRow> Rows<T>(Table<T> table)
        where T : class, IStoreObject
    {
        foreach (var (record, name, body) in table.Rows)
        {
            yield return new StoredRow
            {
                Table = record.Table,
                Id = record.Id,
                Name = name,
                Version = record.Meta.Version,
                CreatedAt = record.Meta.CreatedAt,
                UpdatedAt = record.Meta.UpdatedAt,
                Body = body ?? Records.Encode(record),
            };
        }
    }

    private Table<OpaqueRecord> Other(TableKind table) => Others.GetValueOrDefault(table, Table<OpaqueRecord>.Empty);
}
