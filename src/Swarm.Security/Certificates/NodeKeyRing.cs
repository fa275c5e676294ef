using Swarm.Security.Keys;

namespace Swarm.Security.Certificates;

/// <summary>The node's lock and the secrets that it encrypts: the TLS key and the data keys.</summary>
public sealed class NodeKeyRing
{
    private readonly Lock _following = new();

    private NodeKeyRing(NodeLock nodeLock, NodeCredentials credentials, DataKeyFile dataKeys)
    {
        NodeLock = nodeLock;
        Credentials = credentials;
        DataKeys = dataKeys;
    }

    /// <summary>
    /// Raised when autolock has been turned on. Until then, the certificate's key could be read from the disk, so the
    /// certificate should be renewed.
    /// </summary>
    public event Action? Locked;

    public NodeLock NodeLock { get; }

    public NodeCredentials Credentials { get; }

    public DataKeyFile DataKeys { get; }

    /// <param name="nodeLock">Its <see cref="NodeLock.IsLocked"/> must be false.</param>
    /// <param name="credentials">Encrypted by the same lock.</param>
    /// <exception cref="InvalidDataException">The data keys are damaged.</exception>
    public static NodeKeyRing Open(NodeDirectory folder, NodeLock nodeLock, NodeCredentials credentials)
    {
        var ring = new NodeKeyRing(nodeLock, credentials, DataKeyFile.LoadOrCreate(folder, nodeLock));
        if (nodeLock.HasOldKeys)
        {
            // A crash interrupted an earlier change to autolock. The data keys may already have been rotated; rotating
            // them again is harmless.
            ring.ResealAll();
        }

        return ring;
    }

    /// <summary>
    /// Applies the cluster's autolock setting: turns autolock on or off, or changes the unlock key. Durable when it
    /// returns.
    /// </summary>
    /// <param name="wanted">The unlock key, or <c>null</c> if autolock is off.</param>
    /// <exception cref="IOException">The change is not durable: the files are intact but may be the old ones.</exception>
    public void Follow(UnlockKey? wanted)
    {
        bool locked;
        lock (_following)
        {
            locked = NodeLock.Follow(wanted);
            if (locked || NodeLock.HasOldKeys)
            {
                ResealAll();
            }
        }

        if (locked)
        {
            Locked?.Invoke();
        }
    }

    private void ResealAll()
    {
        Credentials.Reseal();
        DataKeys.Rotate();
        NodeLock.ForgetOldKeys();
    }
}
