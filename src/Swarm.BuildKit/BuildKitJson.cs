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
public sealed partial class BuildKitJson : JsonSerializerContext;

/// <summary>Credentials in the format of X-Registry-Auth.</summary>
public sealed record RegistryLogin(string? Username, string? Password, string? IdentityToken);

/// <summary>The location of a failure in a Dockerfile, in the format of BuildKit's clients.</summary>
public sealed record SourceDetail(SourceFile Info, IReadOnlyList<SourceRange> Ranges);

/// <param name="Data">The complete text of the file.</param>
/// <param name="Definition">The origin of the file. It is always empty, but clients require the field.</param>
public sealed record SourceFile(string Filename, byte[] Data, string Language, SourceGraph Definition);

public sealed record SourceGraph;

public sealed record SourceRange(SourcePosition Start, SourcePosition End);

/// <param name="Line">Line number, starting at 1.</param>
public sealed record SourcePosition(int Line);

/// <param name="Type">"image", "local" or "tar".</param>
public sealed record PostedOutput(
    [property: JsonPropertyName("Type")] string Type,
    [property: JsonPropertyName("Attrs")] Dictionary<string, string>? Attrs
);

/// <summary>One line of the response to POST /build.</summary>
public sealed record PostedLine
{
    public string? Stream { get; init; }

    public string? Id { get; init; }

    public PostedImage? Aux { get; init; }

    public string? Error { get; init; }

    public PostedError? ErrorDetail { get; init; }
}

public sealed record PostedImage([property: JsonPropertyName("ID")] string Id);

public sealed record PostedError(string Message);

/// <param name="Aux">A serialized StatusResponse.</param>
public sealed record TraceLine(string Id, byte[] Aux);

public sealed record SubrequestInfo(string Name, string Version, string Description, string Type = "rpc");

/// <param name="BuildError">The error that prevents a build of the Dockerfile.</param>
public sealed record LintResult(IReadOnlyList<LintWarning> Warnings, IReadOnlyList<SourceFile> Sources, LintError? BuildError);

public sealed record LintWarning(string RuleName, string Description, string Url, string Detail, SourceLocation Location);

public sealed record LintError(string Message, SourceLocation Location);

public sealed record TargetList(IReadOnlyList<TargetInfo> Targets, IReadOnlyList<byte[]> Sources);

/// <param name="Default"><c>true</c> for the last target, otherwise <c>null</c>.</param>
public sealed record TargetInfo(string Name, bool? Default, string Description, string Base, string Platform, SourceLocation Location);

/// <summary>A location in the first source.</summary>
public sealed record SourceLocation(IReadOnlyList<SourceRange> Ranges);
