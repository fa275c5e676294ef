using System.Text;
using Swarm.Images.Archives;

namespace Swarm.Builder.Tests;

/// <summary>
/// Instructions that BuildKit and the classic builder do differently. The classic builds come first, so the others would
/// take their results from the cache if the cache did not distinguish them.
/// </summary>
public sealed class BuilderDifferenceTests
{
    /// <summary>The user svc has the id 100 and the group 65533. The group svc has the id 500.</summary>
    private const string Users = "RUN echo svc:x:100:65533::/:/bin/sh > /etc/passwd; echo svc:x:500: > /etc/group\n";

    private static BuildOptions BuildKit => new() { Session = new FakeSession() };

    [Fact]
    public async Task Only_BuildKit_keeps_what_a_command_writes_below_a_volume()
    {
        using var fixture = await BuildFixture.OpenAsync();
        const string dockerfile = "FROM busybox\nRUN mkdir /data\nVOLUME /data\nRUN echo kept > /data/x\n";
        Assert.Equal("", fixture.Run(await fixture.BuildAsync(dockerfile), "ls /data"));
        var image = await fixture.BuildAsync(dockerfile + "RUN cat /data/x > /seen\n", BuildKit);
        Assert.Equal("kept kept", fixture.Run(image, "echo $(cat /data/x /seen)"));
    }

    [Fact]
    public async Task Only_BuildKit_creates_the_working_directory_for_the_current_user()
    {
        using var fixture = await BuildFixture.OpenAsync();
        const string dockerfile =
            $"FROM busybox\nWORKDIR /root-s\n{Users}USER svc\nWORKDIR /a/b\nUSER svc:7\nWORKDIR /c\nUSER unknown\nWORKDIR /d\n";
        const string owners = "echo $(stat -c %u:%g /root-s /a /a/b /c /d)";
        Assert.Equal("0:0 0:0 0:0 0:0 0:0", fixture.Run(await fixture.BuildAsync(dockerfile), owners));
        Assert.Equal("0:0 100:65533 100:65533 100:7 0:0", fixture.Run(await fixture.BuildAsync(dockerfile, BuildKit), owners));
    }

    [Fact]
    public async Task Copy_for_a_user_takes_the_group_of_that_name_or_with_BuildKit_the_user_s_own()
    {
        using var fixture = await BuildFixture.OpenAsync();
        fixture.File("f", "f");
        const string dockerfile = $"FROM busybox\n{Users}COPY --chown=svc f /1\n";
        Assert.Equal("100:500", fixture.Run(await fixture.BuildAsync(dockerfile), "stat -c %u:%g /1"));
        var image = await fixture.BuildAsync(
            dockerfile + "COPY --chown=svc:svc f /2\nCOPY --chown=100 f /3\nCOPY --chown=svc:7 f /4\nCOPY --chown=root f /5\n",
            BuildKit
        );
        Assert.Equal("100:65533 100:500 100:100 100:7 0:0", fixture.Run(image, "echo $(stat -c %u:%g /1 /2 /3 /4 /5)"));
    }

