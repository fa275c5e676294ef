namespace Swarm.Daemon.Host;

/// <summary>Locks the data root for one daemon with an advisory lock, which the kernel releases however the process ends.</summary>
internal static class DataRootClaim
{
    /// <exception cref="IOException">Another daemon uses the data root.</exception>
    internal static IDisposable Take(string dataRoot)
    {
        Directory.CreateDirectory(dataRoot);
        try
        {
            return new FileStream(Path.Combine(dataRoot, "daemon.lock"), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException e)
        {
            throw new IOException($"{dataRoot} is in use by another daemon: stop it or choose another --data-root", e);
        }
    }
}
