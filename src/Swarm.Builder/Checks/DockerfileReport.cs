using Swarm.Images;
using Swarm.Images.Dockerfiles;

namespace Swarm.Builder.Checks;

/// <summary>Stages and lint results of a Dockerfile.</summary>
/// <param name="Failure">The error that prevents a build; <c>null</c> if there is none.</param>
public sealed record DockerfileReport(IReadOnlyList<BuildTarget> Targets, IReadOnlyList<BuildWarning> Warnings, EngineException? Failure)
{
    /// <summary>Reads the parameters of the target; <c>null</c> if the file cannot be parsed.</summary>
    /// <exception cref="EngineException">400: an instruction that the target needs is malformed.</exception>
    public Func<BuildOutline>? Outline { get; init; }

    /// <summary>Line of the syntax error, starting at 1; 0 if it has no line.</summary>
    public int FailedLine => Failure?.InnerException is LineError { Line: var line } ? line : 0;
}

/// <summary>A stage that can be selected as the build target.</summary>
/// <param name="Name">Empty for an unnamed stage.</param>
/// <param name="Description">Text of the comment above the stage: `# NAME DESCRIPTION`.</param>
/// <param name="Line">Line of the FROM instruction.</param>
public sealed record BuildTarget(string Name, string Description, string Base, string Platform, int Line)
{
    internal static BuildTarget Of(Stage stage) =>
        new(
            stage.Name,
            stage.Name.Length == 0 ? "" : stage.From.DescriptionOf(stage.Name, StringComparison.OrdinalIgnoreCase),
            stage.Base,
            stage.Platform,
            stage.From.Line
        );
}
