using Swarm.Builder.Checks;
using Swarm.Engine.Containers.Wire;
using Swarm.Images.Images;

namespace Swarm.Builder.Tests;

/// <summary>The warnings of `docker build --check`.</summary>
public sealed class DockerfileChecksTests
{
    [Theory]
    [InlineData("FROM scratch AS Up", "StageNameCasing 1: Stage name 'Up' should be lowercase")]
    [InlineData("FROM scratch as a", "FromAsCasing 1: 'as' and 'FROM' keywords' casing do not match")]
    [InlineData("from scratch AS a", "FromAsCasing 1: 'AS' and 'from' keywords' casing do not match")]
    [InlineData("FROM scratch\nCOPY a \\\n\nb", "NoEmptyContinuation 4: Empty continuation line")]
    [InlineData(
        "FROM scratch\ncopy a b\nCOPY a b",
        "ConsistentInstructionCasing 2: Command 'copy' should match the case of the command majority (uppercase)"
    )]
    [InlineData(
        "From scratch as a\nfrom a",
        "ConsistentInstructionCasing 1: Command 'From' should match the case of the command majority (lowercase)"
    )]
    [InlineData("FROM scratch AS context", "ReservedStageName 1: Stage name should not use the same name as reserved stage \"context\"")]
    [InlineData("FROM scratch AS b\nFROM scratch AS b", "DuplicateStageName 2: Duplicate stage name \"b\", stage names should be unique")]
    [InlineData(
        "FROM scratch\nCMD x",
        "JSONArgsRecommended 2: JSON arguments recommended for CMD to prevent unintended behavior related to OS signals"
    )]
    [InlineData("FROM scratch AS a\nSHELL [\"/s\"]\nFROM a\nENTRYPOINT x")]
    [InlineData("FROM scratch\nMAINTAINER me", "MaintainerDeprecated 2: Maintainer instruction is deprecated in favor of using label")]
    [InlineData(
        "FROM --platform=$BULIDPLATFORM scratch",
        "UndefinedArgInFrom 1: FROM argument 'BULIDPLATFORM' is not declared (did you mean BUILDPLATFORM?)"
    )]
    [InlineData(
        "ARG tag\nFROM busybox:$tag",
        "InvalidDefaultArgInFrom 2: Default value for ARG busybox:$tag results in empty or invalid base image name"
    )]
    [InlineData(
        "FROM --platform=${TARGETPLATFORM} scratch",
        "RedundantTargetPlatform 1: Setting platform to predefined ${TARGETPLATFORM} in FROM is redundant as this is the default behavior"
    )]
    [InlineData(
        "FROM --platform=linux/amd64 scratch",
        "FromPlatformFlagConstDisallowed 1: FROM --platform flag should not use constant value \"linux/amd64\""
    )]
    [InlineData("FROM --platform=linux/amd64 scratch AS on_amd64")]
    [InlineData(
        "FROM scratch\nWORKDIR app/",
        "WorkdirRelativePath 2: Relative workdir \"app/\" can have unexpected results if the base image changes"
    )]
    [InlineData("FROM scratch AS a\nWORKDIR /app\nFROM a\nWORKDIR sub")]
    [InlineData("FROM scratch\nCOPY $foo .", "UndefinedVar 2: Usage of undefined variable '$foo'")]
    [InlineData("FROM scratch\nENV PATH=$PAHT:/x", "UndefinedVar 2: Usage of undefined variable '$PAHT' (did you mean $PATH?)")]
    [InlineData("FROM scratch AS a\nARG foo\nFROM a\nCOPY $foo .\nRUN echo $bar")]
    [InlineData("FROM not-here\nCOPY $foo .")]
    [InlineData(
        "FROM scratch\nCMD [\"a\"]\nRUN b\nCMD [\"c\"]",
        "MultipleInstructionsDisallowed 2: Multiple CMD instructions should not be used in the same stage because only the "
            + "last one will be used"
    )]
    [InlineData(
        "FROM scratch\nLABEL key value",
        "LegacyKeyValueFormat 2: \"LABEL key=value\" should be used instead of legacy \"LABEL key value\" format"
    )]
    [InlineData(
        "FROM scratch\nENV apikey=b sun=foo PUBLIC_KEY=",
        "SecretsUsedInArgOrEnv 2: Do not use ARG or ENV instructions for sensitive data (ENV \"apikey\")"
    )]
    [InlineData(
        "FROM scratch\nARG github_TOKEN",
        "SecretsUsedInArgOrEnv 2: Do not use ARG or ENV instructions for sensitive data (ARG \"github_TOKEN\")"
    )]
    [InlineData(
        "FROM scratch\nEXPOSE 80/TCP 81/udp",
        "ExposeProtoCasing 2: Defined protocol '80/TCP' in EXPOSE instruction should be lowercase"
    )]
    [InlineData(
        "FROM scratch\nEXPOSE 5000:5000",
        "ExposeInvalidFormat 2: EXPOSE instruction should not define an IP address or host-port mapping, found '5000:5000'"
    )]
    [InlineData("# check=skip=FromAsCasing\nFROM scratch as a")]
    [InlineData("# check=skip=all\nFROM scratch as A")]
    public async Task Checks_report_warnings(string dockerfile, params string[] warnings)
    {
        using var fixture = await BuildFixture.OpenAsync();
        var report = fixture.Builder().Describe(new BuildOptions { DockerfileText = dockerfile });
        Assert.Null(report.Failure);
        Assert.Equal(warnings, report.Warnings.Select(warning => $"{warning.Rule.Name} {warning.Line}: {warning.Detail}"));
    }

