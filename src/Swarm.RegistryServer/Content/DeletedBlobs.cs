using Swarm.Images.Layers;
using Swarm.Model;
using Swarm.Registry;
using Swarm.Store;

namespace Swarm.RegistryServer.Content;

/// <summary>
/// Deletes the file of a blob as soon as its record is gone. A file that was stored again since its last link is left to the
/// sweep, because the transaction of that push may still be under way. Thread-safe.
/// </summary>
internal sealed class DeletedBlobs(IObjectStore store)
{
    private readonly Lock _gate = new();

    /// <summary>The time that each file had when it was first seen with the newest link of its record.</summary>
    private readonly Dictionary<string, (DateTimeOffset Linked, DateTimeOffset Written)> _recorded = [];
    private Table<RegistryBlob>? _seen;

    /// <exception cref="NoLeaderException">There are such files, and no leader confirms it.</exception>
    internal async Task DeleteAsync(BlobStore files, CancellationToken cancellation)
    {
        if (!Follow(files))
        {
            return;
        }

        // A replica that is catching up may lack a record that has been made again.
        await store.ReadAsync(cancellation);
        lock (_gate)
        {
            foreach (var digest in Gone())
            {
                files.DeleteIfWrittenAt(Digest.Parse(digest), _recorded[digest].Written);
                _recorded.Remove(digest);
            }

            _seen = null;
        }
    }

    private List<string> Gone() => [.. _recorded.Keys.Where(digest => store.View.RegistryBlobs.Find(digest) is null)];

    /// <summary>Notes the files of new links, and returns whether records are gone.</summary>
    private bool Follow(BlobStore files)
    {
        lock (_gate)
        {
            var records = store.View.RegistryBlobs;
            if (ReferenceEquals(records, _seen))
            {
                return false;
            }

            foreach (var blob in records)
            {
                var linked = blob.Repositories.Select(link => link.LinkedAt).DefaultIfEmpty().Max();
                var isNew = !_recorded.TryGetValue(blob.Id, out var known) || linked > known.Linked;
                if (isNew && Digest.TryParse(blob.Id, out var digest) && files.Contains(digest))
                {
                    _recorded[blob.Id] = (linked, files.WrittenAt(digest));
                }
            }

            _seen = Gone().Count == 0 ? records : null;
            return _seen is null;
        }
    }
}
