using System.Text.Json.Serialization;

namespace Swarm.Chaos.Histories;

/// <summary>The life of one container of the application. Times are relative to the start of the run.</summary>
/// <param name="Name">The name that its replacement inherits, such as "db.1".</param>
public sealed record TaskRun(string Name, string Service, string Node, TimeSpan From, TimeSpan To)
{
    internal IReadOnlyList<TaskData> Data { get; init; } = [];

    /// <summary>How it ended. <c>null</c> if it runs, or if the managers no longer know.</summary>
    internal TaskEnd? End { get; init; }

    /// <summary>Why <see cref="Data"/> is unknown, or <c>null</c>.</summary>
    internal string? Problem { get; init; }

    /// <summary>Its last lines of output. They are written to a separate file.</summary>
    [JsonIgnore]
    public IReadOnlyList<LogLine> Log { get; init; } = [];
}

/// <param name="WasStopped">Whether the cluster ended it.</param>
internal sealed record TaskEnd(int Status, bool WasStopped, bool WasUnhealthy = false);

public sealed record LogLine(TimeSpan At, string Text);

/// <param name="Path">The directory in the container.</param>
/// <param name="Source">The name of the volume, or the directory of the node.</param>
/// <param name="Mark">Is equal for two containers if they had the same data.</param>
internal sealed record TaskData(string Path, string Source, string Mark);
