using Swarm.Builder.Mounts;
using Swarm.Engine.Containers.Wire;
using Swarm.Images;
using Swarm.Images.Dockerfiles;

namespace Swarm.Builder.Checks;

/// <summary>The parameters that the build of a target takes, in the order of the Dockerfile.</summary>
public sealed record BuildOutline(
    BuildTarget Target,
    IReadOnlyList<OutlineArgument> Arguments,
    IReadOnlyList<OutlineMount> Secrets,
    IReadOnlyList<OutlineMount> Agents
);

/// <param name="Value">The client's value, or else the default; empty if there is neither.</param>
public sealed record OutlineArgument(string Name, string Description, string Value, int Line, int LastLine);

/// <summary>A secret or an SSH agent.</summary>
public sealed record OutlineMount(string Name, bool Required, int Line, int LastLine);

/// <summary>Finds the parameters of the last stage and of the stages that it needs, without building or fetching anything.</summary>
/// <inheritdoc cref="DockerfileChecks"/>
internal sealed class OutlineReader(
    Dockerfile file,
    Stages stages,
    IReadOnlyDictionary<string, string?> arguments,
    IReadOnlyDictionary<string, string?> globals,
    Func<string, ContainerConfig?> imageOf
)
{
    private readonly Dictionary<string, OutlineArgument> _arguments = [];
    private readonly Dictionary<string, OutlineMount> _secrets = [],
        _agents = [];
    private readonly Dictionary<int, ConfigEditor> _editors = [];
    private readonly HashSet<string> _usedGlobals = [];

    /// <exception cref="EngineException">400: an instruction is malformed.</exception>
    public BuildOutline Read()
    {
        foreach (var index in stages.RequiredStages(name => file.Expand(name, globals.GetValueOrDefault)))
        {
            Read(stages.List[index]);
        }

        // A default may use the arguments above it.
        foreach (var instruction in stages.Arguments.Reverse())
        {
            foreach (var word in Enumerable.Reverse(Words.Split(instruction.Arguments, file.Escape)))
            {
                if (word.Split('=', 2) is [var name, .. var value] && _usedGlobals.Contains(name))
                {
                    _arguments.TryAdd(name, Argument(name, globals.GetValueOrDefault(name), instruction));
                    if (value is [var text] && arguments.GetValueOrDefault(name) is null)
                    {
                        file.Expand(text, UseGlobal);
                    }
                }
            }
        }

        return new BuildOutline(
            BuildTarget.Of(stages.List[^1]),
            [.. _arguments.Values.OrderBy(argument => argument.Line).ThenBy(argument => argument.Name, StringComparer.Ordinal)],
            [.. _secrets.Values.OrderBy(secret => secret.Line)],
            [.. _agents.Values.OrderBy(agent => agent.Line)]
        );
    }

    private void Read(Stage stage)
    {
        file.Expand(stage.Platform, UseGlobal);
        var name = file.Expand(stage.Base, UseGlobal);
        var parent = _editors.GetValueOrDefault(stages.Find(name, stage.Index));
        var editor = _editors[stage.Index] = new ConfigEditor(new BuildArguments(arguments, globals) { IsBuildKit = true }, file)
        {
            Config = parent?.Config ?? imageOf(name) ?? new ContainerConfig(),
        };
        if (parent is not null)
        {
            editor.Arguments.Inherit(parent.Arguments, file.Budget);
        }

        foreach (var instruction in stage.Instructions)
        {
            if (instruction.Name == "RUN")
            {
                ReadMounts(instruction, editor);
            }
            else if (instruction.Name == "ENV")
            {
                editor.Change(instruction);
            }
            else if (instruction.Name == "ARG")
            {
                ReadArguments(instruction, editor);
            }
        }
    }

    private void ReadArguments(Instruction instruction, ConfigEditor editor)
    {
        foreach (var (name, value) in BuildArguments.Read(instruction, editor.Lookup, editor.Arguments.IsOverridden, file))
        {
            editor.Arguments.Declare(name, value);
            if (value is null && globals.ContainsKey(name))
            {
                UseGlobal(name);
            }
            else
            {
                _arguments[name] = Argument(name, editor.Arguments.Find(name), instruction);
            }
        }
    }

    private void ReadMounts(Instruction instruction, ConfigEditor editor)
    {
        foreach (var mount in InstructionFlags.All(instruction, "mount").Select(text => RunMount.Parse(text, editor.Expand)))
        {
            if (mount.Kind is RunMountKind.Secret or RunMountKind.Ssh)
            {
                var (found, name) = mount.Kind == RunMountKind.Secret ? (_secrets, mount.SecretId()) : (_agents, mount.AgentId());
                var first = found.GetValueOrDefault(name) ?? new OutlineMount(name, false, instruction.Line, instruction.LastLine);
                found[name] = first with { Required = first.Required || mount.Required };
            }
        }
    }

    private string? UseGlobal(string name)
    {
        _usedGlobals.Add(name);
        return globals.GetValueOrDefault(name);
    }

    private OutlineArgument Argument(string name, string? value, Instruction at)
    {
        file.Budget.Step(4L * at.Comment.Count);
        var description = at.DescriptionOf(name, StringComparison.Ordinal);
        file.Budget.Keep(description.Length);
        return new OutlineArgument(name, description, value ?? "", at.Line, at.LastLine);
    }
}