    [Theory]
    [InlineData("other", "0:0")]
    [InlineData("other:svc", "0:500")]
    [InlineData("svc:other", "100:65533")]
    public async Task Only_BuildKit_ignores_unknown_names_of_an_owner_and_warns(string owner, string ids)
    {
        using var fixture = await BuildFixture.OpenAsync();
        var dockerfile = $"FROM busybox\n{Users}COPY --chown={owner} f /\n";
        var session = new FakeSession();
        var image = await fixture.File("f", "f").BuildAsync(dockerfile, new BuildOptions { Session = session });
        Assert.Equal(ids, fixture.Run(image, "stat -c %u:%g /f"));
        Assert.Contains($"warning: --chown={owner} names", session.Output.ToString(), StringComparison.Ordinal);
        Assert.Contains("unable to find", (await fixture.GetErrorAsync(dockerfile)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("ENV A=env\nARG A=arg", "env env", "arg arg")]
    [InlineData("ARG A=arg\nENV A=env", "env env", "env env")]
    [InlineData("ENV A=env\nARG A", "env env", "env env")]
    [InlineData("ARG A=1\nARG A", "", "1 1")]
    [InlineData("ARG B=1 A=${B}2", "2 2", "12 12")]
    [InlineData("ENV A=env\nARG A=arg\nENV A=new C=$A\nARG A\nENV A=$C", "env env", "arg arg")]
    [InlineData("ENV A=env\nARG A=arg\nFROM first", "env env", "env env")]
    public async Task With_BuildKit_the_last_ARG_or_ENV_with_a_value_wins(string lines, string classic, string buildKit)
    {
        using var fixture = await BuildFixture.OpenAsync();
        var dockerfile = $"FROM busybox AS first\n{lines}\nENV SEEN=$A\nRUN echo $A $SEEN >/a\n";
        Assert.Equal(classic, fixture.Run(await fixture.BuildAsync(dockerfile), "cat /a"));
        Assert.Equal(buildKit, fixture.Run(await fixture.BuildAsync(dockerfile, BuildKit), "cat /a"));
    }

    [Fact]
    public async Task Argument_that_hides_a_variable_is_part_of_the_cache_key_and_not_of_the_image()
    {
        using var fixture = await BuildFixture.OpenAsync();
        foreach (var value in new[] { "1", "2" })
        {
            var options = BuildKit with { Arguments = new Dictionary<string, string?> { ["A"] = value } };
            var image = await fixture.BuildAsync("FROM busybox\nENV A=env\nARG A\nRUN echo $A >/a\n", options);
            Assert.Equal(value, fixture.Run(image, "cat /a"));
            Assert.Contains("A=env", image.Config.Env);
        }
    }

    [Fact]
    public async Task Global_argument_without_a_default_keeps_its_value()
    {
        using var fixture = await BuildFixture.OpenAsync();
        const string dockerfile = "ARG TARGETOS\nARG A=1 B=${A}2\nARG A\nFROM busybox\nARG TARGETOS A B\nRUN echo $TARGETOS $A $B >/a\n";
        Assert.Equal("linux 1 12", fixture.Run(await fixture.BuildAsync(dockerfile, BuildKit), "cat /a"));
    }

    [Fact]
    public async Task Default_of_a_base_image_is_checked_without_the_value_of_the_client()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var session = new FakeSession();
        var options = new BuildOptions
        {
            Session = session,
            Arguments = new Dictionary<string, string?> { ["BASE"] = "busybox" },
        };
        await fixture.BuildAsync("ARG BASE\nFROM $BASE\n", options);
        Assert.StartsWith("InvalidDefaultArgInFrom 2:", Assert.Single(session.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stage_that_a_named_context_replaces_is_not_built()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var options = BuildKit with { Contexts = new Dictionary<string, NamedContext> { ["base"] = new(Image: "busybox") } };
        await fixture.BuildAsync("FROM busybox AS base\nRUN exit 1\nFROM base\nCOPY --from=base /bin/sh /copied\n", options);
        Assert.Empty(fixture.Commands);
    }

    [Fact]
    public async Task Only_BuildKit_copies_a_file_through_a_link()
    {
        using var fixture = await BuildFixture.OpenAsync();
        fixture.File("f", "new");
        const string dockerfile =
            "FROM busybox\nRUN mkdir -p /d/e; echo old >/d/real; ln -s ../real /d/e/l; ln -s d/e /via; ln -s /no/where /dangling\n"
            + "COPY f /via/l\nCOPY f /dangling\n";
        const string seen = "echo $(cat /d/real; echo; readlink /d/e/l; cat /no/where 2>/dev/null)";
        Assert.Equal("old", fixture.Run(await fixture.BuildAsync(dockerfile), seen));
        Assert.Equal("new ../real new", fixture.Run(await fixture.BuildAsync(dockerfile, BuildKit), seen));
        var circle = await fixture.GetErrorAsync("FROM busybox\nRUN ln -s l /l\nCOPY f /l\n", BuildKit);
        Assert.Equal("cannot copy to /l: too many links", circle.Message);
    }

    [Theory]
    [InlineData("RUN mkdir /x\nCOPY f d /x", "ls /x", "f g")]
    [InlineData("COPY ../f /x/", "ls /x", "f")]
    [InlineData("RUN touch /1\nFROM busybox AS a\nRUN touch /2\nFROM a", "ls /[12]", "/2")]
    [InlineData("WORKDIR /x\nWORKDIR $EMPTY\nCOPY f .", "ls /x", "f")]
    public async Task Only_BuildKit_accepts(string lines, string script, string seen)
    {
        using var fixture = await BuildFixture.OpenAsync();
        var dockerfile = $"FROM busybox AS a\n{lines}\n";
        var image = await fixture.File("f", "f").File("d/g", "g").BuildAsync(dockerfile, BuildKit);
        Assert.Equal(seen, fixture.Run(image, $"echo $({script})"));
        await fixture.GetErrorAsync(dockerfile);
    }

    [Fact]
    public async Task Only_BuildKit_gives_an_octal_mode_to_the_directories_that_a_copy_creates()
    {
        using var fixture = await BuildFixture.OpenAsync();
        fixture.File("d/f", "f");
        const string dockerfile = "FROM busybox\nCOPY --chmod=700 d /a/b/\nCOPY --chmod=777 d/f /c/\nCOPY --chmod=go= d/f /e/\n";
        const string modes = "echo $(stat -c %a /a /a/b /c /c/f /e)";
        Assert.Equal("755 755 755 777 755", fixture.Run(await fixture.BuildAsync(dockerfile), modes));
        Assert.Equal("700 700 755 777 755", fixture.Run(await fixture.BuildAsync(dockerfile, BuildKit), modes));
    }

    [Fact]
    public async Task New_directories_inherit_the_group_of_a_set_group_id_directory()
    {
        using var fixture = await BuildFixture.OpenAsync();
        const string dockerfile =
            "FROM busybox\nRUN mkdir /g; chown 0:50 /g; chmod 2775 /g\nWORKDIR /g/w\nCOPY f /g/c/\nCOPY --from=scratch / /\n";
        var image = await fixture.File("f", "f").BuildAsync(dockerfile, BuildKit);
        Assert.Equal("2755:50 2755:50 644:0", fixture.Run(image, "echo $(stat -c %a:%g /g/w /g/c /g/c/f)"));
    }

    [Theory]
    [InlineData("FROM busybox\nWORKDIR /code/", "/code", "/code/")]
    [InlineData("FROM busybox\nWORKDIR /code/\nWORKDIR a/", "/code/a", "/code/a")]
    [InlineData("FROM scratch\nUSER 1", "", "/")]
    public async Task BuildKit_records_the_working_directory_as_it_is_written(string dockerfile, string classic, string buildKit)
    {
        using var fixture = await BuildFixture.OpenAsync();
        Assert.Equal(classic, (await fixture.BuildAsync(dockerfile)).Config.WorkingDir);
        Assert.Equal(buildKit, (await fixture.BuildAsync(dockerfile, BuildKit)).Config.WorkingDir);
    }

    [Fact]
    public async Task Only_BuildKit_keeps_the_modes_of_an_archive()
    {
        using var fixture = await BuildFixture.OpenAsync();
        using var archive = new MemoryStream();
        var writer = new TarWriter(archive);
        writer.Write(
            new TarEntry
            {
                Type = TarEntryType.File,
                Name = "f"u8.ToArray(),
                Mode = 0b110_100_100,
            },
            "f"u8.ToArray()
        );
        writer.Finish();
        fixture.File("a.tar", Encoding.ASCII.GetString(archive.ToArray()));
        const string dockerfile = "FROM busybox\nADD --chmod=700 a.tar /\n";
        Assert.Equal("700", fixture.Run(await fixture.BuildAsync(dockerfile), "stat -c %a /f"));
        Assert.Equal("644", fixture.Run(await fixture.BuildAsync(dockerfile, BuildKit), "stat -c %a /f"));
    }

    [Fact]
    public async Task Mount_point_that_stays_in_the_image_is_not_sticky()
    {
        using var fixture = await BuildFixture.OpenAsync();

        // crun creates mount points with this mode.
        const string dockerfile = "FROM busybox\nRUN --mount=type=cache,target=/k/c chmod 1755 /k; touch /k/kept\n";
        Assert.Equal("755", fixture.Run(await fixture.BuildAsync(dockerfile, BuildKit), "stat -c %a /k"));
    }

    [Fact]
    public async Task Only_BuildKit_runs_commands_with_a_constant_host_name()
    {
        using var fixture = await BuildFixture.OpenAsync();
        await fixture.BuildAsync("FROM busybox\nRUN echo classic\n");
        Assert.Null(fixture.Hostname);
        await fixture.BuildAsync("FROM busybox\nRUN echo other\n", BuildKit);
        Assert.Equal("buildkitsandbox", fixture.Hostname);
    }

    [Fact]
    public async Task Version_of_the_target_system_is_set_and_empty()
    {
        using var fixture = await BuildFixture.OpenAsync();
        const string dockerfile = "FROM busybox\nARG TARGETOSVERSION\nRUN echo \"[${TARGETOSVERSION-unset}]\" >/a\n";
        Assert.Equal("[]", fixture.Run(await fixture.BuildAsync(dockerfile, BuildKit), "cat /a"));
    }

    [Fact]
    public async Task Health_flags_of_zero_are_left_out_of_the_image()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var image = await fixture.BuildAsync("FROM busybox\nHEALTHCHECK --interval=0s --retries=0 --timeout=1s CMD true\n", BuildKit);
        var health = image.Config.Healthcheck!;
        Assert.Equal((null, null, 1_000_000_000), (health.Interval, health.Retries, health.Timeout));
    }
}
