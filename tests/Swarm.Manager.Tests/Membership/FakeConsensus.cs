using System.Collections.Immutable;
using Swarm.Store;
using Swarm.Store.Consensus;

namespace Swarm.Manager.Tests.Membership;

/// <summary>Tracks the members only. Fails the test if a change leaves no reachable majority.</summary>
internal sealed class FakeConsensus(params string[] voters) : IConsensus
{
    private ImmutableList<ConsensusMember> _members = [.. voters.Select(id => new ConsensusMember(id, true, id == "self" ? null : true))];

    public string NodeId => "self";

    public Leadership Leadership { get; } = new("self", 1, true);

    public event Action<Leadership>? LeadershipChanged
    {
        add { }
        remove { }
    }

    public IReadOnlyList<ConsensusMember> Members => _members;

    public int MaxEntrySize => 1 << 20;

    public void LearnCommit(long index, long term) { }

    internal bool AddSucceeds { get; set; } = true;

    /// <summary>Called while a member is being added.</summary>
    internal Action<string> Adding { get; set; } = _ => { };

    /// <summary>Delays the completion of an addition.</summary>
    internal Func<CancellationToken, Task> AddDelay { get; set; } = _ => Task.CompletedTask;

    internal int Transfers { get; private set; }

    internal int RunningChanges { get; private set; }

    /// <summary>Members that are dead, although the leader has not noticed it yet.</summary>
    internal HashSet<string> JustDied { get; } = [];

    /// <summary>Members that answer again, although the leader has not noticed it yet.</summary>
    internal HashSet<string> JustReturned { get; } = [];

    internal void SetReachable(string nodeId, bool reachable) =>
        _members = [.. _members.Select(member => member.NodeId == nodeId ? member with { Reachable = reachable } : member)];

    public Task<IReadOnlyList<ConsensusMember>> ConfirmMembersAsync(
        Func<IReadOnlyList<ConsensusMember>, bool> areEnough,
        CancellationToken cancellation
    ) => Task.FromResult<IReadOnlyList<ConsensusMember>>([.. _members.Select(member => member with { Reachable = Answers(member) })]);

    public async Task<bool> AddMemberAsync(string nodeId, CancellationToken cancellation)
    {
        await AssertNotConcurrentAsync();
        Adding(nodeId);
        await AddDelay(cancellation);
        if (AddSucceeds)
        {
            _members = _members.Add(new ConsensusMember(nodeId, true, true));
        }

        return AddSucceeds;
    }

    public async Task<bool> RemoveMemberAsync(string nodeId, CancellationToken cancellation)
    {
        await AssertNotConcurrentAsync();
        var rest = _members.RemoveAll(member => member.NodeId == nodeId);
        var reachable = rest.Count(Answers);
        Assert.True(reachable > rest.Count / 2, $"removing {nodeId} loses the quorum");
        _members = rest;
        return true;
    }

    public Task TransferLeadershipAsync(CancellationToken cancellation)
    {
        Transfers++;
        return Task.CompletedTask;
    }

    public Task<ProposeResult> ProposeAsync(ReadOnlyMemory<byte> entry, long term, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public ValueTask<long> ReadBarrierAsync(CancellationToken cancellation) => new(Leadership.Term);

    public Task StartAsync(CancellationToken cancellation) => Task.CompletedTask;

    public ValueTask WaitForApplyAsync(long index, CancellationToken cancellation) => ValueTask.CompletedTask;

    public Task<ReadOnlyMemory<byte>> HandleAsync(string callerNodeId, ReadOnlyMemory<byte> request, CancellationToken cancellation) =>
        throw new NotSupportedException();

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    string? IConsensus.Fault => null;

    string? IConsensus.SnapshotFault => null;

    TimeSpan IConsensus.RoundTrip => TimeSpan.Zero;

    bool IConsensus.HearsMajority => false;

    private bool Answers(ConsensusMember member) =>
        member.Reachable == false ? JustReturned.Contains(member.NodeId) : !JustDied.Contains(member.NodeId);

    private async Task AssertNotConcurrentAsync()
    {
        Assert.Equal(0, RunningChanges);
        RunningChanges++;
        await Task.Yield();
        RunningChanges--;
    }
}
