namespace Swarm.Model;

/// <summary>
/// Marks a string or record property whose value is identical in many records, such as the spec and service ID of a
/// service's tasks. Deserialized records share one instance, which saves most of the memory and garbage collection
/// time.
/// </summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class SharedAttribute : Attribute;
