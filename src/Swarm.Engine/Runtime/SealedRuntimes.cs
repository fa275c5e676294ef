using System.Globalization;
using Swarm.Engine.Configuration;
using Swarm.Linux;

namespace Swarm.Engine.Runtime;

/// <summary>
/// Keeps copies of runtimes in sealed memory. At each start, crun copies itself to such memory and executes itself
/// again, so that no container can overwrite its file. The copy takes half of its run time. Here it is made only once
/// for each version of the program. Use it on the <see cref="RuntimeThread"/> only.
/// </summary>
internal sealed class SealedRuntimes : IDisposable
{
    private readonly Dictionary<string, Copy> _copies = [];

    /// <summary>
    /// Returns the descriptor of a runtime's up-to-date copy, or `null` if the runtime does not use one or it could not
    /// be created.
    /// </summary>
    public int? Of(string path)
    {
        if (!RuntimeCatalog.IsCrun(path))
        {
            return null;
        }

        var version = FileVersion.Of(path);
        if (!_copies.TryGetValue(path, out var copy) || copy.Version != version)
        {
            copy?.Close();
            copy = _copies[path] = new Copy(version, TryCopy(path));
        }

        return copy.Descriptor;
    }

    /// <summary>Returns the path to execute for a runtime.</summary>
    public string PathOf(string path) => Of(path) is { } copy ? PathOf(copy) : path;

    /// <summary>Returns the path of a descriptor's program, for a process that has the descriptor.</summary>
    public static string PathOf(int descriptor) => string.Create(CultureInfo.InvariantCulture, $"/proc/self/fd/{descriptor}");

    public void Dispose()
    {
        foreach (var copy in _copies.Values)
        {
            copy.Close();
        }

        _copies.Clear();
    }

    /// <summary>
    /// Returns `null` if a copy cannot be created or executed, for example because of SELinux. The file itself is then
    /// executed.
    /// </summary>
    private static int? TryCopy(string path)
    {
        var copy = -1;
        try
        {
            copy = SealedCopy.Of(path);
            if (Runs(copy, path))
            {
                return copy;
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The file itself is executed.
        }

        if (copy >= 0)
        {
            FileDescriptors.Close(copy);
        }

        return null;
    }

    private static bool Runs(int copy, string path) =>
        ChildProcess.Wait(ChildProcess.StartWithoutStreams(PathOf(copy), [path, "--version"], [], newSession: true)) is { ExitCode: 0 };

    private sealed record Copy(FileVersion Version, int? Descriptor)
    {
        public void Close()
        {
            if (Descriptor is { } descriptor)
            {
                FileDescriptors.Close(descriptor);
            }
        }
    }
}
