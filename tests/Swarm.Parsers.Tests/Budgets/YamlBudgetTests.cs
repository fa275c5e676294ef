using Swarm.Chaos.Scenarios;
using Swarm.Chaos.Timeline;
using Swarm.Compose;
using Swarm.Engine.Devices;

namespace Swarm.Parsers.Tests.Budgets;

public sealed class YamlBudgetTests : IDisposable
{
    private const string Characters = "limit: 25165824 characters",
        Values = "limit: 400000 values",
        Steps = "limit: 4000000 steps",
        Files = "limit: 2000 compose files",
        Service = "services: {web: {image: a}}\n";

    private static readonly Dictionary<string, (string Limit, string Text)> Documents = new()
    {
        ["an alias in its own value"] = ("undefined alias", "x-a: {<<: &a [*a]}"),
        ["dashes"] = ("64 levels", "- ".Times(200_000)),
        ["brackets"] = ("64 levels", "[".Times(30_000)),
        ["braces"] = ("64 levels", "{a: ".Times(30_000)),
        ["merged aliases"] = ("limit", Aliases("[]") + "x-b: {<<: *a12}"),
        ["an alias as a key"] = ("limit", Aliases("a") + "*a12 : b"),
        ["aliases of a long text"] = ("characters", $"x-a: &a {"a".Times(100_000)}$$\nx-b: [{"*a,".Times(100_000)}]"),
        ["aliases of a long key"] = ("characters", $"x-a: &a {{{"a".Times(1000)}: b}}\nx-b: [{"*a,".Times(90_000)}]"),
    };

