using System.Collections.Immutable;
using System.Net;
using Swarm.Engine.Configuration;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Records;
using Swarm.Images;
using Swarm.Linux;

namespace Swarm.Engine.Containers;

/// <summary>
/// The /etc/hostname, /etc/hosts and /etc/resolv.conf of containers. The engine writes them and the runtime mounts
/// them.
/// </summary>
internal sealed class EtcFiles(EngineOptions options, ContainerStore store, ContainerIndex index, IContainerNetwork network)
{
    private const UnixFileMode ReadableByAll =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    /// <summary>Addresses that `host-gateway` stands for in extra hosts.</summary>
    public IReadOnlyList<IPAddress> HostGateways =>
        options.Defaults.HostGateways.Count > 0 ? options.Defaults.HostGateways : network.HostGateways;

    /// <summary>Writes the files for a new run and returns their mounts.</summary>
    public ImmutableArray<(string Destination, string Source, bool ReadOnly)> Write(
        ContainerRecord record,
        NetworkSandbox? sandbox,
        string hostname
    )
    {
        Write("hostname", hostname + "\n");
        Write("hosts", HostsOf(record, sandbox, hostname));
        Write("resolv.conf", NetworkFiles.ResolvConf(WithDns(record), sandbox, HostResolver.Read()));
        return MountsOf(record.Id, record);

        void Write(string name, string text)
        {
            var path = PathOf(record.Id, name);
            File.WriteAllText(path, text);
            File.SetUnixFileMode(path, ReadableByAll);
            FileOwner.Set(path, options.Ids.Root);
        }
    }

    /// <param name="owner">Id of the container that has the files. It differs if <paramref name="record"/> joins
    /// another container's network.</param>
    /// <param name="record">The container that mounts them.</param>
    public ImmutableArray<(string Destination, string Source, bool ReadOnly)> MountsOf(string owner, ContainerRecord record) =>
        [
            .. new[] { "hostname", "hosts", "resolv.conf" }.Select(name =>
                ("/etc/" + name, PathOf(owner, name), record.HostConfig.ReadonlyRootfs)
            ),
        ];

    /// <summary>
    /// Returns the files that a container sees. It has none before its first start, and the user's mounts take
    /// precedence.
    /// </summary>
    public IEnumerable<MountPoint> VisibleIn(ContainerRecord record) =>
        MountsOf(record.Id, record)
            .Where(file => File.Exists(file.Source) && record.Mounts.All(mount => mount.Destination != file.Destination))
            .Select(file => new MountPoint
            {
                Kind = MountKind.Bind,
                Source = file.Source,
                Destination = file.Destination,
                ReadOnly = file.ReadOnly,
            });

    /// <summary>
    /// Adapts the files of a running container to its changed networks and keeps what the container wrote there itself.
    /// </summary>
    public void Update(ContainerRecord record, NetworkSandbox? before, NetworkSandbox? after)
    {
        var hostname = record.Config.Hostname!;
        ReplaceHosts(record.Id, HostsOf(record, before, hostname), HostsOf(record, after, hostname));
        var resolver = HostResolver.Read();
        var (old, updated) = (
            NetworkFiles.ResolvConf(WithDns(record), before, resolver),
            NetworkFiles.ResolvConf(WithDns(record), after, resolver)
        );
        var resolvConf = PathOf(record.Id, "resolv.conf");
        if (old != updated && File.ReadAllText(resolvConf) == old)
        {
            File.WriteAllText(resolvConf, updated);
        }
    }

    /// <summary>Removes the host names of a link that a running container had <paramref name="before"/>.</summary>
    public void RemoveLink(ContainerRecord before, ContainerRecord record, NetworkSandbox? sandbox)
    {
        var hostname = record.Config.Hostname!;
        ReplaceHosts(record.Id, HostsOf(before, sandbox, hostname), HostsOf(record, sandbox, hostname));
    }

    /// <summary>Updates the addresses of the containers that a running container is linked to.</summary>
    public void RefreshLinks(ContainerRecord record, NetworkSandbox? sandbox)
    {
        var present = File.ReadAllText(PathOf(record.Id, "hosts"));
        var updated = HostsOf(record, sandbox, record.Config.Hostname!);
        var aliases = ContainerLinks.Read(record.HostConfig.Links).Select(link => "\t" + link.Alias).ToList();
        var stale = present
            .Split('\n')
            .Where(line =>
                aliases.Exists(alias =>
                    line.EndsWith(alias, StringComparison.Ordinal) || line.Contains(alias + " ", StringComparison.Ordinal)
                )
            )
            .Except(updated.Split('\n'));
        ReplaceHosts(record.Id, string.Join('\n', stale), string.Join('\n', updated.Split('\n').Except(present.Split('\n'))));
    }

    /// <summary>Replaces lines of a hosts file in place, because the container has this very file mounted.</summary>
    private void ReplaceHosts(string id, string old, string updated)
    {
        var path = PathOf(id, "hosts");
        File.WriteAllText(path, NetworkFiles.Merge(File.ReadAllText(path), old, updated));
    }

    private string PathOf(string id, string name) => Path.Combine(store.Folder(id), name);

    private HostConfig WithDns(ContainerRecord record) => NetworkFiles.WithDns(record.HostConfig, options.Defaults);

    private string HostsOf(ContainerRecord record, NetworkSandbox? sandbox, string hostname) =>
        NetworkFiles.Hosts(
            record,
            hostname,
            sandbox is null ? [] : sandbox.Endpoints,
            HostGateways,
            ContainerLinks.HostLines(RunningLinks(record)),
            sandbox is null ? OptionalFile.Text(HostNames.File) : null
        );

    /// <summary>Returns the linked containers that are running; others have no line.</summary>
    private List<(Container, string)> RunningLinks(ContainerRecord record) =>
        !ContainerLinks.HasLinks(record)
            ? []
            :
            [
                .. ContainerLinks
                    .Read(record.HostConfig.Links)
                    .Select(link => (Target: TryFindOwner(link.Target), link.Alias))
                    .Where(link => link.Target is { State.IsRunning: true })
                    .Select(link => (link.Target!, link.Alias)),
            ];

    /// <summary>Returns `null` if the container was removed.</summary>
    private Container? TryFindOwner(string name)
    {
        try
        {
            return ContainerLinks.Owner(name, index.Get);
        }
        catch (EngineException)
        {
            return null;
        }
    }
}
