using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Swarm.Api.Client;

namespace Swarm.Chaos.Stacks;

/// <summary>Requests to a node's engine about one of its containers.</summary>
internal static class ContainerCalls
{
    /// <summary>The output that is kept. More would not fit a report.</summary>
    public const int MaxOutput = 16 * 1024;

    /// <summary>Runs a command in a container.</summary>
    /// <returns>The exit status, and the standard output followed by the standard error.</returns>
    public static async Task<(int Status, string Output)> ExecAsync(
        this EngineClient engine,
        string container,
        IReadOnlyList<string> command,
        CancellationToken cancellation,
        int maxOutput = MaxOutput
    )
    {
        var request = new JsonObject
        {
            ["Cmd"] = new JsonArray([.. command.Select(word => (JsonNode)JsonValue.Create(word)!)]),
            ["AttachStdout"] = true,
            ["AttachStderr"] = true,
        };
        var created = await engine.PostAsync($"/containers/{container}/exec", request, cancellation);
        var id = created.GetProperty("Id").GetString();
        var (output, error) = (new StringBuilder(), new StringBuilder());
        await using (
            var connection = await engine.UpgradeAsync($"/exec/{id}/start", """{"Detach":false,"Tty":false}"""u8.ToArray(), cancellation)
        )
        {
            await foreach (var frame in LogFrames.ReadAsync(connection.Stream, cancellation))
            {
                var text = frame.IsError ? error : output;
                if (text.Length < maxOutput)
                {
                    text.Append(Encoding.UTF8.GetString(frame.Payload.Span));
                }
            }
        }

        var ended = await engine.JsonAsync(HttpMethod.Get, $"/exec/{id}/json", cancellation);
        if (ended.GetProperty("ExitCode") is not { ValueKind: JsonValueKind.Number } status)
        {
            throw new IOException("the connection ended before the command");
        }

        return (status.GetInt32(), output.Append(error).ToString());
    }

    public static async Task<JsonElement> PostAsync(this EngineClient engine, string path, JsonObject body, CancellationToken cancellation)
    {
        using var content = new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json");
        return await engine.JsonAsync(HttpMethod.Post, path, cancellation, content);
    }
}
