namespace Swarm.Model;

/// <summary>A label of services whose connections must never be aborted, whichever end is gone (<see cref="GoneTasks"/>).</summary>
public static class ConnectionsLabel
{
    internal const string Name = "swarm.connections";

    private const string Keep = "keep",
        Abort = "abort";

    public static bool Keeps(Service? service) => service?.Spec.Annotations.Labels.GetValueOrDefault(Name) == Keep;

    /// <exception cref="FormatException">The label has an unknown value.</exception>
    public static void Check(IReadOnlyDictionary<string, string> labels)
    {
        if (labels.GetValueOrDefault(Name) is not (null or "" or Keep or Abort))
        {
            throw new FormatException($"invalid value of label {Name}: expected {Abort} or {Keep}");
        }
    }
}
