using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Allocation.Networks;

/// <summary>
/// Gives keys to the networks that must be encrypted, rotates them every <see cref="KeyRotation.Period"/>, and takes them from the others.
/// </summary>
internal sealed class KeyRotationLoop : ControlLoop
{
    internal override string Name => "key rotation";

    protected override void Begin(StoreView view)
    {
        foreach (var network in view.Networks)
        {
            Mark(network.Id);
        }
    }

    internal override void Observe(StoreCommit commit)
    {
        foreach (var change in commit.Changes)
        {
            switch (change.Old, change.New)
            {
                case (Cluster before, Cluster now) when before.EncryptsAll != now.EncryptsAll:
                    Begin(commit.View);
                    break;
                case (null, Network created):
                    Mark(created.Id);
                    break;
                case (Network before, Network now) when before.Keys?.Since != now.Keys?.Since:
                    Mark(now.Id);
                    break;
            }
        }
    }

    protected override void Decide(string key, StoreView view, ChangeBatch batch, DateTimeOffset now)
    {
        if (view.Networks.Find(key) is not { } network)
        {
            return;
        }

        var needsKeys = KeyRotation.IsEncrypted(network, view.Cluster);
        if (needsKeys != (network.Keys is not null))
        {
            batch.Update(network with { Keys = needsKeys ? KeyRotation.First(now) : null });
            return;
        }

        if (network.Keys is not { } keys)
        {
            return;
        }

        if (now - keys.Since >= KeyRotation.Period)
        {
            batch.Update(network with { Keys = KeyRotation.Next(keys, now) });
        }
        else
        {
            MarkIn(key, keys.Since + KeyRotation.Period - now);
        }
    }
}
