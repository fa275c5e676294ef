using Swarm.Lab.Network;

namespace Swarm.Lab;

public sealed partial class Lab
{
    /// <summary>
    /// Makes ports of the lab's nodes reachable at 127.0.0.1, until <see cref="UnpublishAsync"/> or the end of the lab. A
    /// connection goes to a node that is on and accepts it. Also replaces a forwarding process that died.
    /// </summary>
    /// <exception cref="LabException">
    /// A port is in use on this machine, or the lab uses it for another port. No port is published then.
    /// </exception>
    public Task PublishAsync(IReadOnlyList<PublishedPort> ports, CancellationToken cancellation) =>
        ChangeAsync(
            record =>
            {
                var added = ports.ExceptBy(record.Ports.Select(one => (one.Port, one.Target)), one => (one.Port, one.Target)).ToList();
                RequireDistinct([.. record.Ports, .. added]);
                foreach (var port in ports.Where(port => !_forwarders.IsRunning(port)))
                {
                    _forwarders.Check(port);
                }

                record = record with { Ports = [.. record.Ports, .. added] };
                _store.Save(record);
                PrepareMachine(record); // a stopped lab has no network
                try
                {
                    foreach (var port in ports)
                    {
                        _forwarders.Start(record, port);
                    }
                }
                catch (Exception)
                {
                    added.ForEach(_forwarders.End);
                    _store.Save(record with { Ports = [.. record.Ports.Except(added)] });
                    throw;
                }

                return Task.CompletedTask;
            },
            cancellation
        );

    /// <summary>Ends the publishing of ports, and their connections.</summary>
    /// <param name="ports">Ports of this machine.</param>
    /// <exception cref="LabException">The lab does not publish one of the ports. No port changes then.</exception>
    public Task UnpublishAsync(IReadOnlyList<int> ports, CancellationToken cancellation) =>
        ChangeAsync(
            record =>
            {
                var removed = ports
                    .Select(port =>
                        record.Ports.FirstOrDefault(p => p.Port == port)
                        ?? throw new LabException(
                            $"lab {Name} does not publish port {port}"
                                + (record.Ports.Length == 0 ? "" : ": it publishes " + string.Join(", ", record.Ports.Select(p => p.Port)))
                        )
                    )
                    .ToList();
                removed.ForEach(_forwarders.End);
                _store.Save(record with { Ports = [.. record.Ports.Except(removed)] });
                return Task.CompletedTask;
            },
            cancellation
        );

    /// <summary>Returns whether connections to a published port are forwarded.</summary>
    public bool IsForwarding(PublishedPort port) => _forwarders.IsRunning(port);

    internal static void RequireDistinct(IReadOnlyList<PublishedPort> ports)
    {
        if (ports.GroupBy(p => p.Port).FirstOrDefault(group => group.Count() > 1) is { } twice)
        {
            throw new LabException(
                $"port {twice.Key} of this machine cannot lead to both port "
                    + $"{string.Join(" and port ", twice.Select(p => p.Target))} of the lab"
            );
        }
    }
}
