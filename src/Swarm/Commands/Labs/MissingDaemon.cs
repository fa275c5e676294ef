using Swarm.Api.Client;
using Swarm.Lab;
using Swarm.Lab.Nodes;
using Swarm.Lab.Processes;

namespace Swarm.Commands.Labs;

/// <summary>Tells a client that finds no daemon which lab runs, or how to start one.</summary>
internal static class MissingDaemon
{
    private const string StartLab = "Start a lab with: eval \"$(swarm lab up)\"";

    /// <summary>Returns where this user's labs can be: in their own session, or with those of root if they used sudo.</summary>
    public static IReadOnlyList<LabHost> Hosts()
    {
        var usual = LabHost.Default(TimeProvider.System);
        if (!Environment.IsPrivilegedProcess && UserSession.OfUser() is { } session)
        {
            return [session.Host(TimeProvider.System), usual];
        }

        return [usual];
    }

    /// <summary>Returns null for an address that is neither the default nor that of a lab.</summary>
    public static string? Advice(IReadOnlyList<LabHost> hosts, string endpoint)
    {
        if (endpoint == EngineEndpoint.Default)
        {
            return UseRunning(hosts) ?? "On a server, start it with 'systemctl start swarm'. " + StartLab;
        }

        if (endpoint == LabContext.NoLab)
        {
            return $"The last 'swarm lab up' or 'swarm lab use' failed. {UseRunning(hosts) ?? StartLab}";
        }

        if (endpoint.Split('/') is not [.., var lab, var node, _])
        {
            return null;
        }

        var host = hosts.FirstOrDefault(candidate => candidate.Paths(lab, node).DockerHost == endpoint);
        if (host is null)
        {
            return null;
        }

        var running = Listening(host).Where(socket => socket.Lab == lab).Select(socket => socket.Node).ToList();
        if (running.Contains(node))
        {
            return null; // only this connection broke
        }

        if (running.Count > 0)
        {
            return $"Node {node} of lab {lab} is not running. Start it with: swarm lab restart {node} --lab {lab}";
        }

        // The record of a lab that was created with sudo may be unreadable, but its folder of sockets is not.
        return File.Exists(host.StateFile(lab)) || Directory.Exists(host.LabRun(lab))
            ? $"Lab {lab} is not running. Start it with: swarm lab start {lab}"
            : $"Lab {lab} no longer exists. {UseRunning(hosts) ?? StartLab}";
    }

    /// <summary>Returns the sockets of all nodes of the lab to which an address belongs. There are none for other addresses.</summary>
    public static List<NodeSocket> SocketsBeside(string endpoint) =>
        endpoint.Split('/') is [.., var lab, var node, _]
            ?
            [
                .. Hosts()
                    .Where(host => host.Paths(lab, node).DockerHost == endpoint)
                    .SelectMany(NodeSocket.Usable)
                    .Where(socket => socket.Lab == lab),
            ]
            : [];

    /// <summary>Returns the sentence that names a running lab, or null if none runs.</summary>
    public static string? UseRunning(IReadOnlyList<LabHost> hosts) =>
        hosts.SelectMany(Listening).FirstOrDefault() is { Lab: var lab }
            ? $"Lab {lab} is running. Select it with: eval \"$(swarm lab use {lab})\""
            : null;

    private static IEnumerable<NodeSocket> Listening(LabHost host) => NodeSocket.Usable(host).Where(socket => socket.IsListening());
}
