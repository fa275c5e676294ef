using System.Diagnostics.CodeAnalysis;
using System.Net;
using Swarm.Model;

namespace Swarm.Proxy.Backends;

/// <summary>A task of a site, serving or not. The lock of its <see cref="BackendPool"/> guards the mutable properties.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The source of the token has no timer.")]
internal sealed class Backend(string taskId, string nodeId, IPAddress address)
{
    private volatile CancellationTokenSource _gone = new();

    internal string TaskId { get; } = taskId;

    internal string NodeId { get; } = nodeId;

    /// <summary>The task's address on the ingress network.</summary>
    internal IPAddress Address { get; } = address;

    /// <summary>If it is <c>null</c>, the site's own applies.</summary>
    internal TaskRoute? Route { get; set; }

    /// <summary>Number of requests in flight, without upgrades.</summary>
    internal int Requests { get; set; }

    /// <summary>Timestamp of the last failed request.</summary>
    internal long? FailedAt { get; set; }

    /// <summary>The requests that the task has dropped in the minute that began at a timestamp.</summary>
    internal (long Since, int Count) Drops { get; set; }

    /// <summary>Completes after the last request. Set when the task no longer serves.</summary>
    internal TaskCompletionSource? Drained { get; set; }

    /// <summary>Whether it gets new requests.</summary>
    internal bool IsServing { get; set; }

    /// <summary>Is cancelled when the task is gone. A task whose node was lost may return, so later connections get a new token.</summary>
    internal CancellationToken Gone => _gone.Token;

    internal void AbortConnections() => Interlocked.Exchange(ref _gone, new()).Cancel();
}
