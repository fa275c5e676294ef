using System.Globalization;
using System.Text.RegularExpressions;

namespace Swarm.Images.Dockerfiles;

/// <summary>A FROM instruction and the instructions that follow it.</summary>
/// <param name="Index">Index, starting at 0.</param>
/// <param name="Name">Name in lower case; empty if the stage is unnamed.</param>
/// <param name="Base">Base image as written, with unexpanded variables.</param>
/// <param name="FirstStep">Step number of the FROM instruction, starting at 1.</param>
public sealed record Stage(
    int Index,
    string Name,
    string Base,
    string Platform,
    Instruction From,
    IReadOnlyList<Instruction> Instructions,
    int FirstStep
);

/// <summary>The stages of a Dockerfile.</summary>
/// <param name="Arguments">The ARG instructions before the first FROM.</param>
public sealed partial record Stages(IReadOnlyList<Instruction> Arguments, IReadOnlyList<Stage> List, int Steps)
{
    /// <summary>All stages of a build start at once.</summary>
    private const int MaxStages = 1000;

    private readonly ILookup<string, int> _named = List.Where(stage => stage.Name.Length > 0)
        .ToLookup(stage => stage.Name, stage => stage.Index);

    /// <param name="target">Name or index of the target stage; empty for the last one. Later stages are dropped.</param>
    /// <param name="labels">Labels added to the last stage.</param>
    /// <exception cref="EngineException">400: there is no stage, or the target does not exist.</exception>
    public static Stages Of(Dockerfile file, string target, IReadOnlyDictionary<string, string> labels)
    {
        var arguments = file.Instructions.TakeWhile(instruction => instruction.Name == "ARG").ToList();
        var rest = file.Instructions.Skip(arguments.Count).ToList();
        if (rest is [] || rest[0].Name != "FROM")
        {
            var line = rest is [var first, ..] ? first.Line : file.Instructions[^1].Line;
            throw DockerfileReader.ErrorAt(line, "no build stage in current context");
        }

        var stages = new List<Stage>();
        for (var i = 0; i < rest.Count; )
        {
            if (stages.Count == MaxStages)
            {
                throw DockerfileReader.ErrorAt(rest[i].Line, $"the file exceeds the limit of {MaxStages} stages");
            }

            var body = rest.Skip(i + 1).TakeWhile(instruction => instruction.Name != "FROM").ToList();
            stages.Add(Begin(rest[i], body, stages.Count));
            i += 1 + body.Count;
        }

        if (target.Length > 0)
        {
            var at = stages.FindLastIndex(stage => stage.Name == target.ToLowerInvariant() || stage.Index.ToString() == target);
            stages = at >= 0 ? stages[..(at + 1)] : throw EngineException.BadRequest($"target stage \"{target}\" could not be found");
        }

        var last = stages[^1];
        stages[^1] = last with
        {
            Instructions = [.. last.Instructions, .. labels.OrderBy(label => label.Key, StringComparer.Ordinal).Select(Label)],
        };
        var step = arguments.Count + 1;
        for (var i = 0; i < stages.Count; i++)
        {
            stages[i] = stages[i] with { FirstStep = step };
            step += 1 + stages[i].Instructions.Count;
        }

        return new Stages(arguments, stages, step - 1);
    }

    /// <summary>
    /// Returns the index of a stage by name or number; -1 if the name is unknown. A number is returned as is, even if
    /// no earlier stage has it. Of several stages with one name, the last one counts.
    /// </summary>
    public int Find(string name, int before)
    {
        var at = _named[name.ToLowerInvariant()].LastOrDefault(index => index < before, -1);
        return at < 0 && int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : at;
    }

    /// <summary>Returns the last stage and all stages it depends on, in order.</summary>
    /// <param name="expand">Expands the variables in the name of a base image.</param>
    /// <param name="isReplaced">Returns whether a named context takes the place of a stage; <c>null</c> if there are none.</param>
    public IReadOnlyList<int> RequiredStages(Func<string, string> expand, Func<string, bool>? isReplaced = null)
    {
        var needed = new SortedSet<int>();
        var open = new Stack<int>([List.Count - 1]);
        while (open.TryPop(out var at))
        {
            if (needed.Add(at))
            {
                var sources = List[at].Instructions.SelectMany(InstructionFlags.Sources).Append(expand(List[at].Base)).Distinct();
                sources = sources.Where(source => isReplaced?.Invoke(source) != true);
                sources.Select(source => Find(source, at)).Where(source => source >= 0 && source < at).ToList().ForEach(open.Push);
            }
        }

        return [.. needed];
    }

    /// <summary>Returns whether an instruction can change files, not only the configuration.</summary>
    public static bool ChangesFiles(Instruction instruction) => instruction.Name is "FROM" or "RUN" or "COPY" or "ADD" or "WORKDIR";

    private static Stage Begin(Instruction from, IReadOnlyList<Instruction> body, int index)
    {
        var words = from.Arguments.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries);
        var name = words switch
        {
            [_] => "",
            [_, var word, var given] when word.Equals("AS", StringComparison.OrdinalIgnoreCase) => given.ToLowerInvariant(),
            _ => throw DockerfileReader.ErrorAt(from.Line, "FROM requires either one or three arguments"),
        };
        if (name.Length > 0 && !StageName().IsMatch(name))
        {
            throw DockerfileReader.ErrorAt(
                from.Line,
                $"invalid name for build stage: \"{name}\", name can't start with a number or contain symbols"
            );
        }

        var platform = InstructionFlags.Read(from, "platform").GetValueOrDefault("platform", "");
        return new Stage(index, name, words[0], platform, from, body, 0);
    }

    /// <summary>Converts a --label option to an instruction, quoted to prevent expansion.</summary>
    private static Instruction Label(KeyValuePair<string, string> label)
    {
        var quoted = $"{Quote(label.Key)}={Quote(label.Value)}";
        return new Instruction("LABEL", $"LABEL {label.Key}={label.Value}", [], quoted, 0, 0, []);
    }

    private static string Quote(string text) => "'" + text.Replace("'", "'\"'\"'", StringComparison.Ordinal) + "'";

    [GeneratedRegex(@"^[a-z][a-z0-9_.-]*\z")]
    private static partial Regex StageName();
}
