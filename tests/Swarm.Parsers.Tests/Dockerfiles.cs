using Swarm.Builder;
using Swarm.Builder.Checks;
using Swarm.Engine.Containers.Wire;
using Swarm.Images;
using Swarm.Images.Dockerfiles;

namespace Swarm.Parsers.Tests;

internal static class Dockerfiles
{
    /// <summary>Does all with a Dockerfile that needs no image: parses it, expands and applies its instructions, and lints it.</summary>
    /// <exception cref="EngineException">The file is refused.</exception>
    public static void Evaluate(string text, string ignored = "")
    {
        var options = new BuildOptions();
        DockerfileSyntax.Check(text, options.Arguments);
        var file = DockerfileReader.Read(text);
        var stages = Stages.Of(file, "", options.Labels);
        var globals = GlobalArguments.Of(stages, options, file);
        var image = new ContainerConfig { Env = ["PATH=/bin"] };
        var checks = new DockerfileChecks(file, stages, options.Arguments, _ => false, globals, _ => image, IgnoreList.Parse(ignored));
        if ((checks.Run([.. stages.List.Select(stage => stage.Index)]) ?? checks.Violation) is { } failure)
        {
            System.Runtime.ExceptionServices.ExceptionDispatchInfo.Throw(failure);
        }

        new OutlineReader(file.Again(), stages, options.Arguments, globals, _ => image).Read();
        UsedPaths.Of(file.Instructions, file.Escape, _ => true);
        foreach (var document in file.Instructions.SelectMany(instruction => instruction.Documents))
        {
            Expansion.Text(document.Content, globals.GetValueOrDefault, file.Budget);
        }
    }
}
