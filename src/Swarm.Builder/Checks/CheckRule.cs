using System.Text.RegularExpressions;

namespace Swarm.Builder.Checks;

/// <summary>A Dockerfile lint rule. Names and texts are those of Docker's "Build checks" documentation.</summary>
public sealed partial record CheckRule(string Name, string Description)
{
    internal static readonly CheckRule StageNameCasing = new(nameof(StageNameCasing), "Stage names should be lowercase"),
        FromAsCasing = new(nameof(FromAsCasing), "The 'as' keyword should match the case of the 'from' keyword"),
        NoEmptyContinuation = new(nameof(NoEmptyContinuation), "Empty continuation lines will become errors in a future release"),
        ConsistentInstructionCasing =
            new(
                nameof(ConsistentInstructionCasing),
                "All commands within the Dockerfile should use the same casing (either upper or lower)"
            ),
        DuplicateStageName = new(nameof(DuplicateStageName), "Stage names should be unique"),
        ReservedStageName = new(nameof(ReservedStageName), "Reserved words should not be used as stage names"),
        JSONArgsRecommended =
            new(
                nameof(JSONArgsRecommended),
                "JSON arguments recommended for ENTRYPOINT/CMD to prevent unintended behavior related to OS signals"
            ),
        MaintainerDeprecated =
            new(nameof(MaintainerDeprecated), "The MAINTAINER instruction is deprecated, use a label instead to define an image author"),
        UndefinedArgInFrom = new(nameof(UndefinedArgInFrom), "FROM command must use declared ARGs"),
        WorkdirRelativePath =
            new(
                nameof(WorkdirRelativePath),
                "Relative workdir without an absolute workdir declared within the build can have unexpected results if the "
                    + "base image changes"
            ),
        UndefinedVar = new(nameof(UndefinedVar), "Variables should be defined before their use"),
        MultipleInstructionsDisallowed =
            new(nameof(MultipleInstructionsDisallowed), "Multiple instructions of the same type should not be used in the same stage"),
        LegacyKeyValueFormat = new(nameof(LegacyKeyValueFormat), "Legacy key/value format with whitespace separator should not be used"),
        InvalidBaseImagePlatform = new(nameof(InvalidBaseImagePlatform), "Base image platform does not match expected target platform"),
        RedundantTargetPlatform =
            new(
                nameof(RedundantTargetPlatform),
                "Setting platform to predefined $TARGETPLATFORM in FROM is redundant as this is the default behavior"
            ),
        SecretsUsedInArgOrEnv = new(nameof(SecretsUsedInArgOrEnv), "Sensitive data should not be used in the ARG or ENV commands"),
        InvalidDefaultArgInFrom =
            new(nameof(InvalidDefaultArgInFrom), "Default value for global ARG results in an empty or invalid base image name"),
        FromPlatformFlagConstDisallowed =
            new(nameof(FromPlatformFlagConstDisallowed), "FROM --platform flag should not use a constant value"),
        ExposeProtoCasing = new(nameof(ExposeProtoCasing), "Protocol in EXPOSE instruction should be lowercase"),
        ExposeInvalidFormat =
            new(
                nameof(ExposeInvalidFormat),
                "IP address and host-port mapping should not be used in EXPOSE instruction. This will become an error in a future release"
            );

    internal static readonly CheckRule CopyIgnoredFile =
            new(nameof(CopyIgnoredFile), "Attempting to Copy file that is excluded by .dockerignore") { IsExperimental = true },
        InvalidDefinitionDescription =
            new(
                nameof(InvalidDefinitionDescription),
                "Comment for build stage or argument should follow the format: `# <arg/stage name> <description>`. If this is not "
                    + "intended to be a description comment, add an empty line or comment between the instruction and the comment."
            )
            {
                IsExperimental = true,
            };

    /// <summary>The rule applies only where `# check=experimental=` names it.</summary>
    public bool IsExperimental { get; private init; }

    /// <summary>Documentation of the rule.</summary>
    public string Url => $"https://docs.docker.com/go/dockerfile/rule/{NewWord().Replace(Name, "-").ToLowerInvariant()}/";

    [GeneratedRegex("(?<=[a-z])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])")]
    private static partial Regex NewWord();
}

/// <param name="Detail">Description of the specific violation.</param>
/// <param name="Line">First line of the instruction in the Dockerfile, starting at 1.</param>
/// <param name="LastLine">Last line of the instruction.</param>
public sealed record BuildWarning(CheckRule Rule, string Detail, int Line, int LastLine);
