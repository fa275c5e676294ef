using System.Text;
using System.Text.Json.Serialization;
using Swarm.Builder.Checks;

namespace Swarm.BuildKit.Builds;

/// <summary>The answer to <c>docker build --call=outline</c>. Empty members are <c>null</c>, and left out of the JSON.</summary>
internal sealed record OutlineResult(
    string? Name,
    string? Description,
    IReadOnlyList<OutlineResult.Argument>? Args,
    IReadOnlyList<OutlineResult.Mount>? Secrets,
    IReadOnlyList<OutlineResult.Mount>? Ssh,
    IReadOnlyList<byte[]> Sources
)
{
    /// <param name="text">The text of the Dockerfile.</param>
    public static OutlineResult Of(BuildOutline outline, string text) =>
        new(
            NullIfEmpty(outline.Target.Name),
            NullIfEmpty(outline.Target.Description),
            outline.Arguments.Count == 0
                ? null
                :
                [
                    .. outline.Arguments.Select(argument => new Argument(
                        argument.Name,
                        NullIfEmpty(argument.Description),
                        NullIfEmpty(argument.Value),
                        DockerfileSubrequests.Location(argument.Line, argument.LastLine)
                    )),
                ],
            MountsOf(outline.Secrets),
            MountsOf(outline.Agents),
            [Encoding.UTF8.GetBytes(text)]
        );

    /// <summary>Returns the tables that BuildKit's clients print.</summary>
    public string ToText() =>
        string.Concat(
            Name is null
                ? ""
                : Table(
                    Description is null
                        ?
                        [
                            ["TARGET:", Name],
                        ]
                        :
                        [
                            ["TARGET:", Name],
                            ["DESCRIPTION:", Description],
                        ],
                    gap: 1
                ),
            Args is null
                ? ""
                : Table([
                    ["BUILD ARG", "VALUE", "DESCRIPTION"],
                    .. Args.Select(arg => new[] { arg.Name, arg.Value ?? "", arg.Description ?? "" }),
                ]),
            Table("SECRET", Secrets),
            Table("SSH", Ssh)
        );

    private static string Table(string title, IReadOnlyList<Mount>? mounts) =>
        mounts is null
            ? ""
            : Table([
                [title, "REQUIRED"],
                .. mounts.Select(mount => new[] { mount.Name, mount.Required is null ? "" : "true" }),
            ]);

    private static string Table(string[][] rows, int gap = 3)
    {
        var widths = rows[0].Select((_, column) => rows.Max(row => row[column].Length) + gap).ToList();
        return string.Concat(
                rows.Select(row => string.Concat(row.Select((cell, column) => cell.PadRight(widths[column]))).TrimEnd() + "\n")
            ) + "\n";
    }

    private static List<Mount>? MountsOf(IReadOnlyList<OutlineMount> mounts) =>
        mounts.Count == 0
            ? null
            :
            [
                .. mounts.Select(mount => new Mount(
                    mount.Name,
                    mount.Required ? true : null,
                    DockerfileSubrequests.Location(mount.Line, mount.LastLine)
                )),
            ];

    private static string? NullIfEmpty(string text) => text.Length == 0 ? null : text;

    internal sealed record Argument(string Name, string? Description, string? Value, SourceLocation Location);

    internal sealed record Mount(string Name, bool? Required, SourceLocation Location);
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(OutlineResult))]
internal sealed partial class OutlineJson : JsonSerializerContext;
