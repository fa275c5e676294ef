namespace Swarm.Model;

/// <summary>The repositories in which the managers keep what the cluster has made. No client of the registry can name them.</summary>
public static class OwnRepositories
{
    public const string Files = "(stacks)",
        Images = "(images)";

    /// <summary>These have only tags: those that managers have set, and the digests of builds that await their deployments.</summary>
    public const string Tags = "(tags)",
        Holds = "(holds)";

    public static bool Contains(string repository) => repository is Files or Images;
}
