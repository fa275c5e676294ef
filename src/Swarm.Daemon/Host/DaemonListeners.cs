using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Swarm.Api.Hosting;
using Swarm.Daemon.Options;
using Swarm.Linux;

namespace Swarm.Daemon.Host;

/// <summary>
/// Determines the API's listeners. Access to the API is equivalent to root, so TCP without TLS beyond loopback needs an
/// explicit --tls=false.
/// </summary>
internal static partial class DaemonListeners
{
    private const string Unix = "unix://",
        Passed = "fd://";

    /// <exception cref="IOException">A host cannot be resolved, an inherited socket or the group does not exist, or TCP
    /// requires TLS.</exception>
    internal static ApiServerOptions Of(DaemonOptions options, ApiTls? tls, ILogger logger)
    {
        var sockets = new List<string>();
        var tcp = new List<IPEndPoint>();
        var passed = new List<Socket>();
        foreach (var host in options.Hosts)
        {
            if (host.StartsWith(Unix, StringComparison.Ordinal))
            {
                sockets.Add(host[Unix.Length..]);
                Directory.CreateDirectory(Path.GetDirectoryName(sockets[^1])!);
            }
            else if (host.StartsWith(Passed, StringComparison.Ordinal))
            {
                var taken = SocketActivation.TakeSockets(
                    int.TryParse(host[Passed.Length..], CultureInfo.InvariantCulture, out var descriptor) ? descriptor : null
                );
                passed.AddRange(taken);
                foreach (var endpoint in taken.Select(socket => socket.LocalEndPoint).OfType<IPEndPoint>())
                {
                    EnsureSafe($"tcp://{endpoint}", [endpoint.Address], options, tls is not null, logger);
                }
            }
            else
            {
                var uri = new Uri(host);
                var addresses = AddressesOf(uri);
                EnsureSafe(host, addresses, options, tls is not null, logger);
                tcp.AddRange(addresses.Select(address => new IPEndPoint(address, uri.Port)));
            }
        }

        return new ApiServerOptions
        {
            UnixSockets = sockets,
            PassedSockets = passed,
            TcpEndpoints = [.. tcp.Distinct()],
            Tls = tls,
            OwnSocket = Group(options, logger) is { } group ? path => FileOwner.SetGroup(path, group) : null,
            EngineVersion = ProgramVersion.Current.Text,
        };
    }

    private static IPAddress[] AddressesOf(Uri host)
    {
        try
        {
            return IPAddress.TryParse(host.Host.Trim('[', ']'), out var address) ? [address]
                : host.Host == "localhost" ? [IPAddress.Loopback]
                : Dns.GetHostAddresses(host.Host);
        }
        catch (SocketException e)
        {
            throw new IOException($"cannot listen on {host.OriginalString}: {e.Message}", e);
        }
    }

    private static void EnsureSafe(string host, IPAddress[] addresses, DaemonOptions options, bool tls, ILogger logger)
    {
        if (!tls && !options.PlainTcp && !addresses.All(IPAddress.IsLoopback))
        {
            throw new IOException(
                $"{host} is not protected by TLS, and access to the API is equivalent to root: use --tlsverify with "
                    + "--tlscacert, --tlscert and --tlskey, or --tls=false to allow it"
            );
        }

        if (!tls)
        {
            LogInsecure(logger, host);
        }
    }

    private static uint? Group(DaemonOptions options, ILogger logger)
    {
        if (options.SocketGroup is not { } name)
        {
            return null;
        }

        var group = FileOwner.GroupId(name);
        if (group is null && options.RequiresSocketGroup)
        {
            throw new IOException($"group \"{name}\" for the Unix socket not found: create it, or choose another one with --group");
        }

        if (group is null)
        {
            LogNoGroup(logger, name);
        }

        return group;
    }

    [LoggerMessage(20, LogLevel.Warning, "{Host} is not protected by TLS: access to it is equivalent to root on this machine")]
    private static partial void LogInsecure(ILogger logger, string host);

    [LoggerMessage(21, LogLevel.Debug, "Group {Group} not found: only root can use the Unix socket")]
    private static partial void LogNoGroup(ILogger logger, string group);
}
