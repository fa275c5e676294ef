using Swarm.Lab.Network;
using Swarm.Lab.Nodes;
using Swarm.Lab.State;

namespace Swarm.Lab;

public sealed partial class Lab
{
    /// <summary>Whether the process that pulls images for the nodes is running.</summary>
    public bool IsServingImages => _images.IsRunning;

    /// <summary>Whether the process that connects the lab to the internet is running.</summary>
    public bool HasGateway => _gateway.IsRunning;

    /// <summary>
    /// Lets nodes and their containers reach what this machine reaches, except its loopback, or ends this and its connections. Also
    /// applies to running containers, and replaces a gateway that died.
    /// </summary>
    /// <exception cref="LabException">The lab is offline, or this process runs in the lab's network.</exception>
    /// <exception cref="MissingSupportException">This machine lacks slirp4netns.</exception>
    public Task SetInternetAsync(bool isOn, CancellationToken cancellation) =>
        ChangeAsync(
            record =>
            {
                var on = record.Nodes.Where(n => Machine(record, n).Condition != NodeCondition.Off).ToList();
                if (isOn)
                {
                    RequireInternet(record);
                }

                if (!isOn)
                {
                    _gateway.End();
                }
                else if (on.Count > 0)
                {
                    _gateway.Start();
                }

                record = record with { Internet = isOn };
                _store.Save(record);
                on.ForEach(node => _fabric.ApplyInternet(record, node.Name));
                return Task.CompletedTask;
            },
            cancellation
        );

    private void RequireInternet(LabRecord record)
    {
        if (!record.Online)
        {
            throw new LabException($"lab {Name} is offline: to reach the internet, create it again without --offline");
        }

        if (IsInside)
        {
            throw new LabException("the internet cannot be switched on from the lab's own network: leave 'swarm lab shell' first");
        }

        InternetGateway.Require();
    }

    /// <summary>Starts the processes that connect the lab to the outside, unless they are running.</summary>
    private void ConnectOutside(LabRecord record)
    {
        // They would stay in the network of `lab shell`, and reach nothing.
        if (!record.Online || IsInside)
        {
            return;
        }

        _images.Start(record.Binary);
        if (record.Internet)
        {
            _gateway.Start();
        }
    }

    private void DisconnectOutside()
    {
        _images.End();
        _gateway.End();
    }
}
