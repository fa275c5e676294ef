using System.Collections.Immutable;

namespace Swarm.Images.Images;

/// <summary>What a manager needs to tell its cluster of the tags that were set here.</summary>
public sealed partial class ImageStore
{
    /// <summary>Lets the cluster record the changes of tags, while this node is a manager. Returns a warning if that must wait.</summary>
    public Func<CancellationToken, Task<string?>>? TagRecorder { get; set; }

    /// <summary>Ends a command that may have changed a tag, so that the next command finds the change on any manager.</summary>
    /// <returns>A warning, which the manager also raises as a condition, or <c>null</c>.</returns>
    public Task<string?> RecordTagsAsync(CancellationToken cancellation) =>
        TagRecorder?.Invoke(cancellation) ?? Task.FromResult<string?>(null);

    /// <summary>Takes tags out of <see cref="ImageState.UnrecordedTags"/>, except those that were set again since.</summary>
    public void MarkRecorded(IReadOnlyDictionary<string, long> tags)
    {
        lock (_gate)
        {
            var rest = _state.UnrecordedTags.Except(tags).ToImmutableDictionary();
            if (rest.Count < _state.UnrecordedTags.Count)
            {
                Commit(_state with { UnrecordedTags = rest });
            }
        }
    }

    /// <summary>Finds an image and protects it like <see cref="Pin"/>, in one step. Returns <c>null</c> if it does not exist.</summary>
    public (StoredImage Image, IDisposable Pin)? TryPin(string id)
    {
        lock (_gate)
        {
            return _state.Find(id) is { } image ? (image, Pin($"{image.Id}")) : null;
        }
    }
}
