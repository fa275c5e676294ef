using Swarm.Api.Client;
using Swarm.Api.Wire;

namespace Swarm.Lab.Members;

/// <summary>What the daemon of one machine says about itself. It needs no quorum.</summary>
/// <param name="Swarm"><c>null</c> if the daemon does not run, or has not answered in time.</param>
public sealed record NodeAnswer(string Name, SwarmInfo? Swarm)
{
    /// <summary>How long a command waits for a daemon if it can do without the answer.</summary>
    public static readonly TimeSpan Glance = TimeSpan.FromSeconds(2);

    /// <summary>Only a daemon that hangs needs this long, even in a large lab on a busy machine.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>The ids of the voters, if the node is a manager.</summary>
    public IReadOnlyList<string> Voters { get; init; } = [];

    public string? Id => Swarm?.NodeID is { Length: > 0 } id ? id : null;

    public bool IsManager => Swarm?.ControlAvailable == true;

    public bool IsLocked => Swarm?.LocalNodeState == "locked";

    public bool IsInNoCluster => Swarm?.LocalNodeState == "inactive";

    /// <summary>Whether a restart of its daemon would lock it.</summary>
    public bool HasAutolock => Swarm?.Cluster?.Spec?.EncryptionConfig?.AutoLockManagers == true;

    /// <summary>Returns the node that a client should use: a manager with a leader, or else any manager, or else the first node.</summary>
    public static NodeAnswer? Best(IEnumerable<NodeAnswer> answers) =>
        answers.Where(answer => answer.Swarm is not null).MaxBy(answer => (answer.IsManager || answer.IsLocked, answer.HasLeader));

    public static async Task<NodeAnswer> AskAsync(
        string name,
        LabPaths paths,
        TimeSpan patience,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        using var client = new EngineClient(EngineEndpoint.Parse(paths.DockerHost));
        using var limit = new CancellationTokenSource(patience, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        var answer = new NodeAnswer(name, null);
        try
        {
            answer = answer with { Swarm = (await client.InfoAsync(linked.Token)).Swarm };
            if (answer.IsManager)
            {
                // A manager of 1.4 names no voters.
                var voters = (await client.ConsensusAsync(digest: false, linked.Token)).Voters?.Keys;
                answer = answer with { Voters = [.. voters ?? answer.Swarm!.RemoteManagers?.Select(peer => peer.NodeID) ?? []] };
            }
        }
        catch (Exception e) when (e is EngineUnreachableException or EngineClientException or OperationCanceledException)
        {
            // The daemon has stopped, hangs, or is just changing its role.
            cancellation.ThrowIfCancellationRequested();
        }

        return answer;
    }

    private bool HasLeader => IsManager && string.IsNullOrEmpty(Swarm!.Error);
}
