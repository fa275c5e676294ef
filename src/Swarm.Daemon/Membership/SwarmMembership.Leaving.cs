using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Swarm.Agent;
using Swarm.Daemon.State;
using Swarm.Images;
using Swarm.Manager.Inventory;
using Swarm.Model;
using Swarm.Networking;
using Swarm.Rpc;
using Swarm.Rpc.Volumes;

namespace Swarm.Daemon.Membership;

/// <summary>Leaving the cluster, and cleaning up after a daemon that died while leaving.</summary>
internal sealed partial class SwarmMembership
{
    private static readonly TimeSpan DepartureTimeout = TimeSpan.FromSeconds(3);

    public async Task<IReadOnlyList<string>> PrepareLeaveAsync(bool force, CancellationToken cancellation)
    {
        if (_member is not { } member || tasks.Volumes?.Services is not { } data)
        {
            if (!force && _error.Length > 0)
            {
                EnsureContentIsSafe(answer: null);
            }

            return [];
        }

        if (!force)
        {
            await data.WaitForMovesAsync(cancellation);
        }

        var answer = await CheckDepartureAsync(member, cancellation);

        // A manager gets Docker's refusal.
        if (!force && member.Manager is null)
        {
            EnsureContentIsSafe(answer);
        }

        return answer is { Warnings.IsEmpty: false } ? answer.Warnings : data.LeaveWarnings();
    }

    private void EnsureContentIsSafe(DepartureResponse? answer)
    {
        if (tasks.Images?.Registry.IsEmpty == false && answer?.Deleted != "")
        {
            var loss = answer is null
                ? "images or sent files, and no manager says whether they have another copy"
                : $"the last copy of {answer.Deleted}";
            throw new EngineException(
                503,
                $"This node has {loss}. Wait until the managers have copied them, or use `--force` to delete them."
            );
        }
    }

    /// <summary>Returns <c>null</c> if no manager responds. A node that was removed has been given up already.</summary>
    private async Task<DepartureResponse?> CheckDepartureAsync(ClusterMember member, CancellationToken cancellation)
    {
        if (member.Manager is { } manager)
        {
            return Departures.Of(manager.Store.View, member.Identity.NodeId);
        }

        using var deadline = new CancellationTokenSource(DepartureTimeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation);
        try
        {
            return await member.Departure.CheckAsync(linked.Token);
        }
        catch (Exception failure) when (failure is RpcFault || (failure is OperationCanceledException && deadline.IsCancellationRequested))
        {
            return failure is RpcFault { Status: RpcStatus.PermissionDenied } ? new DepartureResponse() : null;
        }
    }

    public async Task LeaveAsync(bool force, CancellationToken cancellation)
    {
        using var changeLock = await BeginChangeAsync(cancellation);
        if (_locked is not null)
        {
            if (!force)
            {
                throw new EngineException(503, LockedSwarm.LeaveText);
            }

            NodeRecord.Delete(directory);
            await CleanUpAfterLeaveAsync(cancellation);
            await EndLockNoticeAsync();
            _locked = null;
            return;
        }

        if (_member is not { } member)
        {
            if (_error.Length == 0)
            {
                throw new EngineException(503, NotInSwarm);
            }

            if (!force && Directory.Exists(LogIdentity.Folder(directory)))
            {
                throw new EngineException(503, "This node has a manager's state, which may be the only copy. Use `--force` to delete it.");
            }

            NodeRecord.Delete(directory);
            await CleanUpAfterLeaveAsync(cancellation);
            _error = "";
            return;
        }

        if (!force && member.HasDiverged)
        {
            throw new EngineException(503, "This node has a state of the cluster that no other manager has. Use `--force` to delete it.");
        }

        if (member.Manager is { } manager)
        {
            if (!force)
            {
                throw new EngineException(503, LeaveWarning.Create(manager.Store));
            }

            await LeaveConsensusAsync(member, cancellation);
        }

        await member.KeepDisplacedLogAsync(cancellation);
        await ForgetClusterAsync(member);
    }

    private async Task ForgetClusterAsync(ClusterMember member)
    {
        // From here on, the node is no longer a member, whatever happens. The next start cleans up the rest.
        NodeRecord.Delete(directory);
        tasks.Volumes?.Services.Leave();
        await member.RemoveTasksAsync(CancellationToken.None);
        _member = null;
        await member.DisposeAsync();
        DeleteClusterData();
        await ForgetNetworksAsync();
        LogLeft(member.Identity.NodeId);
    }

    private async Task LeaveConsensusAsync(ClusterMember member, CancellationToken cancellation)
    {
        using var deadline = new CancellationTokenSource(ClusterTimeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation);
        try
        {
            await member.LeaveConsensusAsync(linked.Token);
        }
        catch (Exception failure) when (failure is RpcFault || (failure is OperationCanceledException && deadline.IsCancellationRequested))
        {
            // With --force, the node leaves even if the others are unreachable or would lose their quorum.
            LogLeftByForce(failure.Message);
        }
    }

    /// <summary>Removes the networks of the former cluster from the node, and from the containers that still run.</summary>
    private async Task ForgetNetworksAsync()
    {
        try
        {
            if (!tasks.Networks.Tables.IsEmpty)
            {
                await tasks.Networks.ApplyAsync("", ImmutableDictionary<string, NetworkTable>.Empty, CancellationToken.None);
            }

            await (tasks.Containers?.ForgetMissingNetworksAsync(CancellationToken.None) ?? Task.CompletedTask);
        }
        catch (Exception failure) when (IsOfEngineOrDisk(failure) || failure is NetworkFault or NetworksIncompleteException)
        {
            LogNetworksStay(failure.Message); // the node has left, and its next start removes the tables that remain
        }
    }

    private static bool IsOfEngineOrDisk(Exception failure) => failure is EngineException or IOException or UnauthorizedAccessException;

    private void DeleteClusterData()
    {
        _keys = null;
        tasks.Upkeep?.Images.Clear();
        tasks.Volumes?.Services.Leave();
        ClusterFiles.Delete(directory);
    }

    /// <summary>Completes the cleanup of a daemon that died while leaving its cluster.</summary>
    private async Task CleanUpAfterLeaveAsync(CancellationToken cancellation)
    {
        tasks.Volumes?.Services.Leave();
        foreach (var task in await tasks.Executor.ListAsync(cancellation))
        {
            try
            {
                await tasks.Executor.RemoveAsync(task.TaskId, cancellation);
            }
            catch (Exception failure) when (IsOfEngineOrDisk(failure))
            {
                LogTaskStays(task.TaskId, failure.Message); // the next start retries it
            }
        }

        DeleteClusterData();
        if (!tasks.Networks.Tables.IsEmpty)
        {
            await ForgetNetworksAsync();
        }
    }

    [LoggerMessage(121, LogLevel.Warning, "Left the swarm without notifying the other managers: {Reason}")]
    private partial void LogLeftByForce(string reason);

    [LoggerMessage(122, LogLevel.Information, "Node {NodeId} left the swarm")]
    private partial void LogLeft(string nodeId);

    [LoggerMessage(139, LogLevel.Warning, "Could not remove task {TaskId} of the former swarm: {Reason}")]
    private partial void LogTaskStays(string taskId, string reason);

    [LoggerMessage(129, LogLevel.Warning, "Could not remove the networks of the former swarm: {Reason}")]
    private partial void LogNetworksStay(string reason);
}
