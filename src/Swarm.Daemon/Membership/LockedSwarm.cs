using Swarm.Api;
using Swarm.Daemon.State;
using Swarm.Images;
using Swarm.Security.Keys;

namespace Swarm.Daemon.Membership;

/// <summary>A manager with locked keys. It takes no part in its cluster until it gets the unlock key. Its engine keeps running.</summary>
internal sealed record LockedSwarm(NodeRecord Record, NodeLock Lock)
{
    internal const string LeaveText = "Swarm is encrypted and locked. Please unlock it first or use `--force` to ignore this message.";

    private const string WrongKey = "swarm could not be unlocked: invalid key provided";

    internal NodeSwarmState State => new(LocalNodeState.Locked, Record.NodeId, Record.ClusterId, "", false, SwarmLocked.Text, []);

    /// <exception cref="EngineException">400: the text is not an unlock key. 401: the key does not match.</exception>
    internal void Open(string text)
    {
        if (!UnlockKey.TryParse(text, out var key))
        {
            throw EngineException.BadRequest(UnlockKey.InvalidText);
        }

        if (!Lock.TryUnlock(key))
        {
            throw new EngineException(401, WrongKey);
        }
    }
}