    private static readonly Dictionary<string, (string Limit, Func<Project, string> Write)> Projects = new()
    {
        ["a large file"] = ("larger than 8388608 bytes", _ => "#".Times(9 << 20)),
        ["a long key"] = ("1024 characters", _ => $"? {"a".Times(100_000)}\n: b"),
        ["doubling variables"] = (Characters, files => With(files, ".env", "A0=ab\n" + Texts.Each(40, n => $"A{n}=$A{n - 1}$A{n - 1}\n"))),
        ["uses of a long variable"] = (Characters, files => With(files, ".env", "A=" + "a".Times(100_000)) + $"x-a: {"$A".Times(100_000)}"),
        ["inherited variables"] = (Characters, files => With(files, ".env", "A=" + "a".Times(900_000), Services("environment: [A]"))),
        ["unset variables"] = (Characters, files => With(files, ".env", "A=" + "$a".Times(500_000))),
        ["braces without partners"] = (Steps, _ => $"x-a: '{"${A:-{}".Times(200_000)}'"),
        ["a shared env_file"] = (Values, files => With(files, "a.env", Texts.Each(9000, n => $"A{n}=\n"), Services("env_file: a.env"))),
        ["doubling includes"] = (Files, files => Chain(files, n => $"include: [{n - 1}.yaml, {n - 1}.yaml]")),
        ["doubling extends"] = (Files, files => Chain(files, n => $"services: {{web: {Extends($"./{n - 1}")}, b: {Extends($"{n - 1}")}}}")),
        ["a chain of extends"] = ("256 services", _ => "services:\n" + Texts.Each(50_000, n => $"  s{n}: {{extends: s{n + 1}}}\n")),
        ["copies of a base"] = (Values, _ => Services("extends: a") + $"  a: {{dns: [{"a,".Times(50_000)}]}}"),
        ["port ranges"] = (Values, _ => $"services: {{web: {{ports: [{"1-1000,".Times(100_000)}]}}}}"),
        ["documents"] = (Steps, _ => Texts.Each(50_000, n => $"---\nx-{n}: a\n")),
        ["copies of a volume"] = (Values, _ =>
            Services("volumes: ['v:/v']") + $"volumes: {{v: {{labels: {{{Texts.Each(9000, n => $"a{n}: b,")}}}}}}}"
        ),
        ["copies of a file"] = (Characters, files =>
            With(files, "a", "a".Times(900_000), $"{Service}configs:\n{Texts.Each(9000, n => $"  c{n}: {{file: a}}\n")}")
        ),
        ["too many processors"] = ("too large", _ => "services: {web: {image: a, cpus: 9999999999999}}"),
        ["a limit without a value"] = ("must be a number", _ => "services: {web: {image: a, ulimits: {nofile: ~}}}"),
        ["an include without paths"] = ("path is missing", _ => "include: [{path: []}]"),
        ["a path with a NUL"] = ("NUL", _ => "include: [\"a\\0\"]"),
    };

    private static readonly Dictionary<string, Func<int, string>> Growing = new()
    {
        ["services"] = size => Services("ports: [80], profiles: [p]", size) + "  web: {image: a}",
        ["dependencies"] = size =>
            "services:\n" + Texts.Each(size, n => $"  s{n}: {{image: a, depends_on: [s{n + 1}]}}\n") + $"  s{size + 1}: {{image: a}}",
        ["addresses of a host"] = size => $"services: {{web: {{image: a, extra_hosts: [{"'a:1.2.3.4',".Times(size)}]}}}}",
        ["merged ports"] = size => $"services: {{web: {{image: a, ports: [{Texts.Each(size, n => $"{n},")}]}}}}\n---\n".Times(2),
    };

    private readonly Project _project = new();

    public static TheoryData<string> DocumentNames => [.. Documents.Keys];

    public static TheoryData<string> ProjectNames => [.. Projects.Keys];

    public static TheoryData<string> GrowingNames => [.. Growing.Keys];

    public void Dispose() => _project.Dispose();

    [Theory]
    [MemberData(nameof(DocumentNames))]
    public void Document_past_a_limit_is_refused_by_every_reader(string name)
    {
        var (limit, text) = Documents[name];
        Cost.AssertRefused<ComposeException>(limit, () => _project.Load(text));
        Cost.AssertRefused<ScenarioException>(limit, () => ScenarioReader.Read("s.yaml", new StringReader(text)));
        Cost.AssertRefused<InvalidDataException>(limit, () => CdiReader.Read(_project.Write("cdi.yaml", text)));
    }

    [Theory]
    [MemberData(nameof(ProjectNames))]
    public void Project_past_a_limit_is_refused(string name)
    {
        var text = Projects[name].Write(_project);
        Cost.AssertRefused<ComposeException>(Projects[name].Limit, () => _project.Load(text));
    }

    [Theory]
    [MemberData(nameof(GrowingNames))]
    public void Cost_is_linear(string name) => Cost.AssertLinear(2000, size => _project.Load(Growing[name](size)));

    [Fact]
    public void Stack_of_a_thousand_services_that_share_a_base_and_variables_is_loaded()
    {
        _project.Write("a.env", Texts.Each(100, n => $"VARIABLE_{n}=a value of the usual length\n"));
        _project.Write("base.yaml", $"services: {{web: {{env_file: a.env, labels: [{Texts.Each(50, n => $"label{n}=$SET,")}]}}}}");
        Assert.Equal(1000, _project.Load(Services("extends: {file: base.yaml, service: web}", 1000)).Services.Count);
    }

    [Fact]
    public void Last_value_of_a_repeated_label_counts() =>
        Assert.Equal("2", _project.Load(Service + "configs: {c: {content: a, labels: [a=1, a=2]}}").Configs[0].Labels["a"]);

    [Fact]
    public void Timeline_of_faults_that_never_happen_is_refused()
    {
        const string text = """
            name: s
            story: a
            cluster: { managers: 3 }
            duration: 200h
            workloads: [{ kind: set, clients: 1 }]
            faults: [{ kind: kill, target: leader, every: 1ms, for: 1ms, chance: 0 }]
            """;
        var scenario = ScenarioReader.Read("s.yaml", new StringReader(text));
        Cost.AssertRefused<ScenarioException>("more than 1000000 times", () => FaultPlan.Draw(scenario, seed: 1));
    }

    private static string Aliases(string leaf) => $"x-0: &a0 {leaf}\n" + Texts.Each(12, n => $"x-{n}: &a{n} [{$"*a{n - 1},".Times(9)}]\n");

    private static string Services(string settings, int count = 2000) =>
        "services:\n" + Texts.Each(count, n => $"  s{n}: {{image: a, {settings}}}\n");

    private static string Extends(string file) => $"{{extends: {{file: {file}.yaml, service: web}}}}";

    private static string With(Project files, string name, string text, string compose = Service)
    {
        files.Write(name, text);
        return compose;
    }

    /// <summary>Writes 30 files, each of which refers to the one before it.</summary>
    private static string Chain(Project files, Func<int, string> text)
    {
        files.Write("0.yaml", Service);
        Texts.Each(29, n => files.Write($"{n}.yaml", text(n)));
        return text(30);
    }
}
