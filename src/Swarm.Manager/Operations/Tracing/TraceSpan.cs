using System.Security.Cryptography;
using System.Text;

namespace Swarm.Manager.Operations.Tracing;

/// <summary>A finished span of an OpenTelemetry trace.</summary>
/// <param name="Trace">The key of the trace's root span.</param>
/// <param name="Key">Identifies the span in the cluster. Its ids are derived from keys, so all managers agree on them.</param>
/// <param name="Parent">The key of the parent; <c>null</c> for the root.</param>
internal sealed record TraceSpan(string Trace, string Key, string? Parent, string Name, DateTimeOffset Start, DateTimeOffset End)
{
    internal IReadOnlyList<(string Name, string Value)> Attributes { get; init; } = [];

    /// <summary>Empty if the span has succeeded.</summary>
    internal string Error { get; init; } = "";

    internal static byte[] TraceId(string key) => SHA256.HashData(Encoding.UTF8.GetBytes(key))[..16];

    internal static byte[] SpanId(string key) => SHA256.HashData(Encoding.UTF8.GetBytes(key))[^8..];
}
