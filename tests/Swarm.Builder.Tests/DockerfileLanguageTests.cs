using Swarm.Images;
using Swarm.Images.Dockerfiles;

namespace Swarm.Builder.Tests;

/// <summary>Syntax lines, here-documents, options of checks and outlines.</summary>
public sealed class DockerfileLanguageTests
{
    private static readonly Dictionary<string, string?> NoArguments = [];

    [Theory]
    [InlineData("# syntax=docker/dockerfile:1")]
    [InlineData("#syntax = docker.io/docker/dockerfile:1.20.0-labs@sha256:abc123\r")]
    [InlineData("# syntax=docker/dockerfile-upstream:master")]
    [InlineData("# syntax=docker/dockerfile:experimental")]
    [InlineData("# syntax=mirror.example:5000/dockerfile")]
    [InlineData("# a comment ends the directives\n# syntax=other/frontend")]
    public void Dockerfile_frontends_are_accepted(string head) => DockerfileSyntax.Check(head + "\nFROM scratch\n", NoArguments);

    [Theory]
    [InlineData("# syntax=edrevo/dockerfile-plus\nFROM scratch", "edrevo/dockerfile-plus", 1)]
    [InlineData("# escape=`\n# SYNTAX=docker/dockerfile:2.1 --flag\nFROM scratch", "docker/dockerfile:2.1", 2)]
    [InlineData("#!/usr/bin/env build\n# syntax=other/yaml\nname: x", "other/yaml", 2)]
    [InlineData("// syntax=other/go\npackage main", "other/go", 1)]
    [InlineData("{ \"syntax\": \"other/json\" }", "other/json", 1)]
    public void Other_frontends_are_refused(string text, string frontend, int line)
    {
        var error = Assert.Throws<EngineException>(() => DockerfileSyntax.Check(text, NoArguments));
        Assert.StartsWith($"unsupported frontend {frontend}: ", error.Message, StringComparison.Ordinal);
        Assert.Equal((501, line), (error.Status, Assert.IsType<LineError>(error.InnerException).Line));
    }

    [Fact]
    public async Task Syntax_line_counts_only_for_BuildKit_s_clients_without_the_build_argument()
    {
        using var fixture = await BuildFixture.OpenAsync();
        const string text = "# syntax=other/frontend\nFROM busybox\n";
        var options = new BuildOptions { Session = new FakeSession() };
        Assert.Equal(501, (await fixture.GetErrorAsync(text, options)).Status);
        await fixture.BuildAsync(text);
        await fixture.BuildAsync(
            text,
            options with
            {
                Arguments = new Dictionary<string, string?> { ["BUILDKIT_SYNTAX"] = "docker/dockerfile:1" },
            }
        );
    }

    [Theory]
    [InlineData("cat << EOF >f\n$a\nEOF", "EOF", false)]
    [InlineData("cat <<- 'EOF'\n\t$a\n\tEOF", "EOF", true)]
    [InlineData("cat 3<<\"THE END\"\n$a\nTHE END", "THE END", true)]
    [InlineData("cat <<E'O'F\n$a\nEOF", "EOF", true)]
    [InlineData("echo $((1 << 2)) <<!\n$a\n!", "!", false)]
    public void Here_documents_take_any_word_as_their_delimiter(string arguments, string name, bool isLiteral) =>
        Assert.Equal(
            [new HereDocument(name, "$a\n", isLiteral)],
            Assert.Single(DockerfileReader.Read($"RUN {arguments}\n").Instructions).Documents
        );

    [Theory]
    [InlineData("echo $((1 << 2))")]
    [InlineData("cat <<< EOF")]
    [InlineData("echo '<< EOF'")]
    public void Other_uses_of_the_operator_open_no_here_document(string arguments) =>
        Assert.Equal(2, DockerfileReader.Read($"RUN {arguments}\nRUN true\n").Instructions.Count);

