using System.Net;
using Swarm.Lab.Network;
using Swarm.Lab.Nodes;
using Swarm.Lab.State;
using Swarm.Linux;

namespace Swarm.Lab;

public sealed partial class Lab
{
    /// <summary>
    /// Cuts the network between groups of nodes; see <see cref="Network.Partition.Parse"/>. Replaces all existing cuts.
    /// </summary>
    public Task PartitionAsync(IEnumerable<string> groups, CancellationToken cancellation) =>
        ChangeAsync(
            record =>
            {
                var parsed = Partition.Parse(record, groups);
                return ApplyAsync(record with { Partition = parsed, Cuts = Partition.Cuts(parsed) });
            },
            cancellation
        );

    /// <summary>
    /// Drops all packets that From sends to To, but not those in the other direction. Replaces all existing cuts and
    /// partitions.
    /// </summary>
    /// <param name="path">Traffic that is dropped.</param>
    /// <exception cref="LabException">No edge, an unknown node, or a node cut off from itself.</exception>
    public Task CutAsync(IReadOnlyList<(string From, string To)> edges, CancellationToken cancellation, CutPath path = CutPath.All) =>
        ChangeAsync(record => ApplyAsync(record with { Partition = [], Cuts = [.. Cut.Checked(record, edges, path)] }), cancellation);

    /// <summary>
    /// Drops a random share of the packets that the nodes exchange with every other node. Cuts and the loss of other
    /// nodes do not change.
    /// </summary>
    /// <param name="ratio">Share of lost packets, from 0 (ends the fault) to 1.</param>
    /// <param name="nodes">Affected nodes. If empty, all nodes are affected.</param>
    public Task LossAsync(double ratio, IReadOnlyList<string> nodes, CancellationToken cancellation) =>
        ChangeAsync(
            record =>
            {
                var share = Loss.Checked(ratio);
                var names = nodes.Count == 0 ? [.. record.Nodes.Select(n => n.Name)] : nodes;
                return ApplyAsync(names.Aggregate(record, (r, name) => r.With(r.Node(name) with { Loss = share })));
            },
            cancellation
        );

    /// <exception cref="MissingSupportException">This machine cannot delay packets.</exception>
    public static void RequireDelays()
    {
        if (!Delay.IsSupported)
        {
            RequireRelay();
        }
    }

    /// <summary>Delays every packet that a node of the lab sends, except on links with a quality of their own.</summary>
    /// <param name="delay">Delay of each packet. Zero ends the fault.</param>
    /// <exception cref="MissingSupportException">This machine cannot delay packets.</exception>
    public Task DelayAsync(TimeSpan delay, CancellationToken cancellation) =>
        ChangeAsync(
            record =>
            {
                RequireDelays();
                return ApplyAsync(record with { Delay = delay });
            },
            cancellation
        );

    /// <summary>Sets the quality of the links from one node to another. Other links do not change.</summary>
    /// <param name="edges">The links. If empty, all links between the current nodes.</param>
    /// <param name="quality">Replaces the previous quality. The default removes the setting.</param>
    /// <exception cref="LabException">An unknown node, a link from a node to itself, or a value that is out of range.</exception>
    /// <exception cref="MissingSupportException">This machine has no TAP interfaces.</exception>
    public Task LinkAsync(IReadOnlyList<(string From, string To)> edges, LinkQuality quality, CancellationToken cancellation) =>
        ChangeAsync(
            record =>
            {
                quality.Checked();
                RequireRelay();
                return ApplyAsync(record with { Links = ShapedLink.Change(record, edges, quality) });
            },
            cancellation
        );

    /// <summary>
    /// Ends cuts, partitions, loss and delays, and makes all links perfect. Does not resume or restart nodes, and does not
    /// repair disks.
    /// </summary>
    public Task HealAsync(CancellationToken cancellation) =>
        ChangeAsync(
            record =>
                ApplyAsync(
                    record with
                    {
                        Partition = [],
                        Cuts = [],
                        Delay = TimeSpan.Zero,
                        Links = [],
                        Nodes = [.. record.Nodes.Select(n => n with { Loss = 0 })],
                    }
                ),
            cancellation
        );

    /// <summary>
    /// Shuts the node down, assigns it a free address of the lab's network and switches it on again. Returns when the
    /// daemon listens, without waiting for the cluster to find the node.
    /// </summary>
    /// <returns>The new address.</returns>
    public Task<IPAddress> MoveAsync(string node, CancellationToken cancellation) =>
        ChangeAsync(
            async record =>
            {
                var machine = Machine(record, record.Node(node));
                await machine.ResumeAsync(cancellation);
                await Task.Run(
                    () =>
                    {
                        machine.StopDaemon();
                        machine.SwitchOff();
                    },
                    cancellation
                );
                record = record with { FormerHosts = record.FormerHosts.SetItem(record.Node(node).Host, node) };
                record = record.With(record.Node(node) with { Host = AddressPlan.FreeHost(record) });

                // The firewall rules of the other nodes contain the address.
                record = await ApplyAsync(record);
                record = record.With(Machine(record, record.Node(node)).SwitchOn());
                _store.Save(record);
                await Machine(record, record.Node(node)).WaitListeningAsync(cancellation);
                return AddressPlan.Node(record, record.Node(node));
            },
            cancellation
        );

    /// <summary>Applies the network faults of a record to all nodes that are on, and saves it.</summary>
    /// <returns>The record with the relay that is now in use.</returns>
    private async Task<LabRecord> ApplyAsync(LabRecord record)
    {
        var before = _store.Get(Name);
        record = WithRelay(record);

        // Save the record first, so that a node that is off gets its rules when it is switched on. Until the nodes no longer
        // use the relay, the record names it.
        _store.Save(record with { Relay = record.Relay ?? before.Relay });
        HostsFile.Write(Host, record);
        var on = record.Nodes.Where(n => Machine(record, n).Condition != NodeCondition.Off);
        await Task.WhenAll(on.Select(n => Task.Run(() => Apply(n.Name))));
        if (record.Relay is null && before.Relay is { } unused)
        {
            RelayProcess.End(unused);
            _store.Save(record);
        }

        return record;

        void Apply(string node)
        {
            _fabric.ApplyRules(record, node);
            if ((record.Relay ?? before.Relay) is not null)
            {
                _fabric.ApplyRelay(record, node);
            }

            if (record.KernelDelay != before.KernelDelay)
            {
                _fabric.ApplyDelay(record, node);
            }
        }
    }

    /// <summary>Starts or configures the process that simulates links, if the lab needs one.</summary>
    private LabRecord WithRelay(LabRecord record)
    {
        var isNeeded = record.Links.Length > 0 || (record.Delay > TimeSpan.Zero && !Delay.IsSupported);
        if (!isNeeded)
        {
            return record with { Relay = null };
        }

        PrepareMachine(record); // a stopped lab has no network
        return record with { Relay = _relay.Configure(record) };
    }

    private static void RequireRelay()
    {
        if (TunDevice.Problem is { } problem)
        {
            throw new MissingSupportException($"this machine cannot delay packets: {problem}");
        }
    }
}
