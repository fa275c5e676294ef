using System.Collections.Immutable;
using System.Net;
using Microsoft.Extensions.Logging;
using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Dispatch;
using Swarm.Store;
using TaskStatus = Swarm.Model.TaskStatus;

namespace Swarm.Manager.Dispatch;

/// <summary>
/// Attaches standalone containers to cluster networks as their nodes request, and reconciles the attachments that nodes
/// report. The allocator assigns the addresses.
/// </summary>
internal sealed partial class ContainerAttachments(IObjectStore store, Random random, TimeProvider time, ILogger logger)
{
    /// <summary>Maximum commit attempts. After the last one, the caller must retry.</summary>
    private const int MaxAttempts = 16;

    /// <summary>Time limit for the allocator's decision.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <exception cref="RpcFault">There is no leader, or the id prefix is ambiguous.</exception>
    internal async Task<Network?> FindAsync(string network, CancellationToken cancellation)
    {
        try
        {
            return NetworkLookup.TryFind(await store.ReadAsync(cancellation), network);
        }
        catch (ControlException ambiguous)
        {
            throw new RpcFault(RpcStatus.InvalidArgument, ambiguous.Message);
        }
        catch (NoLeaderException none)
        {
            throw new RpcFault(RpcStatus.Unavailable, none.Message);
        }
    }

    internal async Task<AttachNetworkResponse> AttachAsync(string nodeId, AttachNetworkRequest request, CancellationToken cancellation)
    {
        var network = await FindAsync(request.Network, cancellation)
            ?? throw new RpcFault(RpcStatus.NotFound, $"network {request.Network} not found");
        if (network.Ingress || !network.Attachable)
        {
            throw new RpcFault(
                RpcStatus.FailedPrecondition,
                $"Could not attach to network {request.Network}: rpc error: code = PermissionDenied desc = "
                    + $"network {request.Network} not manually attachable"
            );
        }

        if (request.Addresses.FirstOrDefault(address => !IPAddress.TryParse(address, out _)) is { } wrong)
        {
            throw new RpcFault(RpcStatus.InvalidArgument, $"invalid address {wrong}");
        }

        if (Find(store.View, nodeId, request.ContainerId, network.Id) is { Status.State: TaskState.Running } held)
        {
            return Answer(network, request.TaskId == held.Id ? await SetAliasesAsync(held, request.Names, cancellation) : held);
        }

        if (request.TaskId.Length > 0)
        {
            throw new RpcFault(
                RpcStatus.NotFound,
                $"container {request.ContainerId} has no attachment {request.TaskId} to network {request.Network}"
            );
        }

        using var feed = new StoreFeed(store);

        // A previous request may have ended before the allocator decided.
        var task = Find(feed.View, nodeId, request.ContainerId, network.Id);
        if (task is not { Status.State: TaskState.New })
        {
            task = New(nodeId, request.ContainerId, network.Id, request.Addresses, request.Names) with { Id = NewId() };
            var result = await store.CommitAsync(new StoreTransaction().Create(task), cancellation);
            if (!result.IsCommitted)
            {
                throw NotSaved();
            }
        }

        var decided = await WaitForAllocatorAsync(feed, task.Id, cancellation);
        return decided.Status.State == TaskState.Running
            ? Answer(network, decided)
            : throw new RpcFault(RpcStatus.InvalidArgument, $"Could not attach to network {request.Network}: {decided.Status.Error}");
    }

    internal Task DetachAsync(string nodeId, DetachNetworkRequest request, CancellationToken cancellation) =>
        ChangeAsync(
            view =>
                Find(view, nodeId, request.ContainerId, request.NetworkId) is { } task
                    ? new StoreTransaction().Delete(task)
                    : new StoreTransaction(),
            cancellation
        );

