using Microsoft.Extensions.Logging;
using Swarm.Model;
using Swarm.Security.Certificates;
using Swarm.Security.Tokens;
using Swarm.Store;

namespace Swarm.Manager.Membership.Certificates;

/// <summary>
/// Completes a root CA rotation once every node has a certificate issued by the new root. Runs on the leader. All its
/// state is in the store, so a new leader continues where the last one stopped.
/// </summary>
internal sealed class RootRotationLoop(IObjectStore store, TimeProvider time, ILogger<RootRotationLoop> log)
{
    /// <summary>Delay before a failed commit is retried.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    /// <summary>Runs while this node is the leader, until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        using var feed = new StoreFeed(store);
        while (true)
        {
            while (!await TryFinishAsync(store.View, cancellation))
            {
                await Task.Delay(Pause, time, cancellation);
            }

            await feed.AdvanceAsync(cancellation);
        }
    }

    /// <summary>Completes the rotation if all nodes are ready. Returns false if the commit failed.</summary>
    private async Task<bool> TryFinishAsync(StoreView view, CancellationToken cancellation)
    {
        while (view.Cluster is { RootCa.Rotation: { } rotation } cluster && FindUnrotatedNode(view, rotation) is null)
        {
            var root = cluster.RootCa with
            {
                Certificate = rotation.Certificate,
                Key = rotation.Key,
                Digest = rotation.Digest,
                WorkerJoinToken = JoinToken.Generate(rotation.Digest).Reveal(),
                ManagerJoinToken = JoinToken.Generate(rotation.Digest).Reveal(),
                Rotation = null,
            };
            var commit = await store.CommitAsync(new StoreTransaction().Update(cluster with { RootCa = root }), cancellation);
            if (commit.IsCommitted)
            {
                log.RootChanged(rotation.Digest);
                return true;
            }

            if (commit.Status != CommitStatus.Conflict)
            {
                return false;
            }

            view = store.View;
        }

        return true;
    }

    /// <summary>
    /// Returns a node that has not yet reported a certificate issued by the new root, or <c>null</c> if there is none.
    /// </summary>
    internal static Node? FindUnrotatedNode(StoreView view, RootRotation rotation)
    {
        using var root = RootCertificate.Parse(rotation.Certificate);
        var (subject, key) = (root.Subject, root.PublicKey);
        return view.Nodes.FirstOrDefault(node =>
            !node.Description.CertIssuerSubject.AsSpan().SequenceEqual(subject)
            || !node.Description.CertIssuerPublicKey.AsSpan().SequenceEqual(key)
        );
    }
}
