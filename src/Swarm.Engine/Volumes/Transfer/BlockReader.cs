using System.Runtime.ExceptionServices;
using Microsoft.Win32.SafeHandles;

namespace Swarm.Engine.Volumes.Transfer;

/// <summary>Reads and hashes the blocks of files. Blocking, and not thread-safe.</summary>
/// <param name="threads">More than one shortens a freeze, but would take the processors from tasks that run.</param>
internal sealed class BlockReader(BlockMemory? memory = null, int threads = 1)
{
    /// <summary>A thread gets this many blocks at once, so that starting it is worth the time.</summary>
    private const int BlocksPerThread = 8;

    private readonly byte[][] _buffers = new byte[threads > 1 ? threads * BlocksPerThread : 1][];

    /// <summary>Returns the blocks in their order, and ends early if the file has shrunk. A content is valid until the next one.</summary>
    internal IEnumerable<(TreeBlock Block, ReadOnlyMemory<byte> Content)> Read(
        SafeFileHandle file,
        IEnumerable<(long Start, long End)> ranges,
        CancellationToken cancellation
    )
    {
        foreach (var batch in ranges.SelectMany(Split).Chunk(_buffers.Length))
        {
            cancellation.ThrowIfCancellationRequested();
            foreach (var (index, block) in ReadAll(file, batch).Index())
            {
                if (block.Length > 0)
                {
                    yield return (block, _buffers[index].AsMemory(0, block.Length));
                }

                if (block.Length < batch[index].Length)
                {
                    yield break;
                }
            }
        }
    }

    private static IEnumerable<(long Offset, int Length)> Split((long Start, long End) range)
    {
        for (var offset = range.Start; offset < range.End; )
        {
            var length = (int)Math.Min(range.End - offset, TreeBlock.MaxLength - (offset % TreeBlock.MaxLength));
            yield return (offset, length);
            offset += length;
        }
    }

    private TreeBlock[] ReadAll(SafeFileHandle file, (long Offset, int Length)[] batch)
    {
        if (batch is [var only])
        {
            return [Read(file, only, buffer: 0)];
        }

        var blocks = new TreeBlock[batch.Length];
        try
        {
            var options = new ParallelOptions { MaxDegreeOfParallelism = threads };
            Parallel.For(0, batch.Length, options, index => blocks[index] = Read(file, batch[index], index));
        }
        catch (AggregateException failures)
        {
            ExceptionDispatchInfo.Throw(failures.InnerExceptions[0]);
        }

        return blocks;
    }

    private TreeBlock Read(SafeFileHandle file, (long Offset, int Length) wanted, int buffer)
    {
        var room = (_buffers[buffer] ??= new byte[TreeBlock.MaxLength]).AsSpan(0, wanted.Length);
        var length = 0;
        while (length < room.Length && RandomAccess.Read(file, room[length..], wanted.Offset + length) is > 0 and var count)
        {
            length += count;
        }

        return memory?.BlockOf(wanted.Offset, room[..length]) ?? TreeBlock.Of(wanted.Offset, room[..length]);
    }
}
