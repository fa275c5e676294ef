using System.Collections.Concurrent;

namespace Swarm.Engine.Containers;

/// <summary>Deletes the folders of execs that have ended. That needs a descriptor, which the daemon may lack for a while.</summary>
internal sealed class SpentBundles
{
    /// <summary>Further folders stay until the daemon starts again.</summary>
    private const int MaxWaiting = 10_000;

    private readonly ConcurrentQueue<string> _waiting = [];

    /// <summary>Also deletes the folders of earlier calls that could not be deleted then.</summary>
    internal void Delete(string bundle)
    {
        var next = bundle;
        try
        {
            do
            {
                if (Directory.Exists(next))
                {
                    Directory.Delete(next, recursive: true);
                }
            } while (_waiting.TryDequeue(out next));
        }
        catch (IOException)
        {
            if (_waiting.Count < MaxWaiting)
            {
                _waiting.Enqueue(next!);
            }
        }
    }
}