    /// <summary>
    /// Replaces a node's attachments with those that it reports. An attachment that the store does not know is created
    /// again, if its addresses are still free.
    /// </summary>
    internal Task ReplaceAsync(string nodeId, ImmutableArray<ContainerAttachment> attachments, CancellationToken cancellation) =>
        ChangeAsync(
            view =>
            {
                var transaction = new StoreTransaction();
                var reported = attachments
                    .DistinctBy(attachment => attachment.TaskId)
                    .ToDictionary(attachment => attachment.TaskId, StringComparer.Ordinal);
                foreach (
                    var task in view.TasksOnNode(nodeId)
                        .Where(task => task.Spec.Attached is not null && (!reported.ContainsKey(task.Id) || task.Status.State.IsTerminal()))
                )
                {
                    transaction.Delete(task);
                }

                foreach (
                    var attachment in reported.Values.Where(attachment =>
                        Ids.IsValid(attachment.TaskId) && view.Networks.Find(attachment.NetworkId) is { Attachable: true, Ingress: false }
                    )
                )
                {
                    if (view.Tasks.Find(attachment.TaskId) is { } known && (!known.Status.State.IsTerminal() || known.NodeId != nodeId))
                    {
                        if (known.NodeId == nodeId && known.Spec.Attached is not null && !HasAliases(known, attachment.Names))
                        {
                            transaction.Update(WithAliases(known, attachment.Names));
                        }

                        continue;
                    }

                    LogRestored(nodeId, attachment.ContainerId, attachment.NetworkId);
                    var requested = attachment
                        .Addresses.Select(address => address.Split('/')[0])
                        .Where(address => IPAddress.TryParse(address, out _))
                        .ToImmutableArray();
                    transaction.Create(
                        New(nodeId, attachment.ContainerId, attachment.NetworkId, requested, attachment.Names) with
                        {
                            Id = attachment.TaskId,
                        }
                    );
                }

                return transaction;
            },
            cancellation
        );

    private async Task<SwarmTask> SetAliasesAsync(SwarmTask held, ImmutableArray<string> names, CancellationToken cancellation)
    {
        await ChangeAsync(
            view =>
                view.Tasks.Find(held.Id) is { } task && !HasAliases(task, names)
                    ? new StoreTransaction().Update(WithAliases(task, names))
                    : new StoreTransaction(),
            cancellation
        );
        return WithAliases(held, names);
    }

    private async Task ChangeAsync(Func<StoreView, StoreTransaction> decide, CancellationToken cancellation)
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var transaction = decide(store.View);
            if (transaction.Count == 0)
            {
                return;
            }

            var result = await store.CommitAsync(transaction, cancellation);
            if (result.IsCommitted)
            {
                return;
            }

            if (result.Status is not (CommitStatus.Conflict or CommitStatus.Exists))
            {
                break;
            }
        }

        throw NotSaved();
    }

    private async Task<SwarmTask> WaitForAllocatorAsync(StoreFeed feed, string taskId, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(Timeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        SwarmTask? decided = null;
        try
        {
            await feed.FollowUntilAsync(
                () => decided is not null,
                commit => Observe(commit.View.Tasks.Find(taskId)),
                // A rejected attachment is deleted at once, so a gap can hide the reason. The caller's next attempt gets it.
                gap => Observe(decided ?? gap.View.Tasks.Find(taskId) ?? throw NotSaved()),
                linked.Token
            );
            return decided!;
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            throw NotSaved();
        }

        void Observe(SwarmTask? task)
        {
            if (task is { Status.State: not TaskState.New })
            {
                decided ??= task;
            }
        }
    }

    private SwarmTask New(
        string nodeId,
        string containerId,
        string networkId,
        ImmutableArray<string> requested,
        ImmutableArray<string> names
    ) =>
        new()
        {
            NodeId = nodeId,
            Spec = new TaskSpec
            {
                Attached = new AttachedContainer { ContainerId = containerId, Asked = requested },
                Networks = [new NetworkAttachmentConfig { Target = networkId, Aliases = names }],
            },
            DesiredState = TaskState.Running,
            Status = new TaskStatus
            {
                State = TaskState.New,
                Timestamp = time.GetUtcNow(),
                Message = "created",
            },
        };

    private static bool HasAliases(SwarmTask task, ImmutableArray<string> names) =>
        task.Spec.Networks.All(network => network.Aliases.SequenceEqual(names));

    private static SwarmTask WithAliases(SwarmTask task, ImmutableArray<string> names) =>
        task with
        {
            Spec = task.Spec with { Networks = [.. task.Spec.Networks.Select(network => network with { Aliases = names })] },
            Networks = [.. task.Networks.Select(attachment => attachment with { Aliases = names })],
        };

    private static SwarmTask? Find(StoreView view, string nodeId, string containerId, string networkId) =>
        view.TasksOnNode(nodeId)
            .FirstOrDefault(task =>
                task.Spec.Attached?.ContainerId == containerId
                && task.Spec.Networks.Any(network => network.Target == networkId)
                && !task.Status.State.IsTerminal()
            );

    private static AttachNetworkResponse Answer(Network network, SwarmTask task) =>
        new()
        {
            TaskId = task.Id,
            Network = network with { Keys = null },
            Attachment = task.Networks[0],
        };

    private string NewId()
    {
        lock (random)
        {
            return Ids.New(random);
        }
    }

    private static RpcFault NotSaved() => new(RpcStatus.Unavailable, "the network attachment could not be saved, try again");
}
