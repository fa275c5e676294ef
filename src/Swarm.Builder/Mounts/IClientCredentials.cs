namespace Swarm.Builder.Mounts;

/// <summary>Secrets and SSH agents that a client shares with its build.</summary>
public interface IClientCredentials
{
    /// <summary>Returns a secret of the client; <c>null</c> if it has no such secret.</summary>
    Task<byte[]?> SecretAsync(string id, CancellationToken cancellation);

    /// <summary>Returns whether the client shares an SSH agent with this id.</summary>
    Task<bool> HasAgentAsync(string id, CancellationToken cancellation);

    /// <summary>Connects a stream to the client's SSH agent until either end closes it.</summary>
    Task ForwardAgentAsync(string id, Stream connection, CancellationToken cancellation);
}
