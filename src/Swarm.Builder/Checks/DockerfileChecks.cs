using Swarm.Engine.Containers.Wire;
using Swarm.Images;
using Swarm.Images.Dockerfiles;
using Swarm.Images.Images;

namespace Swarm.Builder.Checks;

/// <summary>Lints a Dockerfile without building or fetching anything.</summary>
/// <param name="arguments">Build arguments of the client.</param>
/// <param name="isContext">Returns whether a named context of the client replaces the image.</param>
/// <param name="globals">Values of predefined platform arguments and of the ARGs before the first FROM.</param>
/// <param name="imageOf">Returns the configuration of a local image; <c>null</c> if it is not available.</param>
/// <param name="ignored">The .dockerignore of the context.</param>
internal sealed class DockerfileChecks(
    Dockerfile file,
    Stages stages,
    IReadOnlyDictionary<string, string?> arguments,
    Func<string, bool> isContext,
    IReadOnlyDictionary<string, string?> globals,
    Func<string, ContainerConfig?> imageOf,
    IgnoreList ignored
)
{
    private const string OptionsArgument = "BUILDKIT_DOCKERFILE_CHECK";

    private static readonly string[] Reserved = ["scratch", "context"];

    private readonly CheckOptions _options = CheckOptions.Parse(arguments.GetValueOrDefault(OptionsArgument) ?? file.Checks);
    private readonly List<BuildWarning> _found = [];
    private Dictionary<string, string?>? _defaults;

    /// <summary>The options of the instructions that have comments, by their first line.</summary>
    private Dictionary<int, CheckOptions> Commented =>
        field ??= file.Instructions.Where(one => one.Comment.Count > 0).ToDictionary(one => one.Line, one => _options.With(one.Comment));

    public IReadOnlyList<BuildWarning> Found => _found.FindAll(warning => Applies(warning.Rule, warning.Line));

    /// <summary>The error if warnings are configured to fail the build; <c>null</c> otherwise.</summary>
    public EngineException? Violation => ViolationOf(Found);

    /// <summary>
    /// Returns the platform of a local image; <c>null</c> if it is not available. A build does not set this, because it checks
    /// the images that it has resolved with <see cref="CheckBasePlatform"/>.
    /// </summary>
    public Func<string, ImagePlatform?> PlatformOf { get; init; } = static _ => null;

    /// <inheritdoc cref="Violation"/>
    public EngineException? ViolationOf(IReadOnlyList<BuildWarning> warnings) =>
        _options.AreErrors && warnings.Count > 0
            ? EngineException.BadRequest(
                $"lint violation found for rules: {string.Join(", ", warnings.Select(warning => warning.Rule.Name).Distinct())}"
            )
            : null;

    /// <summary>Returns the warning for a base image of another system or architecture; <c>null</c> if there is none.</summary>
    public BuildWarning? CheckBasePlatform(Stage stage, string name, ImagePlatform expected, ImagePlatform actual) =>
        expected.Fits(actual.Os, actual.Architecture) || !Applies(CheckRule.InvalidBaseImagePlatform, stage.From.Line)
            ? null
            : new BuildWarning(
                CheckRule.InvalidBaseImagePlatform,
                $"Base image {name} was pulled with platform \"{actual}\", expected \"{expected}\" for current build",
                stage.From.Line,
                stage.From.LastLine
            );

    /// <summary>Runs all checks. Returns the syntax error that stopped them, or <c>null</c>.</summary>
    /// <param name="wanted">Stages that will be built.</param>
    public EngineException? Run(IReadOnlyCollection<int> wanted)
    {
        foreach (var line in file.EmptyContinuations)
        {
            Add(CheckRule.NoEmptyContinuation, "Empty continuation line", line, line);
        }

        var names = new HashSet<string>();
        var checks = new List<StageChecks>();
        try
        {
            CheckCasing();
            foreach (var instruction in file.Instructions.Where(instruction => instruction.Name == "ARG"))
            {
                CheckDescription(instruction, Words.Split(instruction.Arguments, file.Escape).ConvertAll(EnvironmentEntries.NameOf));
            }

            foreach (var stage in stages.List)
            {
                CheckFrom(stage, isNew: stage.Name.Length == 0 || names.Add(stage.Name));
                var name = file.Expand(stage.Base, globals.GetValueOrDefault);
                var parent = stages.Find(name, stage.Index) is >= 0 and var at && at < stage.Index ? checks[at] : null;
                if (
                    parent is null
                    && stage.Platform.Length == 0
                    && !isContext(name)
                    && PlatformOf(name) is { } actual
                    && CheckBasePlatform(stage, name, ImagePlatform.Own, actual) is { } warning
                )
                {
                    _found.Add(warning);
                }

                checks.Add(
                    new StageChecks(
                        file,
                        arguments,
                        globals,
                        parent,
                        isContext(name) ? null : imageOf(name),
                        wanted.Contains(stage.Index) ? _found : []
                    )
                    {
                        Ignored = ignored,
                    }
                );
                checks[^1].Run(stage);
            }

            return null;
        }
        catch (EngineException e)
        {
            return e;
        }
    }

    private bool Applies(CheckRule rule, int line) => Commented.GetValueOrDefault(line, _options).Applies(rule);

    private void CheckCasing()
    {
        // Like BuildKit, ignore the ARGs before the first FROM.
        var instructions = file.Instructions.SkipWhile(instruction => instruction.Name == "ARG").ToList();
        var isLower =
            instructions.Count(one => KeywordOf(one).All(char.IsLower)) > instructions.Count(one => KeywordOf(one).All(char.IsUpper));
        foreach (var instruction in instructions)
        {
            if (!KeywordOf(instruction).All(isLower ? char.IsLower : char.IsUpper))
            {
                Add(
                    CheckRule.ConsistentInstructionCasing,
                    $"Command '{KeywordOf(instruction)}' should match the case of the command majority "
                        + $"({(isLower ? "lowercase" : "uppercase")})",
                    instruction
                );
            }

            if (instruction.Name == "MAINTAINER")
            {
                Add(CheckRule.MaintainerDeprecated, "Maintainer instruction is deprecated in favor of using label", instruction);
            }
        }
    }

    private void CheckFrom(Stage stage, bool isNew)
    {
        var from = KeywordOf(stage.From);
        if (stage.From.Arguments.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries) is [_, var keyword, var name])
        {
            if (name.Any(char.IsUpper))
            {
                Add(CheckRule.StageNameCasing, $"Stage name '{name}' should be lowercase", stage.From);
            }

            if ((from.All(char.IsLower) && !keyword.All(char.IsLower)) || (from.All(char.IsUpper) && !keyword.All(char.IsUpper)))
            {
                Add(CheckRule.FromAsCasing, $"'{keyword}' and '{from}' keywords' casing do not match", stage.From);
            }
        }

        if (Reserved.Contains(stage.Name))
        {
            Add(CheckRule.ReservedStageName, $"Stage name should not use the same name as reserved stage \"{stage.Name}\"", stage.From);
        }

        if (!isNew)
        {
            Add(CheckRule.DuplicateStageName, $"Duplicate stage name \"{stage.Name}\", stage names should be unique", stage.From);
        }

        CheckDescription(stage.From, stage.Name.Length > 0 ? [stage.Name] : []);
        CheckBase(stage);
        CheckPlatform(stage);
    }

    /// <param name="names">The stage or the arguments that the instruction defines.</param>
    private void CheckDescription(Instruction instruction, List<string> names)
    {
        var comment = instruction.Comment.LastOrDefault(line => !CheckOptions.IsComment(line));
        if (comment is not null && names.Count > 0 && !names.Contains(comment.Split(' ')[0]))
        {
            Add(
                CheckRule.InvalidDefinitionDescription,
                $"Comment for {instruction.Name} should follow the format: `# {(names is [var only] ? only : "<arg_key>")} <description>`",
                instruction
            );
        }
    }

    private void CheckBase(Stage stage)
    {
        foreach (var name in Variables.Unknown([stage.Base, stage.Platform], globals.GetValueOrDefault, globals.ContainsKey, file))
        {
            Suggestion.Pay(name, globals.Count, file.Budget);
            Add(
                CheckRule.UndefinedArgInFrom,
                $"FROM argument '{name}' is not declared{Suggestion.For(name, [.. globals.Keys])}",
                stage.From
            );
        }

        var defaults = _defaults ??= Defaults();
        if (ImageReference.TryParse(file.Expand(stage.Base, defaults.GetValueOrDefault), out _) is null)
        {
            Add(
                CheckRule.InvalidDefaultArgInFrom,
                $"Default value for ARG {stage.Base} results in empty or invalid base image name",
                stage.From
            );
        }
    }

    /// <summary>Returns the values that the global arguments would have without those of the client.</summary>
    private Dictionary<string, string?> Defaults()
    {
        var defaults = globals.Where(pair => !arguments.ContainsKey(pair.Key)).ToDictionary();
        foreach (var argument in stages.Arguments)
        {
            foreach (var (name, value) in BuildArguments.Read(argument, defaults.GetValueOrDefault, static _ => false, file))
            {
                defaults[name] = value ?? defaults.GetValueOrDefault(name);
            }
        }

        return defaults;
    }

    private void CheckPlatform(Stage stage)
    {
        if (stage.Platform is "$TARGETPLATFORM" or "${TARGETPLATFORM}")
        {
            Add(
                CheckRule.RedundantTargetPlatform,
                $"Setting platform to predefined {stage.Platform} in FROM is redundant as this is the default behavior",
                stage.From
            );
        }

        // A stage named after a platform uses it on purpose.
        if (
            stage.Platform.Length > 0
            && !stage.Platform.Contains('$')
            && !stage.Platform.Split('/').Take(2).Any(part => stage.Name.Contains(part, StringComparison.Ordinal))
        )
        {
            Add(
                CheckRule.FromPlatformFlagConstDisallowed,
                $"FROM --platform flag should not use constant value \"{stage.Platform}\"",
                stage.From
            );
        }
    }

    private static string KeywordOf(Instruction instruction) => instruction.Original[..instruction.Name.Length];

    private void Add(CheckRule rule, string detail, Instruction at) => Add(rule, detail, at.Line, at.LastLine);

    private void Add(CheckRule rule, string detail, int line, int lastLine) => _found.Add(new BuildWarning(rule, detail, line, lastLine));
}
