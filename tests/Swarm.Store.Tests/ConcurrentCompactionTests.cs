using Swarm.Store.Consensus.Raft.Disk;

namespace Swarm.Store.Tests;

/// <summary>A race between two threads, which the random histories cannot have, because they run on one.</summary>
public sealed class ConcurrentCompactionTests
{
    // Guard: the first lock in SegmentedLog.Append. Without it, this fails only if two cores are free.
    [Fact]
    public async Task Entries_are_appended_while_another_thread_removes_segments()
    {
        const int entries = 400_000;
        using var folder = new TemporaryFolder();
        using var mark = LogMark.Create(LinuxDisk.Instance, folder["mark"]);
        using var log = SegmentedLog.Open(new ForgetfulDisk(), new(TestKeys.One), folder.Make("log"), () => 16, (0, 0), mark);
        var appending = Task.Run(() =>
        {
            for (var index = 1; index <= entries; index++)
            {
                log.Append([new LogItem(index, 1, LogItemKind.Empty, default)]);
            }
        });

        while (!appending.IsCompleted)
        {
            log.RemoveCovered(entries, keptAfter: entries);
        }

        await appending;
        Assert.Equal(entries, log.LastIndex);
    }

    /// <summary>Takes no time, so that the threads meet often.</summary>
    private sealed class ForgetfulDisk : IRaftDisk, IDiskFile
    {
        public long Length => 0;

        public IDiskFile Create(string path) => this;

        public IDiskFile Open(string path) => this;

        public void Rename(string from, string to) { }

        public void Delete(string path) { }

        public void SyncDirectory(string path) { }

        public int Read(Span<byte> buffer, long offset) => 0;

        public void Write(ReadOnlySpan<byte> content, long offset) { }

        public void Sync() { }

        public void DropCache() { }

        public void Truncate(long length) { }

        public void Dispose() { }
    }
}
