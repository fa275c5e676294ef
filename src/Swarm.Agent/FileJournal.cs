using System.Buffers.Binary;
using System.Numerics;
using System.Text;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Swarm.Linux;
using Swarm.Model;

namespace Swarm.Agent;

/// <summary>
/// Stores tasks in an append-only log, with one write and at most one fdatasync for any number of tasks. A record
/// consists of its length, a CRC-32C, and a kind with its payload. Truncated records at the end are discarded on load.
/// When most of the log is outdated, it is rewritten, provided that the disk has enough space. If there is no space to
/// append status updates, the log is rewritten in place: truncating the file needs no space and frees some.
/// </summary>
public sealed partial class FileJournal : IAgentJournal, IDisposable
{
    private const string FileName = "tasks.log";
    private const int HeaderSize = 8;
    private const byte StoredKind = 1;
    private const byte ForgottenKind = 2;

    /// <summary>Minimum size of the log in bytes before it is compacted.</summary>
    private static readonly long MinCompaction = Thresholds.Current.JournalBytes;

    private readonly Lock _writing = new();
    private readonly string _path;
    private readonly ILogger _logger = NullLogger.Instance;
    private readonly Dictionary<string, byte[]> _live = new(StringComparer.Ordinal);
    private FileStream? _file;
    private long _liveBytes;

    /// <summary>
    /// Whether the file is empty, because the disk had no space even for the current records. They then exist only in
    /// memory.
    /// </summary>
    private bool _isEmptied;

    /// <summary>Whether the last update could not be appended for lack of space, which is logged only once.</summary>
    private bool _isFull;

