using Swarm.Linux;

namespace Swarm.Engine.Shim;

/// <summary>Stores the exit record of a run.</summary>
internal static class ExitFile
{
    public static void Write(ShimOptions options, byte[] record)
    {
        if (options.ExitFile.Length > 0 && !TryRecord(options.Id, options.ExitFile, record))
        {
            // The disk may be full. The bundle is on another file system.
            TryRecord(options.Id, ShimLoop.ExitName, record);
        }
    }

    /// <summary>Writes the exit record. Returns `false` if that fails; clients are notified in either case.</summary>
    private static bool TryRecord(string id, string file, byte[] record)
    {
        try
        {
            DurableFile.Write(file, record);
            return true;
        }
        catch (IOException e)
        {
            Console.Error.WriteLine($"the exit of {id} could not be recorded in {file}: {e.Message}");
            return false;
        }
    }
}
