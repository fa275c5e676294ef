using Swarm.Compose.Tree;

namespace Swarm.Compose.Tests;

public sealed class LoadingTests : IDisposable
{
    private readonly Files _files = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    public void Later_file_overrides_an_earlier_one()
    {
        _files.With(
            "a.yaml",
            """
            services:
              web:
                image: one
                command: [a, b]
                environment: [A=1, B=2]
                ports: ["80:80", "443:443"]
                volumes: ["data:/data", "./x:/x"]
                dns: 1.1.1.1
                logging: {driver: json-file, options: {max-size: 1m}}
                labels: {gone: "1", kept: "2"}
                cap_add: [A]
            volumes: {data: {}, other: {}}
            """
        );
        _files.With(
            "b.yaml",
            """
            services:
              web:
                image: two
                command: [c]
                environment: {B: 3, C: 4}
                ports: ["80:80", "8080:81"]
                volumes: ["other:/data"]
                dns: [2.2.2.2]
                logging: {driver: local}
                labels: {gone: !reset null}
                cap_add: !override [B]
            """
        );
        var web = Web(_files.Load("a.yaml", "b.yaml"));
        Assert.Equal("two", Text(web, "image"));
        Assert.Equal(["c"], Texts(web, "command"));
        Assert.Equal(
            ["A=1", "B=3", "C=4"],
            ((ComposeMap)web["environment"]!).Entries.Select(pair => $"{pair.Key}={((ComposeScalar)pair.Value).Text}")
        );
        Assert.Equal(["80", "443", "8080"], ((ComposeList)web["ports"]!).Items.Select(port => Text((ComposeMap)port, "published")));
        Assert.Equal(
            ["other", $"{_files.Root}/x"],
            ((ComposeList)web["volumes"]!).Items.Select(volume => Text((ComposeMap)volume, "source"))
        );
        Assert.Equal(["1.1.1.1", "2.2.2.2"], Texts(web, "dns"));
        Assert.Null(((ComposeMap)web["logging"]!)["options"]);
        Assert.Equal(["kept"], ((ComposeMap)web["labels"]!).Entries.Keys);
        Assert.Equal(["B"], Texts(web, "cap_add"));
    }

    [Fact]
    public void Key_without_a_value_leaves_the_earlier_one()
    {
        _files.With(
            "a.yaml",
            "services: {web: {image: one, user: me, command: [a], dns: [1.1.1.1], deploy: {replicas: 2}, environment: {A: 1, B: 2}}}"
        );
        _files.With(
            "b.yaml",
            """
            services:
              web:
                image:
                user: ""
                command:
                dns:
                deploy:
                  replicas:
                environment:
                  A:
            """
        );
        var web = Web(_files.Load("a.yaml", "b.yaml"));
        Assert.Equal(("one", "", "2"), (Text(web, "image"), Text(web, "user"), Text((ComposeMap)web["deploy"]!, "replicas")));
        Assert.Equal(["1.1.1.1"], Texts(web, "dns"));

        // These have a meaning without a value: the command of the image, and a variable of the caller.
        Assert.True(web["command"] is ComposeScalar { IsNull: true });
        Assert.True(((ComposeMap)web["environment"]!)["A"] is ComposeScalar { IsNull: true });
    }

    [Fact]
    public void Anchors_and_merge_keys_are_resolved()
    {
        _files.With(
            "compose.yaml",
            """
            x-base: &base
              image: one
              labels: &labels {a: "1"}
            x-more: &more {image: never, user: me}
            services:
              web:
                <<: [*base, *more]
                image: two
                labels: {<<: *labels, b: "2"}
            """
        );
        var web = Web(_files.Load());
        Assert.Equal(("two", "me"), (Text(web, "image"), Text(web, "user")));
        Assert.Equal(["a", "b"], ((ComposeMap)web["labels"]!).Entries.Keys.Order());
    }

