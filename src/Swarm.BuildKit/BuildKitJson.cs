using System.Text.Json.Serialization;

namespace Swarm.BuildKit;

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(RegistryLogin))]
[JsonSerializable(typeof(Registry.Descriptor))]
[JsonSerializable(typeof(SourceDetail))]
[JsonSerializable(typeof(IReadOnlyList<SubrequestInfo>))]
[JsonSerializable(typeof(LintResult))]
[JsonSerializable(typeof(TargetList))]
[JsonSerializable(typeof(PostedLine))]
[JsonSerializable(typeof(TraceLine))]
[JsonSerializable(typeof(List<PostedOutput>))]
internal sealed partial class BuildKitJson : JsonSerializerContext;

/// <summary>Credentials in the format of X-Registry-Auth.</summary>
internal sealed record RegistryLogin(string? Username, string? Password, string? IdentityToken);

/// <summary>The location of a failure in a Dockerfile, in the format of BuildKit's clients.</summary>
internal sealed record SourceDetail(SourceFile Info, IReadOnlyList<SourceRange> Ranges);

/// <param name="Data">The complete text of the file.</param>
/// <param name="Definition">The origin of the file. It is always empty, but clients require the field.</param>
internal sealed record SourceFile(string Filename, byte[] Data, string Language, SourceGraph Definition);

internal sealed record SourceGraph;

internal sealed record SourceRange(SourcePosition Start, SourcePosition End);

/// <param name="Line">Line number, starting at 1.</param>
internal sealed record SourcePosition(int Line);

/// <param name="Type">"image", "local" or "tar".</param>
internal sealed record PostedOutput(
    [property: JsonPropertyName("Type")] string Type,
    [property: JsonPropertyName("Attrs")] Dictionary<string, string>? Attrs
);

/// <summary>One line of the response to POST /build.</summary>
internal sealed record PostedLine
{
    public string? Stream { get; init; }

    public string? Id { get; init; }

    public PostedImage? Aux { get; init; }

    public string? Error { get; init; }

    public PostedError? ErrorDetail { get; init; }
}

internal sealed record PostedImage([property: JsonPropertyName("ID")] string Id);

internal sealed record PostedError(string Message);

/// <param name="Aux">A serialized StatusResponse.</param>
internal sealed record TraceLine(string Id, byte[] Aux);

internal sealed record SubrequestInfo(string Name, string Version, string Description, string Type = "rpc");

/// <param name="BuildError">The error that prevents a build of the Dockerfile.</param>
internal sealed record LintResult(IReadOnlyList<LintWarning> Warnings, IReadOnlyList<SourceFile> Sources, LintError? BuildError);

internal sealed record LintWarning(string RuleName, string Description, string Url, string Detail, SourceLocation Location);

internal sealed record LintError(string Message, SourceLocation Location);

internal sealed record TargetList(IReadOnlyList<TargetInfo> Targets, IReadOnlyList<byte[]> Sources);

/// <param name="Default"><c>true</c> for the last target, otherwise <c>null</c>.</param>
internal sealed record TargetInfo(string Name, bool? Default, string Description, string Base, string Platform, SourceLocation Location);

/// <summary>A location in the first source.</summary>
internal sealed record SourceLocation(IReadOnlyList<SourceRange> Ranges);
