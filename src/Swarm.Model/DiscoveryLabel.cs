namespace Swarm.Model;

/// <summary>
/// A label of services whose tasks must find each other to become healthy, such as the members of etcd. Their names and virtual
/// addresses then lead to tasks that are still starting. Published ports and sites do not.
/// </summary>
public static class DiscoveryLabel
{
    public const string Name = "swarm.discovery";
    public const string Starting = "starting";

    /// <summary>Advice for several tasks that end with <see cref="UnhealthyError"/>.</summary>
    public const string Hint = $"if the tasks need each other to become healthy, give their services the label {Name}={Starting}";
    public const string UnhealthyError = "task: unhealthy container";

    private const string Healthy = "healthy";

    public static bool IncludesStarting(IReadOnlyDictionary<string, string> labels) => labels.GetValueOrDefault(Name) == Starting;

    /// <exception cref="FormatException">The label has an unknown value.</exception>
    public static void Check(IReadOnlyDictionary<string, string> labels)
    {
        if (labels.GetValueOrDefault(Name) is not (null or "" or Starting or Healthy))
        {
            throw new FormatException($"invalid value of label {Name}: expected {Starting} or {Healthy}");
        }
    }
}
