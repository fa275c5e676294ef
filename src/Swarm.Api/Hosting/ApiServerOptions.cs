using System.Net;
using System.Net.Sockets;
using Swarm.Api.Authorization;
using Swarm.Security.Audit;

namespace Swarm.Api.Hosting;

/// <summary>
/// The addresses and options of the API server. TCP is disabled by default, because access to the API means root access to the machine.
/// </summary>
public sealed record ApiServerOptions
{
    /// <summary>Paths of unix sockets, which are created with mode 0660.</summary>
    public IReadOnlyList<string> UnixSockets { get; init; } = [];

    /// <summary>
    /// Sets the owner of a unix socket before clients can connect. If <c>null</c>, the owner is the user of this process.
    /// </summary>
    public Action<string>? OwnSocket { get; init; }

    /// <summary>Bound sockets that the process inherited (socket activation). The server takes ownership.</summary>
    public IReadOnlyList<Socket> PassedSockets { get; init; } = [];

    /// <summary>The one of <see cref="PassedSockets"/> whose clients may only read.</summary>
    public Socket? ReaderSocket { get; init; }

    public IReadOnlyList<IPEndPoint> TcpEndpoints { get; init; } = [];

    /// <summary>TLS for the TCP endpoints, or <c>null</c> for plain HTTP.</summary>
    public ApiTls? Tls { get; init; }

    /// <summary>Plugins that authorize every request. The caller disposes them.</summary>
    public IReadOnlyList<AuthorizationPlugin> Authorization { get; init; } = [];

    /// <summary>Records what clients change, and the certificates that are refused.</summary>
    public AuditTrail Audit { get; init; } = AuditTrail.None;

    /// <summary>Returns the name of the object with an ID, or <c>null</c>, for the audit trail.</summary>
    public Func<string, string?> NameOf { get; init; } = static _ => null;

    /// <summary>Describes the task or container that has a process, for the audit trail. Returns <c>null</c> if there is none.</summary>
    public Func<long, string?> OwnerOfProcess { get; init; } = static _ => null;

    /// <summary>Whether anybody may call the endpoints, as those of the metrics. No client is then trusted.</summary>
    public bool IsPublic { get; init; }

    /// <summary>The product version that <c>docker version</c> prints.</summary>
    public string EngineVersion { get; init; } = "";

    public TimeProvider Time { get; init; } = TimeProvider.System;
}
