using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;

namespace Swarm.Proxy.Backends;

/// <summary>Opens connections to tasks that notice when the task's node is switched off.</summary>
/// <param name="bind">Makes a new socket use the ingress network.</param>
internal sealed class TaskDialer(Action<Socket> bind, TimeProvider time)
{
    /// <summary>TCP_USER_TIMEOUT and TCP_INFO of tcp(7), and the offsets of three fields of struct tcp_info.</summary>
    private const int UserTimeout = 18,
        Info = 11,
        Retransmits = 2,
        Probes = 3,
        SinceLastAck = 56;

    /// <summary>Seconds for which a node may acknowledge nothing: of a small request, and of a stream.</summary>
    private const int ShortSilence = 3,
        LongSilence = 60;

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(1);

    [SuppressMessage("Security", "CA5359", Justification = "No CA certifies the address of a task. The ingress network identifies it.")]
    internal static SslClientAuthenticationOptions TlsOptions(string? host) =>
        new()
        {
            TargetHost = host,
            RemoteCertificateValidationCallback = (_, _, _, _) => true,

            // A task's certificate must not make the node fetch anything.
            CertificateChainPolicy = new X509ChainPolicy
            {
                DisableCertificateDownloads = true,
                RevocationMode = X509RevocationMode.NoCheck,
                TrustMode = X509ChainTrustMode.CustomRootTrust,
            },
        };

    /// <summary>Returns whether the other kernel has stopped answering. That of a task which merely does not read answers probes.</summary>
    internal static bool IsNodeSilent(Socket socket)
    {
        Span<byte> info = stackalloc byte[SinceLastAck + sizeof(uint)];
        socket.GetRawSocketOption((int)SocketOptionLevel.Tcp, Info, info);
        return (info[Retransmits] > 0 || info[Probes] > 1) && BitConverter.ToUInt32(info[SinceLastAck..]) > LongSilence * 1000;
    }

    /// <param name="isSmall">
    /// Whether each request fits into the task's socket buffer. The kernel's timeout would also end a connection whose task is slow to
    /// read, so the owner of any other connection asks <see cref="IsNodeSilent"/> instead.
    /// </param>
    internal async Task<NetworkStream> ConnectAsync(IPAddress address, int port, bool isSmall, CancellationToken cancellation)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        using var timeout = new CancellationTokenSource(ConnectTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            bind(socket);
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 1);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 1);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, LongSilence);
            socket.SetRawSocketOption((int)SocketOptionLevel.Tcp, UserTimeout, BitConverter.GetBytes(isSmall ? ShortSilence * 1000 : 0));
            await socket.ConnectAsync(address, port, either.Token);

            // A reset must fail here, where nothing has been sent, and not when HttpClient reads this.
            _ = socket.RemoteEndPoint;
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch (Exception e)
        {
            socket.Dispose();
            if (e is OperationCanceledException && timeout.IsCancellationRequested)
            {
                throw new SocketException((int)SocketError.TimedOut);
            }

            throw;
        }
    }
}
