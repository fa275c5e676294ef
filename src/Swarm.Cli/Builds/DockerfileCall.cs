using System.Text.Json;
using Google.Protobuf;
using Swarm.BuildKit;
using Swarm.BuildKit.Builds;

namespace Swarm.Cli.Builds;

/// <summary>Asks about a Dockerfile instead of building it: --check and --call.</summary>
/// <param name="Request">Name of the request in BuildKit's protocol.</param>
internal sealed record DockerfileCall(string Request, bool IsJson)
{
    /// <summary>Returns `null` if the user asked for a build.</summary>
    /// <exception cref="CommandException">--call has an unknown value.</exception>
    public static DockerfileCall? Of(BuildFlags flags)
    {
        var parts = flags.Call.Value.Split(',');
        var format = parts[1..].Select(part => part.Split('=', 2)).FirstOrDefault(pair => pair is ["format", _])?[1] ?? "text";
        return (flags.Check.Value ? "check" : parts[0]) switch
        {
            "build" or "" => null,
            "check" or "lint" => new DockerfileCall(DockerfileSubrequests.Checks, format == "json"),
            "targets" => new DockerfileCall(DockerfileSubrequests.Targets, format == "json"),
            "outline" => new DockerfileCall(DockerfileSubrequests.Outline, format == "json"),
            "subrequests.describe" => new DockerfileCall(DockerfileSubrequests.Describe, format == "json"),
            var other => throw new CommandException($"invalid call \"{other}\": use build, check, outline or targets"),
        };
    }

    /// <summary>Prints the answer and returns the exit status.</summary>
    /// <param name="answer">Parts of the answer by name.</param>
    public int Write(IReadOnlyDictionary<string, ByteString> answer, TextWriter output)
    {
        if (IsJson)
        {
            output.WriteLine(answer["result.json"].ToStringUtf8());
        }
        else if (Request == DockerfileSubrequests.Checks)
        {
            WriteChecks(JsonSerializer.Deserialize(answer["result.json"].Span, BuildKitJson.Default.LintResult)!, output);
        }
        else
        {
            output.Write(answer["result.txt"].ToStringUtf8());
        }

        return answer.TryGetValue("result.statuscode", out var status) && status.ToStringUtf8() != "0" ? 1 : 0;
    }

    private static void WriteChecks(LintResult result, TextWriter output)
    {
        var count = result.Warnings.Count;
        if (count > 0 || result.BuildError is null)
        {
            output.WriteLine(
                count switch
                {
                    0 => "Check complete, no warnings found.",
                    1 => "Check complete, 1 warning has been found!",
                    _ => $"Check complete, {count} warnings have been found!",
                }
            );
        }

        foreach (var warning in result.Warnings)
        {
            var link = warning.Url.Length > 0 ? " - " + warning.Url : "";
            output.Write($"\nWARNING: {warning.RuleName}{link}\n{warning.Detail}\n{Source(result, warning.Location)}");
        }

        if (result.BuildError is { } error)
        {
            output.Write($"{(count > 0 ? "\n" : "")}ERROR: {error.Message}\n{Source(result, error.Location)}");
        }
    }

    private static string Source(LintResult result, SourceLocation location) =>
        BuildFailure.Source(new SourceDetail(result.Sources[0], location.Ranges));
}
