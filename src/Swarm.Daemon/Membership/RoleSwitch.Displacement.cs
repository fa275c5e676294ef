using System.Collections.Immutable;
using Swarm.Daemon.State;
using Swarm.Rpc.Dispatch;

namespace Swarm.Daemon.Membership;

/// <summary>Setting the log aside after the cluster was recovered without this manager.</summary>
internal sealed partial class RoleSwitch
{
    private const string Displaced = "the swarm was recovered without this manager";

    /// <summary>Whether the disk has refused to set the log aside.</summary>
    private volatile bool _mustSetAside;

    private bool IsRefusedWithLog => _refusal is { IsDivergence: false } && HasLog;

    /// <summary>
    /// Call this before this node takes a role from that cluster: as a worker it would delete the log, and as a manager it would let the
    /// new leader overwrite it.
    /// </summary>
    /// <param name="current">The managers of the cluster that has this number of <paramref name="recoveries"/>.</param>
    /// <exception cref="IOException">The log could not be moved.</exception>
    internal async Task YieldToRecoveryAsync(long? recoveries, ImmutableArray<ManagerAddress> current, CancellationToken cancellation)
    {
        if (managers.HasMissed(recoveries) && current.All(manager => manager.NodeId != parts.Credentials.Identity.NodeId))
        {
            await SetAsideAsync(() => managers.HasMissed(recoveries), cancellation);
        }
    }

    /// <summary>Call this before asking for a session, which would make the node ready although it cannot follow yet.</summary>
    /// <inheritdoc cref="YieldToRecoveryAsync" path="/exception"/>
    internal Task FinishYieldingAsync(CancellationToken cancellation) =>
        _mustSetAside ? SetAsideAsync(() => _mustSetAside, cancellation) : Task.CompletedTask;

    /// <summary>Call this before the node leaves. Only the log of a manager that was simply removed may be deleted then.</summary>
    /// <inheritdoc cref="YieldToRecoveryAsync" path="/exception"/>
    internal async Task KeepDisplacedLogAsync(CancellationToken cancellation)
    {
        await FinishYieldingAsync(cancellation);
        if (IsRefusedWithLog && await AskWhyRefusedAsync(cancellation) is not (IsRemoved: true, HasMissedRecovery: false))
        {
            await SetAsideAsync(() => IsRefusedWithLog, cancellation);
        }
    }

    /// <summary>
    /// A manager that was removed after the recovery gets neither a session nor a certificate that would tell it of that.
    /// </summary>
    /// <inheritdoc cref="YieldToRecoveryAsync" path="/exception"/>
    private async Task YieldIfRemovedByRecoveryAsync(CancellationToken cancellation)
    {
        if (IsRefusedWithLog && await AskWhyRefusedAsync(cancellation) is (IsRemoved: true, HasMissedRecovery: true))
        {
            await SetAsideAsync(() => IsRefusedWithLog, cancellation);
        }
    }

    private async Task<(bool IsRemoved, bool HasMissedRecovery)> AskWhyRefusedAsync(CancellationToken cancellation)
    {
        var inquiry = new RecoveryInquiry(parts.Credentials, managers, manager: null, parts.Time);
        var (report, heard) = await inquiry.RunAsync(new(), cancellation);
        return (report.IsRemoved, managers.HasMissed(heard));
    }

    /// <param name="isStillDue">Another call may have done it meanwhile, and the node may have begun a new log.</param>
    private async Task SetAsideAsync(Func<bool> isStillDue, CancellationToken cancellation)
    {
        await _change.WaitAsync(cancellation);
        try
        {
            if (!isStillDue())
            {
                return;
            }

            if (HasLog)
            {
                await StopAndSetAsideAsync();
            }

            _mustSetAside = false;
        }
        finally
        {
            _change.Release();
        }
    }

    private async Task StopAndSetAsideAsync()
    {
        if (!_mustSetAside)
        {
            LogOutdated(Displaced);
            SetRefusal(new(Displaced, IsDivergence: false));
            _mustSetAside = true;
        }

        await StopManagerAsync();
        try
        {
            DisplacedLogs.Add(parts.Directory);
            SetRefusal(new(Displaced, IsDivergence: false));
        }
        catch (IOException failure)
        {
            var reason = $"{Displaced}, and its log cannot be set aside: {failure.Message}";
            SetRefusal(new(reason, IsDivergence: false));
            throw new IOException(reason, failure);
        }
    }
}
