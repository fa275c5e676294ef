using Swarm.Linux;
using Swarm.Model;
using Swarm.Store.Consensus.Raft.Disk;

namespace Swarm.Store.Consensus.Raft;

/// <summary>Applies committed entries to the state in a loop, and completes the calls waiting for them.</summary>
internal sealed class LogApplier(RaftLog log, RaftStateMachine machine, MemberStorage members, DiskHealth health, long applied)
    : IAsyncDisposable
{
    private readonly WakeUp _wakeUp = new();

    // Never disposed: a call that waits for it would then ignore its cancellation.
    private readonly SemaphoreSlim _applying = new(1, 1);
    private readonly IndexWaiters _waiters = new();
    private readonly CancellationTokenSource _lifetime = new();
    private Task _loop = Task.CompletedTask;
    private long _applied = applied;
    private volatile bool _hasFailed;

    internal long Index => Volatile.Read(ref _applied);

    internal void Start()
    {
        _waiters.Reach(Index);
        _loop = Task.Run(RunAsync, CancellationToken.None);
        Wake();
    }

    internal void Wake() => _wakeUp.Set();

    /// <summary>Applies the committed entries without waiting for the loop. A failure goes to those who wait for an entry.</summary>
    /// <exception cref="OperationCanceledException">This manager stops.</exception>
    internal async Task ApplyAsync()
    {
        while (!_hasFailed && Index < log.CommittedIndex)
        {
            await ApplySomeAsync();
        }
    }

    internal ValueTask WaitAsync(long index, CancellationToken cancellation) => _waiters.WaitAsync(index, cancellation);

    internal void Fail(Exception failure) => _waiters.Fail(failure);

    /// <summary>Pauses applying until the result is disposed.</summary>
    internal async Task<IDisposable> PauseAsync(CancellationToken cancellation)
    {
        await _applying.WaitAsync(cancellation);
        return new Pause(_applying);
    }

    /// <summary>
    /// Advances to a snapshot's index after its state was restored. Requires <see cref="PauseAsync"/>.
    /// </summary>
    internal void Skip(long index)
    {
        Volatile.Write(ref _applied, index);
        _waiters.Reach(index);
    }

    public async ValueTask DisposeAsync()
    {
        await _lifetime.CancelAsync();
        await _loop;
        await _applying.WaitAsync();
        _waiters.Fail(new OperationCanceledException("this manager has stopped"));
        _lifetime.Dispose();
    }

    private async Task RunAsync()
    {
        try
        {
            while (true)
            {
                await _wakeUp.WaitAndResetAsync(_lifetime.Token);
                await ApplyAsync();
            }
        }
        catch (OperationCanceledException) when (_lifetime.IsCancellationRequested)
        {
            // Normal shutdown.
        }
    }

    private async Task ApplySomeAsync()
    {
        using var pause = await PauseAsync(_lifetime.Token);
        try
        {
            foreach (var item in _hasFailed ? [] : log.Read(Index + 1, log.CommittedIndex))
            {
                if (item.Kind == LogItemKind.Members)
                {
                    await SaveMembersAsync(item);
                }

                machine.Apply(item);
                Volatile.Write(ref _applied, item.Index);
                _waiters.Reach(item.Index);
            }

            log.SaveCommitIndex();
        }
        catch (Exception e) when (e is not OperationCanceledException || !_lifetime.IsCancellationRequested)
        {
            // A committed entry cannot be applied, so this replica would fall behind forever.
            _hasFailed = true;
            health.ReportBroken(e);
            _waiters.Fail(e);
        }
    }

    private async Task SaveMembersAsync(LogItem item)
    {
        while (true)
        {
            try
            {
                await members.SaveConfigurationAsync(
                    new CoreEntry(item.Term, LogItemKind.Members, item.Content),
                    item.Index,
                    _lifetime.Token
                );
                return;
            }
            catch (IOException e) when (LinuxError.IsNoSpace(e))
            {
                health.ReportFull(e);
            }

            await health.WaitUntilWritableAsync(_lifetime.Token);
        }
    }

    private sealed class Pause(SemaphoreSlim applying) : IDisposable
    {
        public void Dispose() => applying.Release();
    }
}
