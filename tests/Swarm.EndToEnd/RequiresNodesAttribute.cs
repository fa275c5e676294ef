using Swarm.Testing;

namespace Swarm.EndToEnd;

/// <summary>What it takes to run real nodes, and the programs that the tests start beside them, often from scripts.</summary>
internal sealed class RequiresNodesAttribute : ProjectRequirementAttribute
{
    public override void Check()
    {
        Requires.That(
            Environment.GetEnvironmentVariable("SWARM_BINARY") is { Length: > 0 },
            "SWARM_BINARY, which ./test Swarm.EndToEnd builds and sets"
        );
        Requires.Root();
        Requires.Programs("crun", "nft", "ip", "busybox");
        Requires.Programs("docker", "docker-registry", "curl", "python3", "skopeo", "slirp4netns", "newuidmap", "xz");
    }
}
