using System.Globalization;
using Swarm.Images.Archives;
using Swarm.Registry;

namespace Swarm.Images.Layers;

/// <summary>
/// Extracted layers that the nodes of chaos runs share, so that the next run need not extract them again: CHAIN-HEX/diff, and
/// CHAIN-HEX/size with the bytes of its content. Several processes may add the same layer at once.
/// </summary>
public sealed class SharedLayers(string root, TimeProvider time)
{
    /// <summary>Names the directory. Only the daemons of such a lab have it.</summary>
    public const string Variable = "SWARM_NODE_LAYERS";

    private const string Temporary = "tmp-";

    /// <summary>Returns the directory and the size of a layer.</summary>
    /// <param name="extract">Creates the layer in a directory that does not exist yet, and returns its size.</param>
    public (string Path, long Size) Provide(Digest chainId, Func<string, long> extract)
    {
        var folder = Path.Combine(root, chainId.Hex);
        if (!Directory.Exists(folder))
        {
            Add(folder, extract);
        }

        Directory.SetLastWriteTimeUtc(folder, time.GetUtcNow().UtcDateTime);
        return (Path.Combine(folder, "diff"), SizeOf(folder));
    }

    /// <summary>Keeps only the layers that were used last. No node may use the directory meanwhile.</summary>
    public void Trim(long bytes)
    {
        var folders = Directory.CreateDirectory(root, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        foreach (var folder in folders.GetDirectories().OrderByDescending(folder => folder.LastWriteTimeUtc))
        {
            if (!Digest.TryParseHex(folder.Name, out _) || (bytes -= SizeOf(folder.FullName)) < 0)
            {
                // A partly deleted layer must not look complete.
                var deleted = NewTemporary();
                Directory.Move(folder.FullName, deleted);
                Tree.Delete(deleted);
            }
        }
    }

    private static long SizeOf(string folder) => long.Parse(File.ReadAllText(Path.Combine(folder, "size")), CultureInfo.InvariantCulture);

    private void Add(string folder, Func<string, long> extract)
    {
        var temporary = Directory.CreateDirectory(NewTemporary()).FullName;
        try
        {
            File.WriteAllText(Path.Combine(temporary, "size"), $"{extract(Path.Combine(temporary, "diff"))}");
            using (var handle = DirectoryCalls.OpenRoot(temporary))
            {
                DirectoryCalls.SyncFileSystem(handle);
            }

            Directory.Move(temporary, folder);
        }
        catch (IOException) when (Directory.Exists(folder))
        {
            // Another node was faster.
        }
        finally
        {
            Tree.Delete(temporary);
        }
    }

    private string NewTemporary() => Path.Combine(root, Temporary + Guid.NewGuid().ToString("N"));
}
