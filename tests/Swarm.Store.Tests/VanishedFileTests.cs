using Microsoft.Extensions.Logging.Abstractions;
using Swarm.Store.Consensus.Raft;
using Swarm.Store.Consensus.Raft.Disk;

namespace Swarm.Store.Tests;

/// <summary>A snapshot deletes a file at the moment at which another thread is about to open it.</summary>
public sealed class VanishedFileTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly TestDisk _disk = new();
    private readonly DataKeys _keys = new(TestKeys.One);
    private readonly LogMark _mark;

    public VanishedFileTests() => _mark = LogMark.Create(_disk, _folder["mark"]);

    [Fact]
    public void Entries_that_are_dropped_during_a_read_count_as_covered()
    {
        using var log = WriteLog();
        BeforeNextOpen(() => log.RemoveCovered(4, keptAfter: 4));

        Assert.Empty(log.Read(1, 2, maxBytes: 1000));
        Assert.Equal(2, log.Read(5, 6, maxBytes: 1000).Count);
    }

    [Fact]
    public void New_key_reaches_the_segments_after_a_dropped_one()
    {
        using (var log = WriteLog())
        {
            BeforeNextOpen(() => log.RemoveCovered(4, keptAfter: 4));
            _keys.Prepend([TestKeys.Key(2)]);
            log.Rewrap();
        }

        using var reopened = SegmentedLog.Open(_disk, new([TestKeys.Key(2)]), _folder["log"], () => 2, (4, 1), _mark);
        Assert.Equal(6, reopened.LastIndex);
    }

    [Fact]
    public async Task Snapshot_that_is_replaced_while_it_is_opened_is_not_sent()
    {
        WriteSnapshot(1);
        await using var machine = OpenMachine(_keys);
        BeforeNextOpen(() => machine.Restore(WriteSnapshot(2)));

        Assert.Null(machine.Open(1));
        await using var newer = machine.Open(2);
        Assert.NotNull(newer);
    }

    [Fact]
    public async Task Snapshot_that_is_replaced_during_a_change_of_keys_needs_only_the_new_key()
    {
        WriteSnapshot(1);
        await using var machine = OpenMachine(_keys);
        BeforeNextOpen(() => machine.Restore(WriteSnapshot(2)));
        _keys.Prepend([TestKeys.Key(2)]);
        await machine.RewrapAsync();

        await using var reopened = OpenMachine(new([TestKeys.Key(2)]));
        Assert.Equal(2, reopened.Snapshot!.Index);
    }

    public void Dispose()
    {
        _mark.Dispose();
        _folder.Dispose();
    }

    private void BeforeNextOpen(Action act) =>
        _disk.Before = (call, _) =>
        {
            if (call == DiskCall.Open)
            {
                _disk.Before = null;
                act();
            }
        };

    private SegmentedLog WriteLog()
    {
        var log = SegmentedLog.Open(_disk, _keys, _folder.Make("log"), segmentEntries: () => 2, (0, 0), _mark);
        for (var index = 1; index <= 6; index++)
        {
            log.Append([new LogItem(index, 1, LogItemKind.Data, new byte[3])]);
            log.Sync();
        }

        return log;
    }

    private SnapshotFile WriteSnapshot(long index) => SnapshotFile.Write(_disk, _keys, _folder.Path, index, 1, state => state.Write([1]));

    private RaftStateMachine OpenMachine(DataKeys keys)
    {
        var options = new RaftOptions
        {
            Directory = _folder.Path,
            NodeId = "a",
            DataKeys = TestKeys.One,
        };
        return new(new LogFixture.RecordingState(), _disk, keys, _folder.Path, options, NullLogger.Instance);
    }
}
