using System.Text.Json.Serialization;

namespace Swarm.Api.Wire;

/// <summary>The body of POST /services/{id}/run. What it leaves out is as in the service.</summary>
public sealed record ServiceRunRequest
{
    public string? Image { get; init; }
    public IReadOnlyList<string>? Entrypoint { get; init; }
    public IReadOnlyList<string>? Cmd { get; init; }
    public IReadOnlyList<string>? Env { get; init; }
    public string? User { get; init; }
    public string? WorkingDir { get; init; }
    public bool Tty { get; init; }
    public bool AttachStdin { get; init; }
    public IReadOnlyList<int>? ConsoleSize { get; init; }
}

/// <summary>A line of the answer. An empty one only tests the connection.</summary>
public sealed record ServiceRunEvent
{
    /// <summary>The image that runs, in the first line if the request names one.</summary>
    public string? Image { get; init; }

    /// <summary>What keeps the command from starting.</summary>
    public string? Waiting { get; init; }

    /// <summary>The task exec that has the command's streams. The command starts with it.</summary>
    public string? ExecID { get; init; }

    /// <summary>Set in the last line.</summary>
    public int? ExitCode { get; init; }

    /// <summary>Why the command has not run to its end.</summary>
    public string? Error { get; init; }

    public string? Warning { get; init; }
}

/// <summary>An entry of GET /tasks/{id}/running.</summary>
/// <param name="Name">SERVICE.SLOT, or the id if that would not name only this task.</param>
public sealed record RunningTask(string ID, string Name);

[JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull, PropertyNameCaseInsensitive = true)]
[JsonSerializable(typeof(ServiceRunRequest))]
[JsonSerializable(typeof(ServiceRunEvent))]
[JsonSerializable(typeof(RunningTask[]))]
public sealed partial class RunJson : JsonSerializerContext;
