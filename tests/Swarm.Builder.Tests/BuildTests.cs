using Swarm.Images.Events;

namespace Swarm.Builder.Tests;

public sealed class BuildTests
{
    [Theory]
    [InlineData(60, 0, "limit of 131072 characters")]
    [InlineData(19, 9000, "limit of 131072 characters")]
    [InlineData(17, 9000, "limit of 4194304 bytes")]
    public async Task Build_that_multiplies_a_variable_is_refused(int doublings, int steps, string limit)
    {
        using var fixture = await BuildFixture.OpenAsync();
        string[] lines = ["FROM busybox", "ENV A=a", .. Enumerable.Repeat("ENV A=$A$A", doublings), .. Enumerable.Repeat("USER 0", steps)];
        Assert.Contains(limit, (await fixture.GetErrorAsync(string.Join('\n', lines))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Build_applies_all_instructions()
    {
        using var fixture = await BuildFixture.OpenAsync();
        fixture.File("src/a.txt", "hello", mode: 0b110_100_000).File("src/sub/b", "deep").Link("src/link", "a.txt");
        var image = await fixture.BuildAsync(
            """
            ARG base=busybox
            FROM $base
            ENV greeting="good day" other=$nothing
            ARG who=world
            RUN echo "$greeting $who" > /said
            WORKDIR /app
            WORKDIR data
            COPY src/ ./
            LABEL a.b="c d"
            EXPOSE 80 53/udp
            VOLUME ["/v"]
            USER 1000:1000
            STOPSIGNAL SIGQUIT
            HEALTHCHECK --interval=5s --retries=2 CMD true
            ENTRYPOINT ["/bin/sh"]
            CMD ["-c", "true"]
            """,
            new BuildOptions
            {
                Tags = ["built:1", "localhost:5000/built"],
                Arguments = new Dictionary<string, string?> { ["who"] = "you", ["unknown"] = "x" },
            }
        );

        Assert.Equal("built:1 localhost:5000/built:latest", string.Join(' ', image.RepoTags));
        Assert.Equal("good day you", fixture.Run(image, "cat /said"));
        Assert.Equal(
            "hello deep a.txt 640 0:0",
            fixture.Run(image, "cd /app/data; echo $(cat a.txt) $(cat sub/b) $(readlink link) $(stat -c '%a %u:%g' a.txt)")
        );
        Assert.Equal("/bin/sh", string.Join(' ', image.Config.Entrypoint));
        Assert.Equal("-c true", string.Join(' ', image.Config.Cmd));
        Assert.Equal("/app/data", image.Config.WorkingDir);
        Assert.Equal("1000:1000", image.Config.User);
        Assert.Equal("SIGQUIT", image.Config.StopSignal);
        Assert.Equal("c d", image.Config.Labels["a.b"]);
        Assert.Equal("53/udp 80/tcp", string.Join(' ', image.Config.ExposedPorts));
        Assert.Equal("/v", string.Join(' ', image.Config.Volumes));
        Assert.Contains("greeting=good day", image.Config.Env);
        Assert.Contains("other=", image.Config.Env);
        Assert.Contains("Step 1/16 : ARG base=busybox\nStep 2/16 : FROM $base\n ---> ", fixture.Output.ToString());
        Assert.Contains("[Warning] One or more build-args [unknown] were not consumed\nSuccessfully built ", fixture.Output.ToString());
        Assert.EndsWith("Successfully tagged built:1\nSuccessfully tagged localhost:5000/built:latest\n", fixture.Output.ToString());
        Assert.Empty(fixture.Containers);
        Assert.Contains(fixture.Images.Images.History("built:1"), step =>
            step.CreatedBy.EndsWith("ARG who=world", StringComparison.Ordinal)
        );
        Assert.Contains(
            "|1 who=you /bin/sh -c echo \"$greeting $who\" > /said",
            fixture.Images.Images.History("built:1").Select(step => step.CreatedBy)
        );
    }

    /// <summary>An argument from `--build-arg x` that is not set in the client's environment.</summary>
    [Fact]
    public async Task Build_argument_without_a_value_keeps_the_default()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var given = new BuildOptions
        {
            Arguments = new Dictionary<string, string?> { ["base"] = null, ["x"] = null },
        };
        var image = await fixture.BuildAsync("ARG base=busybox\nFROM $base\nARG x=own\nRUN echo $x > /x\n", given);
        Assert.Equal("own", fixture.Run(image, "cat /x"));
    }

    [Fact]
    public async Task Build_publishes_events_for_each_step_and_tag()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var events = fixture.Images.Images.Events = new EventBus(fixture.Images.Time);
        using var subscription = events.Subscribe();
        var image = await fixture.BuildAsync("FROM busybox\nRUN touch /a\n", new BuildOptions { Tags = ["told"] });
        await fixture.BuildAsync("FROM busybox\nRUN touch /a\n");
        events.Publish("image", "last", "", new Dictionary<string, string>());
        var actions = new List<string>();
        for (var message = await subscription.Live.ReadAsync(); message.Action != "last"; message = await subscription.Live.ReadAsync())
        {
            actions.Add($"{message.Action} {message.Actor.Attributes["name"]}");
        }

        Assert.Equal([$"create {image.Id}", "tag told:latest"], actions);
    }

    [Fact]
    public async Task Stages_copy_from_each_other()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var image = await fixture.BuildAsync(
            """
            FROM busybox AS one
            RUN mkdir -p /out/d && echo 1 > /out/d/f && chown 5:5 /out/d/f && ln /out/d/f /out/hard
            FROM busybox AS two
            RUN echo 2 > /two
            FROM scratch
            COPY --from=busybox /bin /bin
            COPY --from=one /out /out
            COPY --from=one /out/d/f /single
            COPY --from=one --chown=9:9 /out/d /given
            COPY --from=1 --chown=7:8 --chmod=600 /two /a/b/
            """
        );
        Assert.Equal(
            "1 2 0:0 5:5 5:5 9:9 600 7:8 same",
            fixture.Run(
                image,
                "echo $(cat /out/hard) $(cat /a/b/two) $(stat -c %u:%g /out /out/d/f /single /given/f) $(stat -c '%a %u:%g' "
                    + "/a/b/two) $([ /out/d/f -ef /out/hard ] && echo same)"
            )
        );
        Assert.Empty(fixture.Containers);
    }

