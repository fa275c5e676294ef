using Swarm.Images;
using Swarm.Images.Dockerfiles;

namespace Swarm.Parsers.Tests.Budgets;

public sealed class DockerfileBudgetTests
{
    private const string Steps = "limit of 100000000 steps",
        AllTexts = "limit of 10485760 characters",
        Inserted = "limit of 131072 characters",
        From = "FROM a\n";

    /// <summary>Makes a variable of 131,072 characters.</summary>
    private static readonly string Large = From + "ENV A=a\n" + "ENV A=$A$A\n".Times(17);

    private static readonly Dictionary<string, (string Limit, Func<string> Text)> Cases = new()
    {
        ["doubling variables"] = (Inserted, () => From + "ENV A=a\n" + "ENV A=$A$A\n".Times(60)),
        ["doubling global arguments"] = (Inserted, () => "ARG A=a\n" + "ARG A=$A$A\n".Times(60) + From),
        ["copies of a variable"] = (AllTexts, () => Large + Texts.Each(9000, n => $"ARG B{n}=$A\n")),
        ["a variable for each character"] = (AllTexts, () => Large + "ENV B=${A//a/$A}"),
        ["a variable in a here-document"] = (Inserted, () => $"ARG A={"a".Times(9000)}\n{From}COPY <<E /\n{"$A".Times(9000)}\nE"),
        ["nested defaults"] = ("limit is 64", () => From + "ENV A=" + "${A:-".Times(9000) + "}".Times(9000)),
        ["nested replacements"] = ("limit is 64", () => From + "ENV A=" + "${A/a/".Times(9000) + "}".Times(9000)),
        ["a pattern that nearly matches"] = (Steps, () => Large + "ENV B=${A/*b/c}"),
        ["a pattern of many stars"] = (Steps, () => Large + "ENV B=${A%%" + "*a".Times(2000) + "}"),
        ["a long pattern"] = ("4096 characters", () => Large + "ENV B=${A#$A}"),
        ["port ranges"] = (Steps, () => From + "EXPOSE" + " 1-65535".Times(9000)),
        ["a growing folder"] = (AllTexts, () => From + $"WORKDIR {"a".Times(400)}\n".Times(9000)),
        ["copies of a shell"] = (AllTexts, () => From + $"SHELL [\"{"a".Times(900_000)}\"]\n" + "CMD a\n".Times(9000)),
        ["copies of variables"] = (Steps, () => From + "ENV" + Texts.Each(40_000, n => $" a{n}=") + "\nENV a= b=".Times(9000)),
        ["copies of triggers"] = (Steps, () => From + "ONBUILD USER a\n".Times(9000)),
        ["inherited arguments"] = (Steps, () => "FROM a AS b\nARG" + Texts.Each(40_000, n => $" a{n}") + "\nFROM b".Times(900)),
        ["suggestions"] = (Steps, () => From + "ARG" + Texts.Each(9000, n => $" a{n}") + "\nUSER " + Texts.Each(9000, n => $"$b{n}")),
        ["warnings"] = (Steps, () => From + ("ARG" + " key".Times(40_000) + "\n").Times(20)),
        ["stages"] = ("1000 stages", () => From.Times(9000)),
        ["lines"] = ("250000 lines", () => "\n".Times(4_000_000)),
        ["words"] = ("50000 words", () => From + "ARG" + " a".Times(2_000_000)),
        ["flags"] = ("50000 words", () => From + "COPY" + " --a".Times(1_000_000)),
        ["here-documents"] = ("1000 heredocs", () => From + "COPY" + " <<E".Times(40_000) + "\nE".Times(40_000)),
        ["shifts"] = (Steps, () => From + "RUN $((1 << 2))\n".Times(900) + "#\n".Times(200_000)),
        ["spaces in a directive"] = ("invalid escape token", () => "# escape=a" + " ".Times(4_000_000) + "b\n" + From),
        ["an empty mode"] = ("invalid value for mode", () => From + "RUN --mount=type=cache,target=/a,mode= a"),
        ["half of a character"] = ("surrogate", () => From + """CMD ["\ud83d"]"""),
    };

    public static TheoryData<string> Names => [.. Cases.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void Dockerfile_past_a_limit_is_refused(string name)
    {
        var text = Cases[name].Text();
        Cost.AssertRefused<EngineException>(Cases[name].Limit, () => Dockerfiles.Evaluate(text));
    }

    [Fact]
    public void Dockerfile_far_larger_than_those_of_users_is_evaluated()
    {
        var stage = Texts.Each(15, n => $"ARG V{n}=1.2.3\nENV NAME_{n}=${{V{n}%.*}} PATH=/opt/{n}:$PATH\nRUN make {"word ".Times(50)}\n");
        Dockerfiles.Evaluate($"{From}EXPOSE 1-65535\n{Texts.Each(1000, n => $"ENV A{n}=$PATH\n")}{(From + stage).Times(150)}");
    }

    [Fact]
    public void Cost_of_variables_on_one_line_is_linear() =>
        Cost.AssertLinear(5000, size => Dockerfiles.Evaluate(From + "ENV" + Texts.Each(size, n => $" A{n}=a")));

    [Fact]
    public void Cost_of_flags_and_sources_is_linear() =>
        Cost.AssertLinear(1000, size => Dockerfiles.Evaluate(From + "COPY" + " --exclude=a".Times(size) + " a".Times(size)));

    [Fact]
    public void Ten_thousand_patterns_take_little_memory()
    {
        var text = Texts.Each(10_000, n => $"**/folder{n}/*.[ch]\n");
        Assert.InRange(Cost.Of(() => Assert.True(IgnoreList.Parse(text).Excludes("a/folder9999/b.c"))), 0, 50 << 20);
    }

    [Fact]
    public void Patterns_past_a_limit_are_refused()
    {
        Cost.AssertRefused<EngineException>("20000 patterns", () => IgnoreList.Parse("a\n".Times(500_000)));
        var list = IgnoreList.Parse(("*a".Times(200) + "[b]\n").Times(2000));
        Cost.AssertRefused<EngineException>("5000000 steps", () => list.Excludes("a".Times(250)));
    }

    [Theory]
    [InlineData("[]a]", "]", true)]
    [InlineData(@"[a\]]", "]", true)]
    [InlineData("[a-]", "-", true)]
    [InlineData("[^a-c]", "b", false)]
    [InlineData("[a", "[a", true)]
    [InlineData("a", "a\n", false)]
    public void Sets_and_ends_match_as_in_a_shell(string pattern, string path, bool matches) =>
        Assert.Equal(matches, Patterns.Path(pattern).IsMatch(path));
}
