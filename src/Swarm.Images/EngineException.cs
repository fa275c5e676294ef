using Swarm.Linux;
using Swarm.Model;

namespace Swarm.Images;

/// <summary>An error that is reported to the client, with Docker's HTTP status and message where Docker has one.</summary>
public sealed class EngineException(int status, string message, Exception? inner = null) : Exception(UrlPasswords.Mask(message), inner)
{
    /// <summary>HTTP status: 400, 404, 409, 500, 501...</summary>
    public int Status { get; } = status;

    /// <summary>What the error means if the container belongs to a task.</summary>
    public TaskObstacle Obstacle { get; init; }

    public static EngineException BadRequest(string message) => new(400, message);

    public static EngineException NotFound(string message) => new(404, message);

    public static EngineException Conflict(string message) => new(409, message);

    public static EngineException NotImplemented(string message) => new(501, message);
}
