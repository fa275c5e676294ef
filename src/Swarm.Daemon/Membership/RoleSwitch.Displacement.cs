using System.Collections.Immutable;
using Swarm.Daemon.State;
using Swarm.Rpc.Dispatch;

namespace Swarm.Daemon.Membership;

/// <summary>Gathers the facts for <see cref="Displacement"/>, and carries out its decisions.</summary>
internal sealed partial class RoleSwitch
{
    private const string Displaced = "the swarm was recovered without this manager";

    /// <summary>Whether the disk has refused to set the log aside.</summary>
    private volatile bool _mustSetAside;

    /// <summary>Call this before this node takes a role from that cluster.</summary>
    /// <param name="current">The managers of the cluster that has this number of <paramref name="recoveries"/>.</param>
    /// <exception cref="IOException">The log could not be moved.</exception>
    internal Task YieldToRecoveryAsync(long? recoveries, ImmutableArray<ManagerAddress> current, CancellationToken cancellation) =>
        SettleLogAsync(_ => new DisplacementFacts.Following(managers.HasMissed(recoveries), IsAmong(current)), cancellation);

    /// <summary>Call this before asking for a session, which would make the node ready although it cannot follow yet.</summary>
    /// <inheritdoc cref="YieldToRecoveryAsync" path="/exception"/>
    internal Task FinishYieldingAsync(CancellationToken cancellation) =>
        SettleLogAsync(_ => new DisplacementFacts.Asking(_mustSetAside), cancellation);

    /// <summary>Call this before the node leaves, which deletes a log that is not set aside.</summary>
    /// <inheritdoc cref="YieldToRecoveryAsync" path="/exception"/>
    internal async Task KeepDisplacedLogAsync(CancellationToken cancellation)
    {
        await FinishYieldingAsync(cancellation);
        await SettleLogAsync(answer => new DisplacementFacts.Refused(IsLeaving: true, HasRefusedLog(), answer), cancellation);
    }

    /// <inheritdoc cref="YieldToRecoveryAsync" path="/exception"/>
    private Task YieldIfRemovedByRecoveryAsync(CancellationToken cancellation) =>
        SettleLogAsync(answer => new DisplacementFacts.Refused(IsLeaving: false, HasRefusedLog(), answer), cancellation);

    private bool IsAmong(ImmutableArray<ManagerAddress> current) =>
        current.Any(manager => manager.NodeId == parts.Credentials.Identity.NodeId);

    private bool HasRefusedLog() => _refusal is { IsDivergence: false } && HasLog;

    /// <param name="readFacts">Returns the facts as they are now, with the answer of the other nodes if they were asked.</param>
    private async Task SettleLogAsync(Func<RefusalAnswer?, DisplacementFacts> readFacts, CancellationToken cancellation)
    {
        var facts = readFacts(null);
        RefusalAnswer? answer = null;
        if (Displacement.Decide(facts).Action == LogAction.Ask)
        {
            answer = await AskWhyRefusedAsync(cancellation);
            facts = ((DisplacementFacts.Refused)facts) with { Answer = answer };
        }

        if (Displacement.Decide(facts).Action != LogAction.SetAside)
        {
            return;
        }

        await _change.WaitAsync(cancellation);
        try
        {
            // Another call may have done it meanwhile, and the node may have begun a new log.
            if (Displacement.Decide(readFacts(answer)).Action == LogAction.SetAside)
            {
                await SetAsideAsync();
            }
        }
        finally
        {
            _change.Release();
        }
    }

    private async Task<RefusalAnswer> AskWhyRefusedAsync(CancellationToken cancellation)
    {
        var inquiry = new RecoveryInquiry(parts.Credentials, managers, manager: null, parts.Time);
        var (report, heard) = await inquiry.RunAsync(new(), cancellation);
        return new(report.IsRemoved, managers.HasMissed(heard));
    }

    private async Task SetAsideAsync()
    {
        if (HasLog)
        {
            await StopAndSetAsideAsync();
        }

        _mustSetAside = false;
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
