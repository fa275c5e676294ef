using System.Text.Json.Serialization;

namespace Swarm.Api.Wire;

/// <summary>An entry of GET /services/{id}/why: why one task is on its node, or why some tasks have none.</summary>
/// <param name="Tasks">Names such as "web.1". There are none if the sentence says that the service has no tasks.</param>
/// <param name="Node">The name of the node, or empty.</param>
/// <param name="Text">A sentence with the names and the reason.</param>
/// <param name="Lacks">A line for each set of nodes that lack the same.</param>
/// <param name="Remedies">Changes that would each give a task a node, the smallest first.</param>
public sealed record TaskExplanation(string[] Tasks, string Node, string Text, string[] Lacks, string[] Remedies);

[JsonSourceGenerationOptions(PropertyNameCaseInsensitive = true)]
[JsonSerializable(typeof(IReadOnlyList<TaskExplanation>))]
public sealed partial class ExplanationJson : JsonSerializerContext;
