using System.Runtime.InteropServices;
using Swarm.Images;
using Swarm.Images.Images;

namespace Swarm.Builder;

/// <summary>
/// Bounds the configurations that the steps of a build write. Each repeats the history and the settings of the one before, so
/// their sum grows with the square of the steps.
/// </summary>
internal sealed class StepConfigurations
{
    private const int MaxBytes = 32 << 20;

    /// <summary>Unlike the history, variables and labels stay in memory once for each step.</summary>
    private const int MaxSettings = 4 << 20;

    private long _bytes;
    private long _settings;

    /// <param name="id">An image that a step has made, or has found in the cache.</param>
    /// <exception cref="EngineException">400: the build has written too much.</exception>
    public void Add(ImageStore store, string id)
    {
        var image = store.State.Find(id) ?? throw ImageStore.NoSuchImage(id);
        Add(ref _bytes, store.Blobs.SizeOf(image.Id), MaxBytes, "configurations");
        Add(ref _settings, JsonMarshal.GetRawUtf8Value(image.Document.Config).Length, MaxSettings, "variables and labels");
    }

    private static void Add(ref long sum, long bytes, int limit, string what)
    {
        if (Interlocked.Add(ref sum, bytes) > limit)
        {
            throw EngineException.BadRequest(
                $"the {what} of all steps exceed the limit of {limit} bytes: use fewer or shorter instructions"
            );
        }
    }
}
