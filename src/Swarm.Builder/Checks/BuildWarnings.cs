using Swarm.Images;
using Swarm.Images.Dockerfiles;

namespace Swarm.Builder.Checks;

/// <summary>Bounds the warnings about a Dockerfile, of which each word can cause one.</summary>
internal static class BuildWarnings
{
    /// <summary>A warning is stored and sent to the client, which costs as much as this many entries.</summary>
    private const int Entries = 100;

    /// <exception cref="EngineException">400: the budget is spent.</exception>
    public static void Pay(string detail, DockerfileBudget budget)
    {
        budget.Entries(Entries);
        budget.Keep(detail.Length);
    }
}
