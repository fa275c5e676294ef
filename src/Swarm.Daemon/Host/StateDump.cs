using System.Globalization;
using System.Text;

namespace Swarm.Daemon.Host;

/// <summary>Writes the daemon's threads, thread pool and memory use to a file, for SIGQUIT and SIGUSR1.</summary>
internal static class StateDump
{
    /// <returns>Path of the file.</returns>
    internal static string Write(string folder, TimeProvider time, IEnumerable<string> state)
    {
        var text = new StringBuilder();
        text.AppendLine(
            CultureInfo.InvariantCulture,
            $"pool: {ThreadPool.ThreadCount} threads, {ThreadPool.PendingWorkItemCount} work items pending, "
                + $"{ThreadPool.CompletedWorkItemCount} completed"
        );
        ThreadPool.GetAvailableThreads(out var workers, out var completions);
        text.AppendLine(
            CultureInfo.InvariantCulture,
            $"pool: {workers} more worker threads and {completions} more completion threads available"
        );
        text.AppendLine(CultureInfo.InvariantCulture, $"timers: {Timer.ActiveCount}; lock contentions: {Monitor.LockContentionCount}");
        var memory = GC.GetGCMemoryInfo();
        text.AppendLine(
            CultureInfo.InvariantCulture,
            $"memory: {memory.HeapSizeBytes} bytes of heap, {memory.FragmentedBytes} free, {GC.GetTotalAllocatedBytes()} allocated in total"
        );
        text.AppendLine(
            CultureInfo.InvariantCulture,
            $"collections: {GC.CollectionCount(0)}, {GC.CollectionCount(1)}, {GC.CollectionCount(2)}"
        );
        text.AppendLine(CultureInfo.InvariantCulture, $"descriptors: {Directory.EnumerateFileSystemEntries("/proc/self/fd").Count()}");
        foreach (var line in state)
        {
            text.AppendLine(line);
        }

        foreach (var thread in Directory.EnumerateDirectories("/proc/self/task"))
        {
            text.AppendLine(Thread(thread));
        }

        var path = Path.Combine(folder, $"threads-{time.GetUtcNow():yyyy-MM-ddTHHmmss.fffZ}.log");
        Directory.CreateDirectory(folder);
        var creating = new FileStreamOptions
        {
            Mode = FileMode.Create,
            Access = FileAccess.Write,
            UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
        };
        using var file = new StreamWriter(path, creating);
        file.Write(text);
        return path;
    }

    /// <summary>
    /// Describes a thread: its state after the name in brackets (proc_pid_stat(5)), and the kernel function it waits in
    /// (proc_pid_wchan(5)).
    /// </summary>
    private static string Thread(string folder)
    {
        try
        {
            var stat = File.ReadAllText(Path.Combine(folder, "stat"));
            var fields = stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
            return $"thread {Path.GetFileName(folder)} {File.ReadAllText(Path.Combine(folder, "comm")).Trim()}: {fields[0]}, "
                + $"{fields[11]}+{fields[12]} ticks, in {File.ReadAllText(Path.Combine(folder, "wchan"))}";
        }
        catch (IOException)
        {
            return $"thread {Path.GetFileName(folder)}: exited";
        }
    }
}
