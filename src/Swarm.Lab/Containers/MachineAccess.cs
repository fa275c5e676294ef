using System.Diagnostics;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Swarm.Lab.Network;
using Swarm.Linux;
using Swarm.Networking.Netlink;
using Swarm.Networking.Ports;

namespace Swarm.Lab.Containers;

/// <summary>
/// Lets programs in the network of a container reach what this machine reaches, until it is disposed. The default route leads to
/// slirp4netns(1). Each TCP port of this machine's loopback gets a relay at the same address, so the other ports stay free for them.
/// </summary>
public sealed class MachineAccess(NetworkNamespace space) : IAsyncDisposable
{
    public const string LinkName = "to.machine";

    private readonly List<Task> _relays = [];
    private readonly CancellationTokenSource _end = new();
    private Process? _gateway;

    /// <summary>Replaces the container's default route. Returns false if this machine lacks slirp4netns or TAP interfaces.</summary>
    /// <param name="lab">The addresses that keep the former route.</param>
    /// <exception cref="LabException">The program does not start.</exception>
    public async Task<bool> ConnectAsync(IPNetwork lab, CancellationToken cancellation)
    {
        if (InternetGateway.Find() is not { } program || TunDevice.Problem is not null)
        {
            return false;
        }

        using var socket = RouteSocket.In(space);
        if (
            socket.Routes().FirstOrDefault(route => route is { Destination: null, Gateway.AddressFamily: AddressFamily.InterNetwork }) is
            { } old
        )
        {
            var link = socket.Links().First(link => link.Index == old.OutputLinkIndex).Name;
            socket.AddRoute(lab, old.Gateway, link);
            socket.DeleteRoute(null, old.Gateway, link);
        }

        // It ends with its input, and so with this process. Its own session keeps Ctrl-C from ending it before the programs.
        string[] options = [$"--cidr={InternetGateway.Network}", "--configure", "--disable-host-loopback", "--exit-fd=0", "--ready-fd=3"];
        string[] command =
        [
            "-c",
            """exec setsid "$@" 3>&1 >/dev/null""",
            "sh",
            program,
            .. options,
            "--netns-type=path",
            space.Path,
            LinkName,
        ];
        _gateway = Process.Start(
            new ProcessStartInfo("/bin/sh", command)
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        var errors = _gateway.StandardError.ReadToEndAsync(CancellationToken.None);
        if (await _gateway.StandardOutput.ReadAsync(new char[1], cancellation) == 0)
        {
            throw new LabException($"{program} did not start: {(await errors).Trim().ReplaceLineEndings(" ")}");
        }

        return true;
    }

    /// <summary>
    /// Gives a relay to each port that listens now. A port that begins to listen later gets none, because the programs may need it.
    /// </summary>
    /// <param name="offered">
    /// Ports of the container's loopback. They get a relay the other way, for servers that the programs command, such as a browser.
    /// </param>
    /// <returns>Those of them that are not free on this machine.</returns>
    public List<int> Mirror(IReadOnlyCollection<int> offered)
    {
        var listening = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Where(port => !offered.Contains(port.Port));
        foreach (
            var port in listening
                .SelectMany(port => LoopbacksOf(port.Address), (port, address) => new IPEndPoint(address, port.Port))
                .Distinct()
        )
        {
            TryRelay(port, isInside: true);
        }

        return [.. offered.Distinct().Where(port => !TryRelay(new IPEndPoint(IPAddress.Loopback, port), isInside: false))];
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await Task.WhenAll(_relays);
        _end.Dispose();
        _gateway?.StandardInput.Close();
        _gateway?.Dispose();
    }

    private static IPAddress[] LoopbacksOf(IPAddress address) =>
        address switch
        {
            _ when address.Equals(IPAddress.IPv6Any) => [IPAddress.Loopback, IPAddress.IPv6Loopback],
            _ when address.Equals(IPAddress.Any) => [IPAddress.Loopback],
            { IsIPv4MappedToIPv6: true } => LoopbacksOf(address.MapToIPv4()),
            _ => IPAddress.IsLoopback(address) ? [address] : [],
        };

    private Socket NewSocket(IPEndPoint port, bool isInside)
    {
        return isInside ? space.Run(New) : New();

        Socket New() => new(port.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
    }

    private async Task<Socket> ConnectAsync(IPEndPoint port, bool isInside, CancellationToken cancellation)
    {
        var socket = NewSocket(port, isInside);
        try
        {
            await socket.ConnectAsync(port, cancellation);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Returns false if another program has the port, it needs root, or the container has no such address.</summary>
    private bool TryRelay(IPEndPoint port, bool isInside)
    {
        var listener = NewSocket(port, isInside);
        try
        {
            listener.Bind(port);
            listener.Listen();
            _relays.Add(ServeAsync(listener, token => ConnectAsync(port, !isInside, token)));
            return true;
        }
        catch (SocketException e)
            when (e.SocketErrorCode is SocketError.AddressAlreadyInUse or SocketError.AccessDenied or SocketError.AddressNotAvailable)
        {
            listener.Dispose();
            return false;
        }
    }

    private async Task ServeAsync(Socket listener, Func<CancellationToken, Task<Socket>> connect)
    {
        var end = _end.Token;
        try
        {
            while (true)
            {
                _ = StreamRelay.RunAsync(await listener.AcceptAsync(end), connect, end);
            }
        }
        catch (Exception e) when (e is OperationCanceledException or SocketException)
        {
            listener.Dispose(); // further clients are refused, and do not hang
        }
    }
}
