using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Swarm.Images.Images;
using Swarm.Linux;
using Swarm.Rpc.Dispatch;

namespace Swarm.Daemon.Images;

/// <summary>
/// Knows which images the cluster's services need, and which this node has pulled for tasks. Both are stored, so that a prune spares the
/// needed ones also without a leader. Thread-safe.
/// </summary>
/// <param name="directory">The node's cluster directory.</param>
internal sealed class TaskImages(ImageStore images, string directory)
{
    private const string FileName = "task-images.json";

    private TaskImageRecord _record = Load(directory);
    private TaskImageRecord? _saved;

    /// <inheritdoc cref="Model.Cluster.CleansUp"/>
    internal bool CleansUp => _record.CleansUp;

    internal IEnumerable<string> NeededIds() =>
        _record.Needed.SelectMany(name => new[] { images.Find(name)?.Id, images.Sharing.FindId(name) }).OfType<string>();

    /// <summary>The ids of the images on which tasks have run.</summary>
    internal IEnumerable<string> UsedIds => _record.Pulled.Keys.Union(_record.Used ?? []);

    internal void NoteUse(string id) => Change(record => record with { Used = (record.Used ?? []).Add(id) });

    internal void Take(SessionMessage message)
    {
        if (message is not { CleansUp: null, NeededImages: null })
        {
            Change(record =>
                record with
                {
                    CleansUp = message.CleansUp ?? record.CleansUp,
                    Needed = message.NeededImages ?? record.Needed,
                }
            );
        }
    }

    /// <summary>Pulls the image of a task. One that the node already had under another name does not count as pulled.</summary>
    /// <param name="received">Gets the number of bytes so far. Those of a layer that begins again count once.</param>
    internal async Task PullAsync(string name, string? credentials, Action<long> received, CancellationToken cancellation)
    {
        var before = images.List().Select(image => image.Id).ToHashSet();
        Dictionary<string, long> layers = [];
        await images.PullAsync(name, credentials, Count, cancellation);
        if (images.Find(name) is { } pulled && !before.Contains(pulled.Id))
        {
            Change(record => record with { Pulled = record.Pulled.SetItem(pulled.Id, [.. pulled.RepoTags]) });
        }

        void Count(PullProgress step)
        {
            layers[step.Id] = Math.Max(step.Current, layers.GetValueOrDefault(step.Id));
            received(layers.Values.Sum());
        }
    }

    /// <summary>Removes the pulled images that nothing needs, unless a user has given them another tag. Returns the bytes freed.</summary>
    internal long RemoveUnneeded(IImageUse use)
    {
        var pulled = _record.Pulled;
        return images.Prune(all: true, image => pulled.TryGetValue(image.Id, out var tags) && image.RepoTags.All(tags.Contains), use).Bytes;
    }

    /// <summary>Writes the file if something has changed. Calls must not overlap.</summary>
    internal void Save()
    {
        if (UsedIds.Where(id => images.Find(id) is null).ToList() is { Count: > 0 } gone)
        {
            Change(record => record with { Pulled = record.Pulled.RemoveRange(gone), Used = record.Used?.Except(gone) });
        }

        var now = _record;
        if (now != _saved)
        {
            DurableFile.Write(
                Path.Combine(directory, FileName),
                JsonSerializer.SerializeToUtf8Bytes(now, TaskImageJson.Default.TaskImageRecord)
            );
            _saved = now;
        }
    }

    /// <summary>Forgets everything, because the node has left its cluster.</summary>
    internal void Clear() => Change(_ => TaskImageRecord.Empty);

    private void Change(Func<TaskImageRecord, TaskImageRecord> change) => ImmutableInterlocked.Update(ref _record, change);

    /// <summary>Without the file, the leader sends the needed images again, and no image counts as pulled.</summary>
    private static TaskImageRecord Load(string directory) =>
        DamagedFile.ReadOrKeep(Path.Combine(directory, FileName), TaskImageJson.Default.TaskImageRecord, record =>
            record is { Needed.IsDefault: false, Pulled: not null }
        ) ?? TaskImageRecord.Empty;
}

/// <param name="Pulled">The tags that each image had after its pull, by its id.</param>
internal sealed record TaskImageRecord(
    bool CleansUp,
    ImmutableArray<string> Needed,
    ImmutableDictionary<string, string[]> Pulled,
    ImmutableHashSet<string>? Used = null
)
{
    internal static readonly TaskImageRecord Empty = new(false, [], ImmutableDictionary<string, string[]>.Empty);
}

[JsonSerializable(typeof(TaskImageRecord))]
internal sealed partial class TaskImageJson : JsonSerializerContext;
