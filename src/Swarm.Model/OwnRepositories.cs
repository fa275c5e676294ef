namespace Swarm.Model;

/// <summary>The repositories in which the managers keep what the cluster has made. No client of the registry can name them.</summary>
public static class OwnRepositories
{
    public const string Files = "(stacks)",
        Images = "(images)";

    public static bool Contains(string repository) => repository is Files or Images;
}
