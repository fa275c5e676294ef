namespace Swarm.Rpc;

/// <summary>Limits for the communication between nodes.</summary>
public static class RpcLimits
{
    public const int DefaultPort = 2377;

    /// <summary>
    /// Maximum size in bytes of requests, and of responses to machines that have not authenticated this cluster yet.
    /// </summary>
    public const int MaxCallSize = 4 << 20;

    /// <summary>
    /// Maximum size in bytes of a stream message, such as a complete set of assignments with its secrets.
    /// </summary>
    public const int MaxStreamMessageSize = 256 << 20;

    /// <summary>Maximum number of concurrent calls per connection.</summary>
    public const int MaxStreamsPerConnection = 1000;

    public const int MaxConnections = 10_000;

    /// <summary>Maximum number of connections of machines that have not shown the certificate of a node.</summary>
    public const int MaxStrangers = 2000;

    /// <summary>Maximum size in bytes of their requests, of which the largest has a join token and a certificate request.</summary>
    public const int MaxStrangerCallSize = 64 << 10;

    /// <summary>
    /// Maximum size in bytes of consensus messages sent over a link. Larger ones are separate calls, so that they do
    /// not delay votes and heartbeats.
    /// </summary>
    public const int MaxLinkedCall = 64 << 10;

    /// <summary>Maximum number of concurrent calls per link.</summary>
    public const int MaxCallsPerLink = 512;

    /// <summary>
    /// Timeout for the TCP connection. Short, so that a machine that is off does not delay the next attempt.
    /// </summary>
    public static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Timeout for the TCP connection between managers. Shorter than an election timeout, so that a write on its way to
    /// a dead leader reaches the next one.
    /// </summary>
    public static readonly TimeSpan ConsensusConnectTimeout = TimeSpan.FromMilliseconds(300);

    /// <summary>
    /// Timeout for the TCP connection to a peer that exceeded the shorter timeout before, because it may be far away or
    /// a packet may have been lost.
    /// </summary>
    public static readonly TimeSpan MaxConnectTimeout = TimeSpan.FromSeconds(1.5);

    /// <summary>Timeout for TCP and TLS together.</summary>
    public static readonly TimeSpan DialTimeout = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Timeout for TCP and TLS together when joining. Longer, since a user is waiting and the machine may be busy.
    /// </summary>
    public static readonly TimeSpan JoinDialTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Time limit for the client's part of the TLS handshake.</summary>
    public static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Timeout for calls that are answered from memory, and for the first message of a stream.</summary>
    public static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Timeout for a node's check of its machine, which starts and removes a container.</summary>
    public static readonly TimeSpan CheckupTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Timeout for calls that wait for a commit. Longer than the store waits for a leader.</summary>
    public static readonly TimeSpan CommitTimeout = TimeSpan.FromSeconds(15);

    /// <summary>Timeout for becoming a voting member, which includes copying the log and the snapshot.</summary>
    public static readonly TimeSpan JoinManagerTimeout = TimeSpan.FromMinutes(2);

    /// <summary>Delay after a failed attempt to open a link to a manager.</summary>
    public static readonly TimeSpan LinkRetry = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Keep-alive settings. An unresponsive peer is detected after <see cref="PingDelay"/> plus
    /// <see cref="PingTimeout"/>.
    /// </summary>
    public static readonly TimeSpan PingDelay = TimeSpan.FromSeconds(1);
    public static readonly TimeSpan PingTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Time that a stopping server waits for running calls.</summary>
    public static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Timeout for a node that removes images and containers. Many small files take minutes on a slow disk.</summary>
    public static readonly TimeSpan PruneTimeout = TimeSpan.FromMinutes(15);
}
