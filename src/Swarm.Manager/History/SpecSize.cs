using Swarm.Model;

namespace Swarm.Manager.History;

/// <summary>Requests cannot exceed this limit, but the specs of older managers can, and so can a way back with later settings.</summary>
internal static class SpecSize
{
    /// <summary>Each task has a copy of the spec. One transaction holds a task and its replacement, with their statuses.</summary>
    internal const int MaxBytes = 750 << 10;

    internal static bool IsExceededBy(ServiceSpec spec) => Codec.Serialize(spec).Length > MaxBytes;
}
