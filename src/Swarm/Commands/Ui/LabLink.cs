using Swarm.Api.Client;
using Swarm.Cli.OwnCommands;
using Swarm.Commands.Labs;
using Swarm.Lab;
using Swarm.Lab.Network;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.Commands.Ui;

/// <summary>This machine has no route to the managers of a lab, so their page is published on its loopback address.</summary>
internal static class LabLink
{
    /// <summary>The number of ports that are tried, because other labs may have the first ones.</summary>
    private const int MaxPorts = 20;

    /// <summary>Returns the lab of an engine, unless this process is in its network. It may restart in the user's session.</summary>
    public static async Task<LabApi?> FindAsync(CliContext cli, EngineClient client, CancellationToken cancellation)
    {
        var context = new LabContext(cli, LabHost.Default(cli.Time)) { DockerHost = client.Endpoint.Text };
        var own = context.IsRoot ? context.Host : context.Session?.Host(cli.Time);
        if (own is null || client.Endpoint.SocketPath?.StartsWith(own.RunRoot + "/", StringComparison.Ordinal) != true)
        {
            return null;
        }

        await context.BecomeRootAsync("swarm ui", cancellation);
        return context.OfDockerHost() is { } name && LabApi.Open(context.Host, name) is { IsInside: false } lab ? lab : null;
    }

    /// <summary>
    /// Publishes the page's port, and returns its address on this machine. During a partition, the address leads to a manager that has a
    /// leader. It has a port of its own, because a browser would reuse its connection to another.
    /// </summary>
    /// <exception cref="LabException">No port of this machine is free.</exception>
    public static async Task<string> PublishAsync(LabApi lab, int target, CancellationToken cancellation)
    {
        var survey = lab.Record.Cuts.IsEmpty ? null : await lab.SurveyAsync(cancellation);
        var node = survey?.Clusters is [{ Managers: [var answering, ..] }, ..] ? answering : null;
        var taken = lab.Record.Ports.Where(port => port.Node != node).Select(port => port.Port).ToList();
        var first = lab.Record.Ports.FirstOrDefault(port => port.Target == target && port.Node == node)?.Port ?? target;
        for (var port = first; ; port++)
        {
            if (taken.Contains(port))
            {
                continue;
            }

            try
            {
                await lab.PublishAsync([new PublishedPort(port, target) { Node = node }], cancellation);
                return $"https://127.0.0.1:{port}/";
            }
            catch (LabException) when (port < Math.Min(first + MaxPorts, ushort.MaxValue))
            {
                // Try the next port.
            }
        }
    }
}
