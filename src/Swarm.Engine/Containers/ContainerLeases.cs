using System.Net.Sockets;
using Swarm.Engine.Shim;
using Swarm.Linux;

namespace Swarm.Engine.Containers;

/// <summary>Limits for how long containers run. Their shims kill them at that time, also without a daemon.</summary>
public sealed class ContainerLeases
{
    private readonly ContainerStore _store;
    private readonly CancellationToken _ended;

    internal ContainerLeases(ContainerStore store, CancellationToken ended) => (_store, _ended) = (store, ended);

    /// <summary>Returns whether the shim has confirmed that it kills the container. One of an earlier release never does.</summary>
    public static bool IsEnforced(Container container) =>
        container.State.IsRunning && container.Run?.LeaseWatch is { IsCompletedSuccessfully: true, Result: true };

    /// <summary>Returns whether this daemon or an earlier one has given a running container a lease.</summary>
    public bool Has(Container container) => container.State.IsRunning && LeaseFile.Exists(_store.Bundle(container.Id));

    /// <summary>Does nothing unless the container runs. It never waits for the shim.</summary>
    /// <param name="end">A time of <see cref="BootClock"/>, or <c>null</c> to lift the lease.</param>
    /// <exception cref="IOException">The lease is as it was.</exception>
    public void Set(Container container, TimeSpan? end)
    {
        if (container is not { State.IsRunning: true, Run: { } run })
        {
            return;
        }

        var bundle = _store.Bundle(container.Id);
        if (end is null)
        {
            LeaseFile.Delete(bundle);
            return;
        }

        LeaseFile.Write(bundle, end.Value);
        if (run.LeaseWatch is not { IsCompleted: false } && !IsEnforced(container))
        {
            run.LeaseWatch = AskToWatchAsync(bundle);
        }
    }

    /// <summary>It has a connection of its own, because a shim closes one on which it gets an unknown frame.</summary>
    private async Task<bool> AskToWatchAsync(string bundle)
    {
        using var shim = await ShimConnection.ConnectAsync(bundle, ShimInterest.None, _ended);
        if (shim is null)
        {
            return false;
        }

        try
        {
            await shim.SendAsync(ShimFrameKind.WatchLease, default, _ended);
        }
        catch (SocketException)
        {
            return false; // the shim has ended
        }

        while (await shim.ReadAsync(_ended) is { } frame)
        {
            if (frame.Kind == ShimFrameKind.WatchesLease)
            {
                return true;
            }
        }

        return false;
    }
}
