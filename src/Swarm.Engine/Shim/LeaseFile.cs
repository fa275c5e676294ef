using System.Globalization;
using Swarm.Linux;

namespace Swarm.Engine.Shim;

/// <summary>
/// The file in a bundle that says until when the container may run, in ticks of <see cref="BootClock"/>. The daemon writes it, and the
/// shim reads it. It is not synced, because no container outlives its machine.
/// </summary>
/// <remarks>It is a symbolic link to that number, which needs no block. A full file system thus does not end the lease.</remarks>
internal static class LeaseFile
{
    private const string Name = "lease",
        NextName = "lease.next";

    public static bool Exists(string bundle) => File.Exists(Path.Combine(bundle, Name));

    /// <summary>Returns <c>null</c> if the container has no lease.</summary>
    public static TimeSpan? Read(string bundle)
    {
        try
        {
            var target = File.ResolveLinkTarget(Path.Combine(bundle, Name), returnFinalTarget: false)!;
            return new TimeSpan(long.Parse(target.Name, CultureInfo.InvariantCulture));
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    public static void Write(string bundle, TimeSpan end)
    {
        var next = Path.Combine(bundle, NextName);
        File.Delete(next);
        File.CreateSymbolicLink(next, end.Ticks.ToString(CultureInfo.InvariantCulture));
        File.Move(next, Path.Combine(bundle, Name), overwrite: true);
    }

    public static void Delete(string bundle) => File.Delete(Path.Combine(bundle, Name));
}
