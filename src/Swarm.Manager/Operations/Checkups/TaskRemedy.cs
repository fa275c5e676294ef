using Swarm.Model;
using Swarm.Model.Migrations;

namespace Swarm.Manager.Operations.Checkups;

/// <summary>Chooses the remedy for a task that has failed.</summary>
internal static class TaskRemedy
{
    internal static string Of(SwarmTask ended)
    {
        var name = ended.ServiceName;
        return OlderTexts.ObstacleOf(ended.Status) switch
        {
            TaskObstacle.OutOfMemory => Update("free memory on the node, or raise the limit", "--limit-memory SIZE"),
            TaskObstacle.NoUser => Update("name a user that the image has, or a number", "--user USER"),
            TaskObstacle.NoGroup => Update("name a group that the image has, or a number", "--user USER:GROUP"),
            TaskObstacle.NoProgram => Update("name a program that the image has", "--args COMMAND"),
            TaskObstacle.Unhealthy => Update("repair what the health check tests, or correct the check", "--health-cmd COMMAND"),
            TaskObstacle.NoImage or TaskObstacle.Offline => Update(
                "check the registry and its login, or correct the name",
                "--image IMAGE"
            ),
            _ when ended.Status.State == TaskState.Rejected => $"remove that cause, or correct service {name}",
            _ when ended.Status.IsExitUnknown => "wait for its replacement",
            _ => $"read its log: swarm service logs {name}",
        };

        string Update(string remedy, string flag) => $"{remedy}: swarm service update {flag} {name}";
    }

    internal static bool LacksImage(SwarmTask ended) => OlderTexts.ObstacleOf(ended.Status) is TaskObstacle.NoImage or TaskObstacle.Offline;
}
