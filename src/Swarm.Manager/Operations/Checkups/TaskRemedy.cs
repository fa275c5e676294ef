using Swarm.Model;

namespace Swarm.Manager.Checkups;

/// <summary>Chooses the remedy for a task that has failed. Nodes report errors only as text.</summary>
internal static class TaskRemedy
{
    private static readonly (string Error, string Remedy, string Flag)[] Known =
    [
        ("out of memory", "free memory on the node, or raise the limit", "--limit-memory SIZE"),
        ("unable to find user", "name a user that the image has, or a number", "--user USER"),
        ("unable to find group", "name a group that the image has, or a number", "--user USER:GROUP"),
        ("executable file", "name a program that the image has", "--args COMMAND"),
        (DiscoveryLabel.UnhealthyError, "repair what the health check tests, or correct the check", "--health-cmd COMMAND"),
    ];

    internal static string Of(SwarmTask ended)
    {
        var name = ended.ServiceName;
        if (
            Array.Find(Known, known => ended.Status.Error.Contains(known.Error, StringComparison.Ordinal)) is
            (not null, var remedy, var flag)
        )
        {
            return $"{remedy}: swarm service update {flag} {name}";
        }

        return ended.Status switch
        {
            _ when LacksImage(ended) => $"check the registry and its login, or correct the name: swarm service update --image IMAGE {name}",
            { State: TaskState.Rejected } => $"remove that cause, or correct service {name}",
            { IsExitUnknown: true } => "wait for its replacement",
            _ => $"read its log: swarm service logs {name}",
        };
    }

    /// <summary>A rejected task keeps the message of its last step.</summary>
    internal static bool LacksImage(SwarmTask ended) =>
        ended.Status is { State: TaskState.Rejected, Message: "pulling" }
        && !ended.Status.Error.Contains("no space left", StringComparison.Ordinal);
}