    /// <param name="directory">Directory used by this journal alone. Created if it does not exist.</param>
    public FileJournal(string directory)
    {
        Directory.CreateDirectory(directory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        _path = Path.Combine(directory, FileName);
    }

    /// <summary>Logs a disk that accepts no updates.</summary>
    public ILogger Logger
    {
        init => _logger = value;
    }

    /// <inheritdoc/>
    public IReadOnlyList<SwarmTask> Load()
    {
        lock (_writing)
        {
            var validLength = Replay(File.Exists(_path) ? File.ReadAllBytes(_path) : []);
            Reopen();
            _file!.SetLength(validLength);
            _file.Position = validLength;
            TryCompact();
            return [.. _live.Values.Select(record => Codec.Deserialize<SwarmTask>(record.AsMemory(HeaderSize + 1)))];
        }
    }

    /// <inheritdoc/>
    public void Keep(IReadOnlyCollection<SwarmTask> tasks)
    {
        lock (_writing)
        {
            if (_isEmptied)
            {
                Rewrite(durable: true);
            }

            Append([.. tasks.Select(Record)], durable: true);
        }
    }

    /// <inheritdoc/>
    public void Update(IReadOnlyCollection<SwarmTask> tasks, bool durable)
    {
        lock (_writing)
        {
            AppendOrRewrite([.. tasks.Where(task => _live.ContainsKey(task.Id)).Select(Record)], durable);
        }
    }

    /// <inheritdoc/>
    public void Forget(string taskId)
    {
        lock (_writing)
        {
            AppendOrRewrite([(taskId, Record(ForgottenKind, Encoding.UTF8.GetBytes(taskId)))], durable: false);
        }
    }

    public void Dispose()
    {
        lock (_writing)
        {
            _file?.Dispose();
        }
    }

    /// <summary>
    /// Appends records of events that have already happened, or rewrites the log if the disk has no space to append.
    /// </summary>
    private void AppendOrRewrite((string TaskId, byte[] Record)[] records, bool durable)
    {
        if (!_isEmptied)
        {
            if (records.Length == 0)
            {
                return;
            }

            try
            {
                Append(records, durable);
                _isFull = false;
                return;
            }
            catch (IOException refused)
            {
                if (!_isFull)
                {
                    LogRewriting(refused.Message);
                }

                _isFull = true;
            }
        }

        foreach (var (id, record) in records)
        {
            Remember(id, record);
        }

        try
        {
            Rewrite(durable);
        }
        catch (IOException) when (_isEmptied)
        {
            // The next update tries again. If the daemon restarts before that, the managers assign its tasks again.
        }
    }

    /// <summary>Replaces the contents of the file with the current records.</summary>
    /// <exception cref="IOException">
    /// The file is now empty, because outdated records could cause tasks to be started again.
    /// </exception>
    private void Rewrite(bool durable)
    {
        var file = OpenFile;
        try
        {
            file.SetLength(0);
            file.Position = 0;
            file.Write(Joined(_live.Values));
            if (durable)
            {
                DurableFile.SyncData(file.SafeFileHandle);
            }

            _isEmptied = false;
        }
        catch (IOException)
        {
            _isEmptied = true;
            file.SetLength(0);
            throw;
        }
    }

    private void Append((string TaskId, byte[] Record)[] records, bool durable)
    {
        if (records.Length == 0)
        {
            return;
        }

        var file = OpenFile;
        var end = file.Position;
        try
        {
            file.Write(Joined(records.Select(one => one.Record)));
            if (durable)
            {
                DurableFile.SyncData(file.SafeFileHandle);
            }
        }
        catch (IOException)
        {
            // Remove the partial record, which would hide all records after it.
            file.SetLength(end);
            file.Position = end;
            throw;
        }

        foreach (var (id, record) in records)
        {
            Remember(id, record);
        }

        if (file.Position > MinCompaction && file.Position > 4 * _liveBytes)
        {
            TryCompact();
        }
    }

    private FileStream OpenFile => _file ?? throw new InvalidOperationException("the journal must be loaded before it is written");

    private static (string TaskId, byte[] Record) Record(SwarmTask task) =>
        (task.Id, Record(StoredKind, Codec.Serialize(WithoutAuth(task))));

    /// <summary>
    /// Removes the credentials, which are never written to disk. A daemon that restarts before it has pulled the image
    /// tries without them. If that fails, the managers send a new task with credentials.
    /// </summary>
    private static SwarmTask WithoutAuth(SwarmTask task) =>
        task.Spec.Container.RegistryAuth.Length == 0
            ? task
            : task with
            {
                Spec = task.Spec with { Container = task.Spec.Container with { RegistryAuth = "" } },
            };

    /// <returns>Length of the complete records in bytes. The rest is truncated.</returns>
    private long Replay(ReadOnlyMemory<byte> log)
    {
        var validLength = 0L;
        while (log.Length >= HeaderSize)
        {
            var length = BinaryPrimitives.ReadInt32LittleEndian(log.Span);
            if (length < 1 || length > log.Length - HeaderSize)
            {
                break;
            }

            var body = log.Slice(HeaderSize, length);
            if (Checksum(body.Span) != BinaryPrimitives.ReadUInt32LittleEndian(log.Span[4..]))
            {
                break;
            }

            var id = body.Span[0] == StoredKind ? Codec.Deserialize<SwarmTask>(body[1..]).Id : Encoding.UTF8.GetString(body.Span[1..]);
            Remember(id, log[..(HeaderSize + length)].ToArray());
            log = log[(HeaderSize + length)..];
            validLength += HeaderSize + length;
        }

        return validLength;
    }

    /// <summary>
    /// Compacts the log. Returns false, with the file unchanged, if the disk has no space for a second copy.
    /// </summary>
    private bool TryCompact()
    {
        try
        {
            DurableFile.Write(_path, Joined(_live.Values));
        }
        catch (IOException e) when (LinuxError.IsNoSpace(e))
        {
            return false;
        }

        Reopen();
        _file!.Seek(0, SeekOrigin.End);
        return true;
    }

    private void Reopen()
    {
        _file?.Dispose();
        _file = new FileStream(
            _path,
            new FileStreamOptions
            {
                Mode = FileMode.OpenOrCreate,
                Access = FileAccess.Write,
                BufferSize = 0,
            }
        );
    }

    /// <summary>
    /// Remembers the latest record of a task, or forgets a removed task, so that the log can be rewritten.
    /// </summary>
    private void Remember(string taskId, byte[] record)
    {
        if (_live.Remove(taskId, out var old))
        {
            _liveBytes -= old.Length;
        }

        if (record[HeaderSize] == StoredKind)
        {
            _live[taskId] = record;
            _liveBytes += record.Length;
        }
    }

    private static ReadOnlySpan<byte> Joined(IEnumerable<byte[]> records)
    {
        using var joined = new MemoryStream();
        foreach (var record in records)
        {
            joined.Write(record);
        }

        return joined.GetBuffer().AsSpan(0, (int)joined.Length);
    }

    private static byte[] Record(byte kind, ReadOnlySpan<byte> payload)
    {
        var record = new byte[HeaderSize + 1 + payload.Length];
        record[HeaderSize] = kind;
        payload.CopyTo(record.AsSpan(HeaderSize + 1));
        BinaryPrimitives.WriteInt32LittleEndian(record, 1 + payload.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(record.AsSpan(4), Checksum(record.AsSpan(HeaderSize)));
        return record;
    }

    private static uint Checksum(ReadOnlySpan<byte> bytes)
    {
        var crc = uint.MaxValue;
        for (; bytes.Length >= 8; bytes = bytes[8..])
        {
            crc = BitOperations.Crc32C(crc, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
        }

        foreach (var one in bytes)
        {
            crc = BitOperations.Crc32C(crc, one);
        }

        return ~crc;
    }
}
