namespace Swarm.EndToEnd;

/// <summary>The trait by which ./test leaves out tests that a kind of run cannot have.</summary>
internal static class Needs
{
    public const string Name = "Needs";

    /// <summary>
    /// The test is about the native binary, or restarts daemons under load. A quick daemon takes six times the CPU time to start,
    /// and the others on two cores would miss their heartbeats meanwhile.
    /// </summary>
    public const string Native = "Native";

    /// <summary>The test is too long for CI. It runs in .ci/nightly, and when it is named.</summary>
    public const string Night = "Night";

    /// <summary>The test needs the SDK, the repository, a browser or an interpreter, which a virtual machine does not have.</summary>
    public const string Tools = "Tools";
}
