using System.Text.RegularExpressions;
using Swarm.Engine.Containers.Wire;
using Swarm.Images;
using Swarm.Images.Dockerfiles;

namespace Swarm.Builder.Checks;

/// <summary>Lints one stage of a Dockerfile by applying its instructions to a configuration.</summary>
/// <param name="parent">The stage it is based on; <c>null</c> if it is based on an image.</param>
/// <param name="found">Collects the warnings.</param>
/// <param name="image">Configuration of the base image; <c>null</c> if the image is not local, so that its variables are unknown.</param>
internal sealed partial class StageChecks(
    Dockerfile file,
    IReadOnlyDictionary<string, string?> arguments,
    IReadOnlyDictionary<string, string?> globals,
    StageChecks? parent,
    ContainerConfig? image,
    List<BuildWarning> found
)
{
    private static readonly HashSet<string> Expanded =
    [
        "ADD",
        "ARG",
        "COPY",
        "ENV",
        "EXPOSE",
        "LABEL",
        "STOPSIGNAL",
        "USER",
        "VOLUME",
        "WORKDIR",
    ];

    private readonly ConfigEditor _editor = new(new BuildArguments(arguments, globals) { IsBuildKit = true }, file)
    {
        Config = parent?._editor.Config ?? image ?? new ContainerConfig(),
    };
    private readonly Dictionary<string, Instruction> _last = [];
    private readonly bool _knowsBase = parent?._knowsBase ?? image is not null;
    private bool _hasWorkdir = parent?._hasWorkdir ?? false;

    /// <summary>The .dockerignore of the context.</summary>
    public required IgnoreList Ignored { get; init; }

    /// <exception cref="EngineException">400: an instruction is malformed.</exception>
    public void Run(Stage stage)
    {
        if (parent is not null)
        {
            _editor.Arguments.Inherit(parent._editor.Arguments, file.Budget);
        }

        // Labels added by the build options have no line number.
        foreach (var instruction in stage.Instructions.Where(instruction => instruction.Line > 0))
        {
            CheckVariables(instruction);
            Check(instruction);
            if (instruction.Name is not ("ADD" or "COPY" or "RUN"))
            {
                _editor.Change(instruction);
            }
        }
    }

    private void CheckVariables(Instruction instruction)
    {
        if (!_knowsBase || !Expanded.Contains(instruction.Name))
        {
            return;
        }

        // Defaults of ARGs that the client sets are not checked.
        var words = instruction
            .Flags.Concat(Words.JsonOrSplit(instruction, file.Escape))
            .Where(word => instruction.Name != "ARG" || !_editor.Arguments.IsOverridden(word.Split('=', 2)[0]));
        foreach (var name in UnknownIn(words, instruction.Name == "ARG").Where(name => !BuildArguments.IsPredefined(name)))
        {
            string[] known = [.. (_editor.Config.Env ?? []).Select(EnvironmentEntries.NameOf), .. _editor.Arguments.Declared];
            file.Budget.Step(known.Sum(other => (long)other.Length));
            Suggestion.Pay(name, known.Length, file.Budget);
            var suggestion = Suggestion.Nearest(name, known);
            Add(
                CheckRule.UndefinedVar,
                $"Usage of undefined variable '${name}'{(suggestion.Length > 0 ? $" (did you mean ${suggestion}?)" : "")}",
                instruction
            );
        }
    }

    /// <param name="declares">Each word declares an argument that the next ones can use.</param>
    private SortedSet<string> UnknownIn(IEnumerable<string> words, bool declares)
    {
        var unknown = new SortedSet<string>(StringComparer.Ordinal);
        var before = new Dictionary<string, string>();
        foreach (var word in words)
        {
            unknown.UnionWith(Variables.Unknown([word], Lookup, _editor.Arguments.IsDeclared, file));
            if (declares)
            {
                before.TryAdd(EnvironmentEntries.NameOf(word), word);
            }
        }

        return unknown;

        string? Lookup(string name) => _editor.Lookup(name) ?? before.GetValueOrDefault(name);
    }

    private void Check(Instruction instruction)
    {
        switch (instruction.Name)
        {
            case "CMD" or "ENTRYPOINT":
                CheckRepeated(instruction);
                if (Words.Json(instruction.Arguments) is null && _editor.Config.Shell is not { Count: > 0 })
                {
                    Add(
                        CheckRule.JSONArgsRecommended,
                        $"JSON arguments recommended for {instruction.Name} to prevent unintended behavior related to OS signals",
                        instruction
                    );
                }

                break;
            case "ADD" or "COPY" when !InstructionFlags.All(instruction, "from").Any():
                CheckSources(instruction);
                break;
            case "HEALTHCHECK":
                CheckRepeated(instruction);
                break;
            case "ARG" or "ENV" or "LABEL":
                CheckPairs(instruction);
                break;
            case "WORKDIR":
                var path = _editor.Expand(instruction.Arguments);
                if (!_hasWorkdir && !path.StartsWith('/'))
                {
                    Add(
                        CheckRule.WorkdirRelativePath,
                        $"Relative workdir \"{path}\" can have unexpected results if the base image changes",
                        instruction
                    );
                }

                _hasWorkdir = true;
                break;
            case "EXPOSE":
                Words.Split(_editor.Expand(instruction.Arguments), file.Escape).ForEach(port => CheckPort(port, instruction));
                break;
        }
    }

    /// <summary>Warns about ignored sources. With a pattern that re-includes files, an ignored folder may still have some.</summary>
    private void CheckSources(Instruction instruction)
    {
        file.Budget.Step(4L * Ignored.Lines.Count);
        if (Ignored.IsEmpty || Ignored.Lines.Any(line => line.StartsWith('!')))
        {
            return;
        }

        var ignoresAll = Ignored.Lines.Any(line => line is "*" or "**" or "**/*");
        var words = Words.Json(instruction.Arguments) ?? HereDocumentWords.Split(instruction.Arguments, file.Escape);
        foreach (var source in words.SkipLast(1).Where(word => HereDocumentWords.Parse(word) is null).Select(_editor.Expand))
        {
            var path = InstructionPath.Resolve("/", source)[1..];
            var isIgnored = path.Length > 0 ? Ignored.Excludes(path, file.Budget) : ignoresAll;
            if (isIgnored && !source.Contains(':'))
            {
                Add(
                    CheckRule.CopyIgnoredFile,
                    $"Attempting to {(instruction.Name == "ADD" ? "Add" : "Copy")} file \"{(path.Length > 0 ? path : ".")}\" that is "
                        + "excluded by .dockerignore",
                    instruction
                );
            }
        }
    }

    /// <summary>Warns about a previous instruction that this one overrides.</summary>
    private void CheckRepeated(Instruction instruction)
    {
        if (_last.TryGetValue(instruction.Name, out var before))
        {
            Add(
                CheckRule.MultipleInstructionsDisallowed,
                $"Multiple {instruction.Name} instructions should not be used in the same stage because only the last one will be used",
                before
            );
        }

        _last[instruction.Name] = instruction;
    }

    private void CheckPairs(Instruction instruction)
    {
        var words = Words.Split(instruction.Arguments, file.Escape);
        var isLegacy = instruction.Name != "ARG" && words is [var first, ..] && !first.Contains('=');
        if (isLegacy)
        {
            Add(
                CheckRule.LegacyKeyValueFormat,
                $"\"{instruction.Name} key=value\" should be used instead of legacy \"{instruction.Name} key value\" format",
                instruction
            );
        }

        foreach (
            var name in words
                .Take(isLegacy ? 1 : words.Count)
                .Select(word => word.Split('=', 2)[0])
                .Where(name => instruction.Name != "LABEL" && Secret().IsMatch(name) && !Harmless().IsMatch(name))
        )
        {
            Add(
                CheckRule.SecretsUsedInArgOrEnv,
                $"Do not use ARG or ENV instructions for sensitive data ({instruction.Name} \"{name}\")",
                instruction
            );
        }
    }

    private void CheckPort(string port, Instruction instruction)
    {
        if (port.Split('/', 2) is [_, var protocol] && protocol.Any(char.IsUpper))
        {
            Add(CheckRule.ExposeProtoCasing, $"Defined protocol '{port}' in EXPOSE instruction should be lowercase", instruction);
        }

        if (port.Contains(':'))
        {
            Add(
                CheckRule.ExposeInvalidFormat,
                $"EXPOSE instruction should not define an IP address or host-port mapping, found '{port}'",
                instruction
            );
        }
    }

    private void Add(CheckRule rule, string detail, Instruction at)
    {
        BuildWarnings.Pay(detail, file.Budget);
        found.Add(new BuildWarning(rule, detail, at.Line, at.LastLine));
    }

    [GeneratedRegex(@"(?:_|^)(?:apikey|auth|credentials?|key|password|pword|passwd|psw|secret|token)(?:_|\z)", RegexOptions.IgnoreCase)]
    private static partial Regex Secret();

    [GeneratedRegex(@"(?:_|^)(?:public|file|version)(?:_|\z)", RegexOptions.IgnoreCase)]
    private static partial Regex Harmless();
}