    [Fact]
    public async Task Build_reports_warnings_and_fails_if_configured()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var session = new FakeSession();
        var options = new BuildOptions { Session = session };
        await fixture.BuildAsync("FROM busybox AS unused\nCMD x\nFROM busybox\nENTRYPOINT x\n", options);
        Assert.Equal(
            "JSONArgsRecommended 4: JSON arguments recommended for ENTRYPOINT to prevent unintended behavior related to OS signals",
            Assert.Single(session.Warnings)
        );
        var error = await fixture.GetErrorAsync("# check=error=true\nFROM busybox as a\nRUN exit 1\n", options);
        Assert.Equal("lint violation found for rules: FromAsCasing", error.Message);
        await fixture.BuildAsync(
            "# check=error=true\nFROM busybox as a\n",
            options with
            {
                Arguments = new Dictionary<string, string?> { ["BUILDKIT_DOCKERFILE_CHECK"] = "skip=all" },
            }
        );
    }

    [Fact]
    public async Task Checks_accept_images_with_duplicate_variables()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var image = await fixture.Images.Images.CommitAsync(
            new ImageCommit
            {
                Config = new ContainerConfig { Env = ["A=1", "A=2"] },
                CreatedBy = "x",
            },
            default
        );
        Assert.Empty(fixture.Builder().Describe(new BuildOptions { DockerfileText = $"FROM {image.Id}\nLABEL a=$A\n" }).Warnings);
    }

    /// <summary>Linting random input returns warnings or a syntax error, but never throws.</summary>
    [Fact]
    public async Task Checks_never_throw()
    {
        const int seed = 2312,
            rounds = 20_000;
        string[] pieces =
        [
            "FROM ",
            "busybox",
            " AS ",
            "a",
            "\n",
            "ARG ",
            "ENV ",
            "x=",
            "$x",
            "${x:-",
            "}",
            "\"",
            "'",
            "\\",
            "\\\n",
            "EXPOSE ",
            "80/TCP",
            ":",
            "WORKDIR ",
            "/",
            "CMD ",
            "[",
            "\"b\"",
            "]",
            "HEALTHCHECK ",
            "NONE",
            "LABEL ",
            "COPY ",
            "--from=",
            "<<EOF",
            "EOF\n",
            "SHELL ",
            "USER ",
            "ONBUILD ",
            "# check=",
            "skip=all",
            ";",
            "--platform=",
            "VOLUME ",
            "STOPSIGNAL ",
            " ",
            "\t",
            "\0",
            "\u00e4",
        ];
        using var fixture = await BuildFixture.OpenAsync();
        var (random, builder) = (new Random(seed), fixture.Builder());
        for (var round = 0; round < rounds; round++)
        {
            var text =
                "FROM busybox\n" + string.Concat(Enumerable.Range(0, random.Next(1, 12)).Select(_ => pieces[random.Next(pieces.Length)]));
            var failure = Record.Exception(() => builder.Describe(new BuildOptions { DockerfileText = text }));
            Assert.True(failure is null, $"{text}\n{failure}");
        }
    }

    [Fact]
    public async Task Syntax_error_includes_the_line_number()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var report = fixture.Builder().Describe(new BuildOptions { DockerfileText = "FROM scratch\nBAD x\n" });
        Assert.Equal(
            (2, "dockerfile parse error on line 2: unknown instruction: BAD (did you mean ADD?)"),
            (report.FailedLine, report.Failure!.Message)
        );
    }

    [Fact]
    public async Task Stage_description_is_taken_from_its_comment()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var report = fixture
            .Builder()
            .Describe(new BuildOptions { DockerfileText = "# build makes it\nFROM scratch AS build\n# something else\n\nFROM build\n" });
        Assert.Equal([new BuildTarget("build", "makes it", "scratch", "", 2), new BuildTarget("", "", "build", "", 5)], report.Targets);
    }

    [Fact]
    public void Rule_links_to_its_documentation() =>
        Assert.Equal("https://docs.docker.com/go/dockerfile/rule/json-args-recommended/", CheckRule.JSONArgsRecommended.Url);

    [Fact]
    public async Task Stage_inherits_arguments_of_its_base_stage_in_BuildKit_only()
    {
        using var fixture = await BuildFixture.OpenAsync();
        const string dockerfile = "FROM busybox AS a\nARG text=one\nFROM a\nRUN echo \"($text)\" >/x\n";
        Assert.Equal(
            "(one)",
            fixture.Run(await fixture.BuildAsync(dockerfile, new BuildOptions { Session = new FakeSession() }), "cat /x")
        );
        Assert.Equal("()", fixture.Run(await fixture.BuildAsync(dockerfile), "cat /x"));
    }
}
