using Swarm.Linux;
using Swarm.Store.Consensus.Raft;
using Swarm.Store.Consensus.Raft.Disk;

namespace Swarm.Store.Tests;

/// <summary>
/// Runs a log through votes, appends over several segments, a truncated tail, its own snapshot and a received one,
/// while one disk call fails, a different one in each run. The log is then reopened on a working disk. Guards:
/// SegmentedLog._broken with DiskHealth.ThrowIfBroken (without them, entries appended after a failed sync are
/// acknowledged), and lowering the mark before the log is truncated (otherwise a crash in between looks like data
/// loss).
/// </summary>
public sealed class DiskErrorTests
{
    [Theory]
    [InlineData(LinuxError.InputOutput)]
    [InlineData(LinuxError.NoSpace)]
    public async Task No_failing_disk_call_loses_acknowledged_entries_and_nothing_is_acknowledged_after_a_failed_sync(int errno)
    {
        var reached = true;
        for (var call = 1; reached; call++)
        {
            var directory = Directory.CreateTempSubdirectory("swarm-call-").FullName;
            try
            {
                reached = await LiveAsync(directory, errno, call);
            }
            finally
            {
                Directory.Delete(directory, recursive: true);
            }
        }
    }

    /// <summary>
    /// Guard: SegmentFiles.DeleteAll. Without it the log is rejected because entries before the received snapshot are
    /// missing.
    /// </summary>
    [Fact]
    public async Task A_segment_that_could_not_be_deleted_is_removed_after_a_received_snapshot_replaces_the_log()
    {
        var directory = Directory.CreateTempSubdirectory("swarm-call-").FullName;
        try
        {
            var disk = new TestDisk();
            var rejected = "";
            disk.Before = (call, path) =>
            {
                if (call == DiskCall.Delete && path.EndsWith(".log", StringComparison.Ordinal) && rejected.Length == 0)
                {
                    rejected = path;
                    throw TestDisk.Error(LinuxError.InputOutput, $"{call} {path}");
                }
            };
            await using (var fixture = OpenSmall(directory, disk))
            {
                await fixture.StartAsync();
                await fixture.MoveToTermAsync(1);
                for (long index = 1; index <= 40; index += 4)
                {
                    await fixture.AppendAsFollowerAsync(index, 1, 1, 1, 1);
                }

                await fixture.CommitAsync(34);
                await fixture.Log.WaitForApplyAsync(34, CancellationToken.None);
                await fixture.InstallSnapshotAsync(fixture.Download(LogFixture.SnapshotOf(new byte[1000]), 60, 1)!);
                await fixture.AppendAsFollowerAsync(61, 1, 1, 1);
                Assert.True(File.Exists(rejected), "the segment was never deleted, or the deletion did not fail");
            }

            await using var again = OpenSmall(directory, new TestDisk());
            Assert.Equal(63, again.Log.LastIndex);
            Assert.False(File.Exists(rejected));
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }

        static LogFixture OpenSmall(string directory, TestDisk disk) =>
            new(directory, disk, options => options with { SnapshotEvery = 32, KeptBehindSnapshot = 0 }, "self", "leader", "third");
    }

    private static async Task<bool> LiveAsync(string directory, int errno, int failing)
    {
        var disk = new TestDisk();
        var what = "";
        disk.Before = (call, path) =>
        {
            if (disk.Calls == failing)
            {
                what = $"call {failing}: {call} {Path.GetFileName(path)}";
                throw TestDisk.Error(errno, $"{call} {path}");
            }
        };
        var acknowledged = new AcknowledgedState();
        try
        {
            await using var fixture = Open(directory, disk);
            try
            {
                await acknowledged.LiveAsync(fixture);
            }
            catch (Exception e) when (e is IOException or InvalidOperationException)
            {
                if (fixture.Health.Broken.IsCompleted)
                {
                    var last = fixture.Log.LastIndex;
                    await Assert.ThrowsAsync<BrokenDiskException>(() => fixture.AppendAsFollowerAsync(last + 1, 9));
                    await Assert.ThrowsAsync<BrokenDiskException>(() => fixture.MoveToTermAsync(10));
                    await Assert.ThrowsAsync<BrokenDiskException>(() => fixture.CommitAsync(last));
                }
            }
        }
        catch (IOException) when (what.Length > 0)
        {
            // The log could not even be opened.
        }

        disk.Before = null;
        await using var again = Open(directory, new TestDisk());
        acknowledged.AssertKeptBy(again, what);
        await again.StartAsync();
        await again.MoveToTermAsync(20);
        await again.AppendAsFollowerAsync(again.Log.LastIndex + 1, 20);
        return what.Length > 0;
    }

    private static LogFixture Open(string directory, TestDisk disk) =>
        new(directory, disk, options => options with { SnapshotEvery = 16, KeptBehindSnapshot = 4 }, "self", "leader", "third");

    private sealed class AcknowledgedState
    {
        private readonly Dictionary<long, long> _terms = [];
        private long _term;
        private byte[] _vote = [];

        internal async Task LiveAsync(LogFixture fixture)
        {
            await fixture.StartAsync();
            await fixture.MoveToTermAsync(1);
            _term = 1;
            await VoteAsync(fixture, "leader");
            for (long index = 1; index <= 40; index += 4)
            {
                await AppendAsync(fixture, index, 1, 1, 1, 1);
            }

            await fixture.CommitAsync(34);
            await fixture.Log.WaitForApplyAsync(34, CancellationToken.None);
            await fixture.MoveToTermAsync(2);
            (_term, _vote) = (2, []);
            await VoteAsync(fixture, "third");

            // The next leader does not have these entries, so they are no longer guaranteed.
            for (long index = 36; index <= 40; index++)
            {
                _terms.Remove(index);
            }

            await AppendAsync(fixture, 36, 2, 2);
            await fixture.InstallSnapshotAsync(fixture.Download(LogFixture.SnapshotOf(new byte[100_000]), 60, 2)!);
            for (long index = 38; index <= 60; index++)
            {
                _terms[index] = 2;
            }

            await AppendAsync(fixture, 61, 2, 2, 2);
        }

        internal void AssertKeptBy(LogFixture fixture, string what)
        {
            Assert.True(fixture.Log.Term >= _term, $"{what}: term {fixture.Log.Term}, but it had already reached {_term}");
            if (fixture.Log.Term == _term && _vote.Length > 0)
            {
                Assert.True(
                    fixture.Log.IsVotedFor(new DotNext.Net.Cluster.ClusterMemberId(_vote)) && !fixture.Log.IsVotedFor(default),
                    $"{what}: forgot the vote"
                );
            }

            foreach (var (index, term) in _terms)
            {
                Assert.True(
                    index <= fixture.Log.CommittedIndex || (index <= fixture.Log.LastIndex && fixture.Log.TermOf(index) == term),
                    $"{what}: entry {index} is missing"
                );
            }
        }

        private async Task VoteAsync(LogFixture fixture, string candidate)
        {
            await fixture.CoreView.UpdateVotedForAsync(NodeEndPoint.MemberIdOf(candidate));
            _vote = MemberBytes.Of(candidate);
        }

        private async Task AppendAsync(LogFixture fixture, long index, params long[] terms)
        {
            await fixture.AppendAsFollowerAsync(index, terms);
            for (var i = 0; i < terms.Length; i++)
            {
                _terms[index + i] = terms[i];
            }
        }
    }
}
