namespace Swarm.Testing;

/// <summary>
/// Marks a test that mounts file systems or runs containers. It needs root, crun and a static busybox, and is skipped without them.
/// </summary>
public sealed class RootFactAttribute : FactAttribute
{
    public RootFactAttribute()
    {
        if (!Environment.IsPrivilegedProcess || !File.Exists("/usr/bin/crun") || !File.Exists("/usr/bin/busybox"))
        {
            Skip = "needs root, /usr/bin/crun and /usr/bin/busybox";
        }
    }

    /// <param name="program">The path of one more program that the test needs.</param>
    public RootFactAttribute(string program)
        : this()
    {
        if (!File.Exists(program))
        {
            Skip = $"needs {program}";
        }
    }
}
