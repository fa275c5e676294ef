using System.Text.Json.Serialization;

namespace Swarm.Engine.Files;

public enum ChangeKind
{
    Modified = 0,
    Added = 1,
    Deleted = 2,
}

/// <summary>One line of the output of `docker diff`.</summary>
/// <param name="Kind">0: modified, 1: added, 2: deleted.</param>
public sealed record FileSystemChange(string Path, [property: JsonConverter(typeof(JsonNumberEnumConverter<ChangeKind>))] ChangeKind Kind);