    [Fact]
    public void Service_can_extend_services_of_the_same_and_of_other_files()
    {
        _files.With(
            "sub/base.yaml",
            """
            services:
              root: {image: base, volumes: ["./here:/here"], environment: [A=1]}
              base: {extends: root, env_file: base.env, environment: [B=2]}
            """
        );
        _files.With(
            "compose.yaml",
            """
            services:
              web: {extends: {file: sub/base.yaml, service: base}, image: own, environment: [A=3]}
              twin: {extends: {service: web}}
            """
        );
        var project = _files.Load();
        foreach (var service in new[] { Web(project), (ComposeMap)((ComposeMap)project.Root["services"]!)["twin"]! })
        {
            Assert.Equal("own", Text(service, "image"));
            Assert.Equal($"{_files.Root}/sub/here", Text((ComposeMap)((ComposeList)service["volumes"]!).Items[0], "source"));
            Assert.Equal($"{_files.Root}/sub/base.env", Text((ComposeMap)((ComposeList)service["env_file"]!).Items[0], "path"));
            Assert.Equal(
                ["A=3", "B=2"],
                ((ComposeMap)service["environment"]!).Entries.Select(pair => $"{pair.Key}={((ComposeScalar)pair.Value).Text}")
            );
        }
    }

    [Theory]
    [InlineData("services: {web: {extends: web}}", "services.web: circular extends")]
    [InlineData("services: {web: {extends: none}}", "undefined service 'none'")]
    [InlineData("services: {web: {extends: {file: compose.yaml, service: db}}, db: {extends: web}}", "circular extends")]
    [InlineData("include: [compose.yaml]", "circular include")]
    [InlineData("include: [none.yaml]", "none.yaml")]
    [InlineData("- a", "the top level must be a mapping")]
    [InlineData("services: [a]", "services: must be a mapping")]
    [InlineData("a: {b", "compose.yaml:2: ")]
    [InlineData("a: 1\nb: 2\na: 3", "compose.yaml:3: ")]
    [InlineData("services: {web: {ports: [\"1:2:3:4\"]}}", "invalid port")]
    public void Invalid_file_is_rejected_with_a_reason(string text, string message)
    {
        _files.With("compose.yaml", text);
        Assert.Contains(message, Files.ErrorOf(() => _files.Load()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(32, 32, "loads")]
    [InlineData(33, 32, "more than 32 levels of files")]
    [InlineData(32, 33, "more than 32 deep")]
    public void Files_and_variables_may_be_as_deep_as_their_limits(int files, int variables, string message)
    {
        for (var level = 0; level < files; level++)
        {
            _files.With($"{level}.yaml", "services: {web: {extends: {service: web, file: " + (level + 1) + ".yaml}}}");
        }

        var image = string.Concat(Enumerable.Repeat("${A:-", variables)) + "busybox" + new string('}', variables);
        _files.With($"{files}.yaml", "services: {web: {image: '" + image + "'}}");

        Assert.EndsWith(message, Record.Exception(() => _files.Load("0.yaml"))?.Message ?? "loads", StringComparison.Ordinal);
    }

    [Fact]
    public void Seccomp_profile_is_limited_like_other_text_files()
    {
        _files.With("profile.json", "{}" + new string(' ', 8 << 20));
        var error = Files.ErrorOf(() => _files.Service("security_opt: [seccomp=profile.json]"));
        Assert.EndsWith("profile.json: larger than 8388608 bytes", error, StringComparison.Ordinal);
    }

    [Fact]
    public void Nested_aliases_cannot_exhaust_the_memory()
    {
        var lines = Enumerable.Range(1, 9).Select(i => $"x-{i}: &a{i} [{string.Join(',', Enumerable.Repeat($"*a{i - 1}", 10))}]");
        _files.With("compose.yaml", "x-0: &a0 [x]\n" + string.Join('\n', lines));
        Assert.Contains("too large", Files.ErrorOf(() => _files.Load()), StringComparison.Ordinal);
    }

    [Fact]
    public void Included_project_has_its_own_folder_and_variables()
    {
        _files.With("part/compose.yaml", "services: {db: {image: \"db:${VERSION}\", volumes: [\"./data:/data\"]}}\nnetworks: {back: {}}");
        _files.With("part/.env", "VERSION=7");
        _files.With("compose.yaml", "include: [part/compose.yaml]\nservices: {web: {image: web, networks: [back]}}");
        var services = (ComposeMap)_files.Load().Root["services"]!;
        var db = (ComposeMap)services["db"]!;
        Assert.Equal("db:7", Text(db, "image"));
        Assert.Equal($"{_files.Root}/part/data", Text((ComposeMap)((ComposeList)db["volumes"]!).Items[0], "source"));
        _files.With("compose.yaml", "include: [part/compose.yaml]\nservices: {db: {image: other}}");
        Assert.Contains("services.db conflicts with", Files.ErrorOf(() => _files.Load()), StringComparison.Ordinal);
    }

    [Fact]
    public void Environment_of_the_caller_overrides_environment_files()
    {
        _files
            .With(".env", "A=file\nB=file")
            .With("other.env", "A=other")
            .With("compose.yaml", "services: {web: {image: \"${A}:${B:-none}:${COMPOSE_PROJECT_NAME}\"}}");
        Assert.Equal("file:file:shop", Text(Web(_files.Load()), "image"));
        Assert.Equal("other:none:shop", Text(Web(_files.Load(_files.Options with { EnvironmentFiles = ["other.env"] })), "image"));
        _files.Variables["A"] = "own";
        Assert.Equal("own:file:shop", Text(Web(_files.Load()), "image"));
    }

    [Fact]
    public void Services_with_profiles_require_an_active_profile()
    {
        _files.With("compose.yaml", "services: {web: {image: a}, debug: {image: b, profiles: [tools, dev]}}");
        Assert.Equal(["web"], Names(null));
        Assert.Equal(["web", "debug"], Names("dev"));
        Assert.Equal(["web", "debug"], Names("*"));

        IEnumerable<string> Names(string? profile) =>
            (
                (ComposeMap)
                    _files
                        .Load(_files.Options with { Profiles = profile is null ? new HashSet<string>() : new HashSet<string> { profile } })
                        .Root["services"]!
            )
                .Entries
                .Keys;
    }

    [Fact]
    public void Written_yaml_is_equivalent_to_its_source()
    {
        _files.With(
            "compose.yaml",
            "services: {web: {image: a, command: [\"yes\", \"1\", \"a: b\"], environment: {A: null, B: \"\", C: \"null\"}}}"
        );
        var text = YamlText.Of(_files.Load().Root);
        _files.With("again.yaml", text);
        Assert.Equal(text, YamlText.Of(_files.Load("again.yaml").Root));
        Assert.Contains("C: \"null\"", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Written_compose_file_has_the_same_values_when_it_is_loaded_again()
    {
        _files.Variables["HOME"] = "/root";
        _files.With("compose.yaml", "services: {web: {image: a, command: [echo, $$HOME, $HOME, $1], labels: {$HOME: $$$$}}}");
        using var text = new StringWriter();
        YamlText.Write(_files.Load().Root, text);
        Assert.Contains("$$HOME", text.ToString(), StringComparison.Ordinal);

        _files.With("again.yaml", text.ToString());
        var web = Web(_files.Load("again.yaml"));
        Assert.Equal(["echo", "$HOME", "/root", "$1"], Texts(web, "command"));
        Assert.Equal("$$", Text((ComposeMap)web["labels"]!, "$HOME"));
    }

    private static ComposeMap Web(ComposeProject project) => (ComposeMap)((ComposeMap)project.Root["services"]!)["web"]!;

    private static string? Text(ComposeMap map, string key) => (map[key] as ComposeScalar)?.Text;

    private static IEnumerable<string> Texts(ComposeMap map, string key) =>
        ((ComposeList)map[key]!).Items.Select(item => ((ComposeScalar)item).Text);
}