    [Fact]
    public async Task Here_documents_are_copied_and_run_as_scripts()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var image = await fixture.BuildAsync(
            "FROM busybox\nENV a=1\nCOPY << one <<\"$two\" /d/\n$a\none\n$a\n$two\nRUN << 'a b'\n#!/bin/sh\necho $0 >/name\na b\n"
        );
        Assert.Equal("1\n$a\n/dev/pipes/a_b", fixture.Run(image, "cat /d/one '/d/$two' /name"));
        Assert.Equal("2", fixture.Run(await fixture.BuildAsync("FROM busybox\nRUN <<E\n#!/bin/sh\necho 2 >/n\nE\n"), "cat /n"));
        Assert.Equal("3", fixture.Run(await fixture.BuildAsync("FROM busybox\nRUN <<E\n#!/bin/sh\necho 3 >/n\nE\n"), "cat /n"));
        Assert.EndsWith("cannot accept a heredoc as a destination", (await fixture.GetErrorAsync("FROM busybox\nCOPY a <<E\nE\n")).Message);
    }

    [Fact]
    public async Task Experimental_checks_apply_where_they_are_enabled()
    {
        using var fixture = await BuildFixture.OpenAsync();
        const string text = """

            # about something else
            FROM scratch AS a
            # b is described
            ARG b KEY_FILE
            # a remark
            #
            ARG c
            # about neither
            ARG d e
            COPY ./secret/file other /
            COPY --from=busybox secret /
            # check=skip=SecretsUsedInArgOrEnv because it is public
            ENV TOKEN=1
            ENV DB_PSW=1
            """;
        const string secret = "15: Do not use ARG or ENV instructions for sensitive data (ENV \"DB_PSW\")",
            ignored = "11: Attempting to Copy file \"secret/file\" that is excluded by .dockerignore";
        Assert.Equal([secret], Warnings(""));
        Assert.Equal([ignored], Warnings("# check=skip=all;experimental=CopyIgnoredFile"));
        Assert.Equal(
            [
                "10: Comment for ARG should follow the format: `# <arg_key> <description>`",
                "3: Comment for FROM should follow the format: `# a <description>`",
                ignored,
                secret,
            ],
            Warnings("# check=experimental=all")
        );

        IEnumerable<string> Warnings(string head) =>
            fixture
                .Builder()
                .Describe(new BuildOptions { DockerfileText = head + text, Ignored = IgnoreList.Parse("secret") })
                .Warnings.Select(warning => $"{warning.Line}: {warning.Detail}");
    }

    [Fact]
    public async Task Outline_lists_what_the_target_and_its_stages_take()
    {
        using var fixture = await BuildFixture.OpenAsync();
        const string text = """
            ARG NAME=busy UNUSED=1
            # BASE is the base image
            ARG BASE=${NAME}box
            ARG SHARED=s
            FROM $BASE AS tools
            ARG SHARED TARGETARCH
            RUN --mount=type=secret,id=token-$SHARED --mount=type=ssh,required true
            FROM scratch AS other
            ARG OTHER
            RUN --mount=type=secret,id=other true
            # made is the result
            FROM scratch AS made
            # WHO is greeted
            ARG WHO=world
            RUN --mount=from=tools,target=/t --mount=type=secret,target=/etc/key,required true
            FROM scratch
            ARG LATER
            """;
        var outline = fixture
            .Builder()
            .Describe(
                new BuildOptions
                {
                    DockerfileText = text,
                    Target = "made",
                    Arguments = new Dictionary<string, string?> { ["WHO"] = "me" },
                }
            )
            .Outline!();
        Assert.Equal(("made", "is the result"), (outline.Target.Name, outline.Target.Description));
        Assert.Equal(
            ["1 NAME=busy ", "3 BASE=busybox is the base image", "4 SHARED=s ", "14 WHO=me is greeted"],
            outline.Arguments.Select(argument => $"{argument.Line} {argument.Name}={argument.Value} {argument.Description}")
        );
        Assert.Equal([new("token-s", false, 7, 7), new("key", true, 15, 15)], outline.Secrets);
        Assert.Equal([new("default", true, 7, 7)], outline.Agents);
    }
}
