using System.Runtime.InteropServices;

namespace Swarm.Linux;

/// <summary>The permissions that new files of this process and its children do not get (umask(2)).</summary>
public static partial class CreationMask
{
    private const uint Usual = 0b000_010_010;

    /// <summary>Replaces the inherited mask by 022. A stricter one locks out the users of containers, and a laxer one is unsafe.</summary>
    public static void Reset() => _ = umask(Usual);

    [LibraryImport("libc")]
    private static partial uint umask(uint mask);
}
