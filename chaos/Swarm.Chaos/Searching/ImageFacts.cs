using System.Text.Json;
using Swarm.Compose.Conversion;
using Swarm.Lab.Images;

namespace Swarm.Chaos.Searching;

/// <summary>What an image says about its program.</summary>
/// <param name="Ports">Its exposed ports, such as "80/tcp".</param>
/// <param name="Command">Its entry point and its default arguments.</param>
public sealed record ImageFacts(IReadOnlyList<string> Ports, IReadOnlyList<string> Command)
{
    /// <summary>Returns the facts of each image of a stack that an engine of this machine has. Nothing is pulled.</summary>
    /// <param name="say">Is told about an engine that exists but does not answer.</param>
    public static async Task<IReadOnlyDictionary<string, ImageFacts>> FindAsync(
        Stack stack,
        MachineEngines engines,
        Action<string> say,
        CancellationToken cancellation
    )
    {
        var found = new Dictionary<string, ImageFacts>();
        foreach (var image in stack.Services.Select(service => service.Spec.TaskTemplate!.ContainerSpec!.Image!).Distinct())
        {
            using var engine = await engines.FindAsync(image, say.Invoke, cancellation);
            if (engine is not null)
            {
                var details = await engine.JsonAsync(HttpMethod.Get, $"/images/{Uri.EscapeDataString(image)}/json", cancellation);
                var config = Field(details, "Config");
                found[image] = new ImageFacts(
                    [.. Texts(config, "ExposedPorts")],
                    [.. Texts(config, "Entrypoint"), .. Texts(config, "Cmd")]
                );
            }
        }

        return found;
    }

    private static JsonElement Field(JsonElement parent, string name) =>
        parent.ValueKind == JsonValueKind.Object && parent.TryGetProperty(name, out var value) ? value : default;

    private static IEnumerable<string> Texts(JsonElement config, string name) =>
        Field(config, name) switch
        {
            { ValueKind: JsonValueKind.Object } set => set.EnumerateObject().Select(entry => entry.Name),
            { ValueKind: JsonValueKind.Array } list => list.EnumerateArray().Select(item => item.ToString()),
            _ => [],
        };
}
