using Swarm.Api.Wire;
using Swarm.Engine.Volumes;
using SourceKind = Swarm.Model.SourceKind;

namespace Swarm.Compose.Mounts;

/// <summary>Collects what a plan has to say, so that one run names all problems.</summary>
internal sealed class Remarks
{
    internal List<string> Warnings { get; } = [];

    internal List<string> Problems { get; } = [];

    /// <summary>Problems that exist only if a node has a file that the client lacks. Each gets that file and its node.</summary>
    internal List<(ContentQuestion Question, Func<string, string, string> Problem)> Comparisons { get; } = [];

    /// <summary>Returns a problem that a declaration solves, with the lines to choose from.</summary>
    internal static string Choice(MountUse use, string problem) =>
        $"""
            {use.Details.Place}: {problem}. Write one of these lines:
                  - {use.LineFor(SourceKind.Data)}    # keep what the cluster has, and send no edits
                  - {use.LineFor(SourceKind.Files)}   # send the project's files, and keep or share no writes
            """;

    internal void Warn(MountUse use, string text) => Warnings.Add($"{use.Details.Place}: {text}");

    internal void Refuse(MountUse use, string text) => Problems.Add($"{use.Details.Place}: {text}");

    /// <summary>Refuses the deployment if a node has a file in a source that the client lacks in the path of a mount.</summary>
    internal void RefuseExtraFiles(MountUse use, string source, Func<string, string, string> problem) =>
        Comparisons.Add((new ContentQuestion(source, FileNames.Hash(FileNames.In(use.Path!.Full))), problem));
}