    [Fact]
    public async Task Build_stops_at_the_target_stage()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var image = await fixture.BuildAsync(
            "FROM busybox AS one\nRUN touch /one\nFROM one\nRUN false\n",
            new BuildOptions { Target = "one" }
        );
        Assert.Equal("/one", fixture.Run(image, "ls /one"));
        Assert.Equal(
            "target stage \"no\" could not be found",
            (await fixture.GetErrorAsync("FROM busybox", new BuildOptions { Target = "no" })).Message
        );
    }

    [Fact]
    public async Task Onbuild_triggers_run_in_child_images()
    {
        using var fixture = await BuildFixture.OpenAsync();
        await fixture.BuildAsync("FROM busybox\nONBUILD COPY f /f\nONBUILD RUN cat /f > /g\n", new BuildOptions { Tags = ["parent"] });
        fixture.Reset();
        var image = await fixture.File("f", "triggered").BuildAsync("FROM parent\n");
        Assert.Contains("# Executing 2 build triggers\n", fixture.Output.ToString());
        Assert.Equal("triggered", fixture.Run(image, "cat /g"));
        fixture.Reset();
        await fixture.BuildAsync($"FROM {image.Id}\nRUN true\n");
        Assert.DoesNotContain("trigger", fixture.Output.ToString());
    }

    [Fact]
    public async Task Here_documents_provide_scripts_and_files()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var image = await fixture.BuildAsync(
            "FROM busybox\nENV v=1\nRUN <<E\necho a > /a\necho $v >> /a\nE\nRUN cat > /b <<E\nb\nE\n"
                + "COPY <<c <<\"d\" /files/\n$v\nc\n$v\nd\n"
        );
        Assert.Equal("a\n1\nb\n1\n$v", fixture.Run(image, "cat /a /b /files/c /files/d"));
    }

    [Fact]
    public async Task Built_layer_equals_the_loaded_one()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var image = await fixture.BuildAsync(
            "FROM busybox\nRUN mkdir /d && echo old >/d/f && ln -s f /d/l && ln /d/f /d/h\n"
                + "RUN rm -r /d && mkdir /d && echo new >/d/g && chmod 700 /d && rm /bin/true\n"
        );
        const string look = "cd /; find d bin -name '[dfghlt]*' | sort | xargs ls -ld | cut -c1-10,40-";
        var (made, size) = (fixture.Run(image, look), image.Size);
        using var archive = new MemoryStream();
        fixture.Images.Images.Save([image.Id], platform: null).WriteTo(archive, default);
        fixture.Images.Images.Remove(image.Id, true, true, fixture.Images);
        Assert.Null(fixture.Images.Images.Find(image.Id));
        archive.Position = 0;
        await fixture.Images.Images.LoadAsync(archive, default);
        var unpacked = fixture.Images.Images.Find(image.Id)!;
        Assert.Equal((made, size), (fixture.Run(unpacked, look), unpacked.Size));
    }

    [Fact]
    public async Task Failed_command_aborts_the_build_with_its_exit_code()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var error = await Assert.ThrowsAsync<BuildFailedException>(() =>
            fixture.BuildAsync("FROM busybox\nRUN exit 3\n", new BuildOptions { ForceRemove = true })
        );
        Assert.Equal((3, "The command '/bin/sh -c exit 3' returned a non-zero code: 3"), (error.Code, error.Message));
        Assert.Empty(fixture.Containers);
        await Assert.ThrowsAsync<BuildFailedException>(() => fixture.BuildAsync("FROM busybox\nRUN exit 4\n"));
        Assert.Single(fixture.Containers);
    }

    [Fact]
    public async Task Output_of_earlier_stages_precedes_a_failure()
    {
        using var fixture = await BuildFixture.OpenAsync();
        await Assert.ThrowsAsync<BuildFailedException>(() =>
            fixture.BuildAsync("FROM busybox AS a\nRUN echo first\nFROM busybox AS b\nRUN exit 1\nFROM busybox\nRUN echo third\n")
        );
        Assert.Contains("first\n", fixture.Output.ToString());
        Assert.DoesNotContain("third\n ", fixture.Output.ToString());
    }
}
