using Swarm.Linux;

namespace Swarm.Store.Consensus.Raft.Disk;

/// <summary>Finds and verifies the segments of a log when it is opened.</summary>
internal static class SegmentFiles
{
    /// <summary>
    /// Opens the segments in the directory, oldest first, and deletes what an interrupted write or removal left behind.
    /// </summary>
    /// <param name="snapshotIndex">Last entry covered by the snapshot.</param>
    /// <param name="markIndex">Last entry that the log must contain.</param>
    /// <exception cref="InvalidDataException">A segment is damaged, or entries between two segments are missing.</exception>
    internal static List<LogSegment> Open(IRaftDisk disk, DataKeys keys, string directory, long snapshotIndex, long markIndex)
    {
        Directory.CreateDirectory(directory);
        foreach (var temporary in Directory.GetFiles(directory, "*.tmp").Where(OwnNames.IsLogSegment))
        {
            disk.Delete(temporary);
        }

        // The previous process may have exited before the name of its newest segment was durable.
        disk.SyncDirectory(directory);
        var segments = new List<LogSegment>();
        try
        {
            var paths = Directory.GetFiles(directory, "*.log");
            Array.Sort(paths, StringComparer.Ordinal);
            foreach (var path in paths)
            {
                var segment = LogSegment.Open(disk, keys, path, isNewest: path == paths[^1], markIndex);
                var isGapInSnapshot =
                    segments is [.., var before]
                    && !segment.Follows(before)
                    && before.LastIndex <= snapshotIndex
                    && segment.BaseIndex <= snapshotIndex;
                if (isGapInSnapshot)
                {
                    DeleteAll(disk, segments);
                }

                segments.Add(segment);
                if (
                    path != LogSegment.NameOf(directory, segment.BaseIndex)
                    || (segments is [.., var previous, _] && !segment.Follows(previous))
                )
                {
                    throw new InvalidDataException($"entries before {segment.BaseIndex + 1} are missing");
                }
            }

            return segments;
        }
        catch
        {
            segments.ForEach(segment => segment.Dispose());
            throw;
        }
    }

    /// <summary>
    /// Deletes old segments that should have been removed earlier. Entries are missing after them, but the snapshot
    /// contains those.
    /// </summary>
    private static void DeleteAll(IRaftDisk disk, List<LogSegment> segments)
    {
        foreach (var segment in segments)
        {
            segment.Dispose();
            disk.Delete(segment.Path);
        }

        segments.Clear();
    }
}
