using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Swarm.BuildKit.Builds;
using Swarm.BuildKit.Protocol;
using Swarm.Images;
using Swarm.Model;

namespace Swarm.BuildKit.History;

/// <summary>
/// The running builds and the most recent completed ones, for `docker buildx history`. A build is stored when it ends, so a
/// killed daemon leaves no record that runs for ever. Thread-safe.
/// </summary>
internal sealed partial class BuildHistory
{
    private readonly Lock _gate = new();
    private readonly HistoryFiles _files;
    private readonly ILogger _logger;
    private readonly Dictionary<string, (BuildHistoryRecord Record, BuildLog Log)> _running = [];
    private readonly Dictionary<string, BuildHistoryRecord> _completed = [];

    /// <summary>Reads the stored records. A history that cannot be read starts empty, because builds do not need it.</summary>
    public BuildHistory(string folder, ILogger<BuildHistory> logger)
    {
        (_files, _logger) = (new HistoryFiles(folder), logger);
        try
        {
            _completed = _files.ReadAll(Damaged).ToDictionary(record => record.Ref);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            NotRead(e);
        }
    }

    public void Start(BuildHistoryRecord record, BuildLog log)
    {
        lock (_gate)
        {
            _running[record.Ref] = (record.Clone(), log);
        }
    }

    /// <summary>Stores a build and deletes the oldest ones. If that fails, the build has no record but keeps its result.</summary>
    public void Complete(BuildHistoryRecord record, BuildDetails details)
    {
        lock (_gate)
        {
            _running.Remove(record.Ref);
            try
            {
                foreach (
                    var old in _completed.Values.OrderByDescending(one => one.CreatedAt).Skip(Thresholds.Current.BuildRecords - 1).ToList()
                )
                {
                    _files.Delete(old.Ref);
                    _completed.Remove(old.Ref);
                }

                _files.Write(record, details);
                _completed[record.Ref] = record;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                NotStored(e);
            }
        }
    }

    /// <summary>Returns the builds, newest first. The caller must not change them.</summary>
    public List<BuildHistoryRecord> List()
    {
        lock (_gate)
        {
            return [.. _running.Values.Select(Current).Concat(_completed.Values).OrderByDescending(record => record.CreatedAt)];
        }

        static BuildHistoryRecord Current((BuildHistoryRecord Record, BuildLog Log) build)
        {
            var record = build.Record.Clone();
            build.Log.Count(record);
            return record;
        }
    }

    /// <summary>Sends the progress of a build from its start until its end. Returns <c>null</c> if the build is unknown.</summary>
    /// <exception cref="IOException">The file of the build is damaged.</exception>
    public Task? ReplayAsync(string build, Func<StatusResponse, Task> send, CancellationToken cancellation)
    {
        BuildLog? running;
        StatusResponse? stored;
        lock (_gate)
        {
            running = _running.GetValueOrDefault(build).Log;
            stored = running is null && _completed.ContainsKey(build) ? _files.ReadDetails(build).Log ?? new StatusResponse() : null;
        }

        return stored is null ? running?.FollowAsync(send, cancellation) : send(stored);
    }

    /// <summary>Returns the content of an attachment, or <c>null</c> if no build has it.</summary>
    public ByteString? FindAttachment(string digest)
    {
        lock (_gate)
        {
            return _completed.Values.FirstOrDefault(record => HistoryRecords.HasAttachment(record, digest)) is { } owner
                ? _files.ReadDetails(owner.Ref).Attachments.GetValueOrDefault(digest)
                : null;
        }
    }

    /// <exception cref="EngineException">404: the build is unknown. 409: it is running.</exception>
    public void Delete(string build)
    {
        lock (_gate)
        {
            if (!_completed.ContainsKey(build))
            {
                throw _running.ContainsKey(build)
                    ? EngineException.Conflict($"build {build} is running: its record can be removed when it has ended")
                    : EngineException.NotFound($"no record found for build {build}");
            }

            _files.Delete(build);
            _completed.Remove(build);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "Failed to store a record of the build history")]
    private partial void NotStored(Exception e);

    [LoggerMessage(2, LogLevel.Warning, "Deleted the damaged build record {Path}")]
    private partial void Damaged(Exception e, string path);

    [LoggerMessage(3, LogLevel.Warning, "Failed to read the build history")]
    private partial void NotRead(Exception e);
}
