using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Swarm.Builder.Checks;
using Swarm.Images;

namespace Swarm.BuildKit.Builds;

/// <summary>
/// Answers BuildKit's subrequests about a Dockerfile (<c>docker build --check</c>, <c>--call=targets</c>,
/// <c>--call=outline</c>) as JSON and as text.
/// </summary>
public static class DockerfileSubrequests
{
    public const string Describe = "frontend.subrequests.describe";

    public const string Checks = "frontend.lint",
        Outline = "frontend.outline",
        Targets = "frontend.targets";

    private const string Version = "1.0.0";

    public static IReadOnlyDictionary<string, byte[]> OfRequests()
    {
        IReadOnlyList<SubrequestInfo> requests =
        [
            new(Checks, Version, "Lint a Dockerfile"),
            new(Outline, Version, "List all parameters current build target supports"),
            new(Targets, Version, "List all targets current build supports"),
            new(Describe, Version, "List available subrequest types"),
        ];
        return Result(
            requests,
            BuildKitJson.Default.IReadOnlyListSubrequestInfo,
            string.Concat(
                requests.Select(request => $"{request.Name["frontend.".Length..], -22} {request.Version}   {request.Description}\n")
            )
        );
    }

    /// <param name="text">The text of the Dockerfile.</param>
    /// <exception cref="EngineException">400: the targets cannot be determined. 501: the subrequest is not supported.</exception>
    public static IReadOnlyDictionary<string, byte[]> Of(string request, string fileName, string text, DockerfileReport report) =>
        request switch
        {
            _ when report.Failure is { Status: 501 } unsupported => throw unsupported,
            Outline => OfOutline(OutlineResult.Of(report.Outline?.Invoke() ?? throw report.Failure!, text)),
            Checks => OfChecks(fileName, text, report),
            Targets when report is { Targets: [], Failure: { } failure } => throw failure,
            Targets => OfTargets(text, report.Targets),
            _ => throw EngineException.NotImplemented($"unsupported subrequest {request}: use {Checks}, {Outline} or {Targets}"),
        };

    private static Dictionary<string, byte[]> OfOutline(OutlineResult outline) =>
        Result(outline, OutlineJson.Default.OutlineResult, outline.ToText());

    private static Dictionary<string, byte[]> OfChecks(string fileName, string text, DockerfileReport report)
    {
        var source = new SourceFile(fileName, Encoding.UTF8.GetBytes(text), "Dockerfile", new SourceGraph());
        var warnings = report.Warnings.Select(warning => new LintWarning(
            warning.Rule.Name,
            warning.Rule.Description,
            warning.Rule.Url,
            warning.Detail,
            Location(warning.Line, warning.LastLine)
        ));
        var failure = report.Failure is { } error ? new LintError(error.Message, Location(report.FailedLine, report.FailedLine)) : null;
        var result = Result(
            new LintResult([.. warnings], [source], failure),
            BuildKitJson.Default.LintResult,
            string.Concat(
                report.Warnings.Select(warning =>
                    $"\nWARNING: {warning.Rule.Name} - {warning.Rule.Url}\n{warning.Detail}\n{fileName}:{warning.Line}\n"
                )
            )
        );
        result["result.statuscode"] = report.Warnings.Count > 0 || failure is not null ? "1"u8.ToArray() : "0"u8.ToArray();
        return result;
    }

    private static Dictionary<string, byte[]> OfTargets(string text, IReadOnlyList<BuildTarget> targets)
    {
        var last = targets[^1];
        var result = new TargetList(
            [
                .. targets.Select(target => new TargetInfo(
                    target.Name,
                    target == last ? true : null,
                    target.Description,
                    target.Base,
                    target.Platform,
                    Location(target.Line, target.Line)
                )),
            ],
            [Encoding.UTF8.GetBytes(text)]
        );
        return Result(
            result,
            BuildKitJson.Default.TargetList,
            "TARGET               DESCRIPTION\n"
                + string.Concat(
                    targets.Select(target =>
                        string.Create(
                            CultureInfo.InvariantCulture,
                            $"{$"{target.Name}{(target == last ? " (default)" : "")}".Trim(), -20} {target.Description}\n"
                        )
                    )
                )
        );
    }

    public static SourceLocation Location(int first, int last) =>
        new(first == 0 ? [] : [new SourceRange(new SourcePosition(first), new SourcePosition(last))]);

    private static Dictionary<string, byte[]> Result<T>(T value, JsonTypeInfo<T> type, string text) =>
        new()
        {
            ["result.json"] = JsonSerializer.SerializeToUtf8Bytes(value, type),
            ["result.txt"] = Encoding.UTF8.GetBytes(text),
            ["version"] = Encoding.UTF8.GetBytes(Version),
        };
}
