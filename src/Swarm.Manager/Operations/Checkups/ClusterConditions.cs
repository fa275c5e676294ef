using Swarm.Manager.Allocation;
using Swarm.Manager.Features.Sites;
using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Features.Volumes.Moves;
using Swarm.Manager.Inventory;
using Swarm.Model;
using Swarm.Security.Certificates;
using Swarm.Store;

namespace Swarm.Manager.Operations.Checkups;

/// <summary>Finds the problems of the cluster as a whole in the store. The leader reports them as its own conditions.</summary>
internal sealed class ClusterConditions(IObjectStore store, ConditionBoard conditions, TimeProvider time)
{
    private const int CrowdedPercent = 90;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    public async Task RunAsync(CancellationToken leading)
    {
        var section = conditions.OpenSection();
        try
        {
            var index = -1L;
            var lagging = new LaggingManagers();
            VolumeInputs? examined = null;
            while (true)
            {
                var view = store.View;
                section.Replace(WaitingMembers.Topic, WaitingMembers.Of(view, view.Now));
                section.Replace(LaggingManagers.Topic, lagging.Check(view, await store.MembersAsync(leading)));
                section.Replace(BackupAge.Topic, BackupAge.Of(view.Cluster, time.GetUtcNow()));
                if (view.Index != index)
                {
                    var inputs = VolumeInputs.Of(view);
                    Report(view, section, withVolumes: inputs != examined);
                    (index, examined) = (view.Index, inputs);
                }

                await time.NextPollAsync(Interval, leading);
            }
        }
        finally
        {
            section.Close();
        }
    }

    internal static void Report(StoreView view, ConditionBoard board, bool withVolumes = true)
    {
        board.Replace(ClusterTopics.Addresses, AddressUse.Of(view).Values.Where(IsCrowded).Select(Crowded));
        board.Replace(ClusterTopics.Overlap, Overlaps(view));
        if (withVolumes)
        {
            board.Replace(VolumeConditions.Topic, VolumeConditions.Of(view));
            board.Replace(LostWrites.Topic, LostWrites.Of(view));
            board.Replace(DataRisks.Topic, DataRisks.Of(view));
        }

        board.Replace(DataConditions.Topic, DataConditions.Of(view));
        board.Replace(KeptTasks.Topic, KeptTasks.Conditions(view));
        board.Replace(ClusterTopics.Mtu, DifferentMtus(view));
        board.Replace(ClusterTopics.Role, view.Nodes.Where(node => node.Spec.Role != node.Role).Select(PendingRole));
        board.Replace(AccessConditions.Topic, AccessConditions.Of(view));
        board.Replace(ClusterTopics.SiteCertificate, FailedOrders(view));
    }

    private static bool IsCrowded(AddressUse use) => use.Demand * 100 >= use.Capacity * CrowdedPercent;

    private static Condition Crowded(AddressUse use)
    {
        const string remedy = "remove services from it, or create it again with a larger --subnet";
        var name = use.Network.Annotations.Name;
        return use.Demand > use.Capacity
            ? Condition.Failure(
                ClusterTopics.Addresses,
                name,
                $"network {use.Name} has no address left, and tasks or services wait for one",
                remedy
            )
            : Condition.Warning(
                ClusterTopics.Addresses,
                name,
                $"network {use.Name} has allocated {CrowdedPercent}% or more of its addresses",
                remedy
            );
    }

    private static IEnumerable<Condition> Overlaps(StoreView view)
    {
        var used = view
            .Nodes.OrderBy(node => node.Description.Hostname, StringComparer.Ordinal)
            .SelectMany(node =>
                DefaultSubnets.Parse(node.Description.Subnets).Select(subnet => (node.Description.Hostname, Subnet: subnet))
            )
            .DistinctBy(pair => pair.Subnet)
            .ToList();
        return from network in view.Networks
            from subnet in DefaultSubnets.Parse(network.Pools.Select(pool => pool.Subnet))
            from other in used.Where(other => other.Subnet.Overlaps(subnet)).Take(1)
            select Condition.Warning(
                ClusterTopics.Overlap,
                network.Annotations.Name,
                $"network {network.Annotations.Name} ({subnet}) overlaps {other.Subnet} of node {other.Hostname}, "
                    + "so its containers cannot reach machines that have addresses in both",
                "create the network again with another --subnet"
            );
    }

    private static IEnumerable<Condition> DifferentMtus(StoreView view)
    {
        var nodes = view
            .Nodes.Where(node => node.Status.State != NodeState.Down && node.Description.Mtu > 0)
            .Select(node => node.Description)
            .OrderBy(node => (node.Mtu, node.Hostname))
            .ToList();
        if (nodes is [var least, .., var most] && least.Mtu != most.Mtu)
        {
            yield return Condition.Warning(
                ClusterTopics.Mtu,
                "",
                $"node {least.Hostname} has an MTU of {least.Mtu} and {most.Hostname} one of {most.Mtu}, "
                    + "so overlay networks can lose large UDP packets between them",
                "give the nodes' links the same MTU, and restart their daemons"
            );
        }
    }

    private static Condition PendingRole(Node node) =>
        Condition.Warning(
            ClusterTopics.Role,
            node.Id,
            $"the {(node.Role == NodeRole.Manager ? "demotion" : "promotion")} of node {node.Description.Hostname} is waiting",
            "the remaining managers must keep a quorum: start or demote those that swarm node ls shows as unreachable"
        );

    /// <summary>A user who renews a certificate elsewhere may have a name that the CA cannot reach, which is no failure.</summary>
    private static IEnumerable<Condition> FailedOrders(StoreView view)
    {
        const string remedy = "make sure that the name leads to the cluster's ports 80 and 443; swarm proxy ls shows the next attempt";
        List<SiteCertificate>? own = null;
        foreach (var order in view.Cluster?.Proxy?.Orders.Where(order => order.Error.Length > 0) ?? [])
        {
            own ??= SiteCertificate.Read(view.Secrets.Where(one => !one.Annotations.Labels.ContainsKey(SiteCertificate.DirectoryLabel)));
            var message = $"cannot get a certificate for {order.Host}: {order.Error}";
            yield return own.Exists(one => one.Covers(order.Host) && one.NotAfter > view.TimeOfDay(view.Now))
                ? Condition.Warning(ClusterTopics.SiteCertificate, order.Host, message, remedy)
                : Condition.Failure(ClusterTopics.SiteCertificate, order.Host, message, remedy);
        }
    }
}
