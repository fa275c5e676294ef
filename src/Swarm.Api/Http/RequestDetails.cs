using System.Text.Json;
using Microsoft.AspNetCore.Http;

namespace Swarm.Api.Http;

/// <summary>Collects the parameters of a request that name objects. All others may be secrets, and stay out of the audit trail.</summary>
internal sealed class RequestDetails
{
    private static readonly string[] Parameters =
    [
        "name",
        "names",
        "container",
        "fromImage",
        "repo",
        "tag",
        "t",
        "reference",
        "repositories",
        "path",
        "signal",
        "rollback",
        "revision",
        "dryRun",
        "force",
        "rotateWorkerToken",
        "rotateManagerToken",
        "rotateManagerUnlockKey",
    ];

    private static readonly string[] Fields = ["name", "image", "container", "repositories", "access", "role", "availability"];

    private readonly List<string> _details = [];

    internal RequestDetails(IQueryCollection query)
    {
        foreach (var parameter in Parameters)
        {
            Add(parameter, query[parameter]);
        }
    }

    internal void Add(string name, string? value)
    {
        if (!string.IsNullOrEmpty(value) && !_details.Contains($"{name}={value}"))
        {
            _details.Add($"{name}={value}");
        }
    }

    /// <summary>Adds fields at the top of a body.</summary>
    /// <param name="json">Valid JSON.</param>
    internal void AddFields(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json);
        while (reader.Read())
        {
            if (reader is { TokenType: JsonTokenType.PropertyName, CurrentDepth: 1 })
            {
                var name = TextOf(reader).ToLowerInvariant();
                if (reader.Read() && reader.TokenType == JsonTokenType.String && Fields.Contains(name))
                {
                    Add(name, TextOf(reader));
                }
            }
        }
    }

    public override string ToString() => string.Join(' ', _details);

    /// <summary>Leaves escapes as they are, because an unknown field may have one that is no character.</summary>
    private static string TextOf(Utf8JsonReader reader) => System.Text.Encoding.UTF8.GetString(reader.ValueSpan);
}
