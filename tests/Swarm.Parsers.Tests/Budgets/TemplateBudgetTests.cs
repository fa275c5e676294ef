using System.Collections.Immutable;
using Swarm.Model;
using Swarm.Model.Templates;

namespace Swarm.Parsers.Tests.Budgets;

public sealed class TemplateBudgetTests
{
    private const string Steps = "limit of 2500000 steps",
        AllTexts = "limit of 33554432 characters",
        Result = "longer than 4194304 characters";

    /// <summary>Makes a text of a million characters.</summary>
    private const string Large = """{{$a := "€<"}}{{range 19}}{{$a = print $a $a}}{{end}}""";

    private static readonly Dictionary<string, (string Limit, Func<string> Text)> Cases = new()
    {
        ["else if"] = ("500 deep", () => "{{if 0}}" + "{{else if 0}}".Times(76_000) + "{{end}}"),
        ["else with"] = ("500 deep", () => "{{range 0}}" + "{{else with 0}}".Times(60_000) + "{{end}}"),
        ["parentheses"] = ("200 deep", () => "{{" + "(".Times(100_000) + "}}"),
        ["parentheses at the end of a recursion"] = ("maximum depth of 500", () =>
            $$$"""{{define "a"}}{{ {{{"(not ".Times(199)}}}1{{{")".Times(199)}}} }}{{template "a"}}{{end}}{{template "a"}}"""
        ),
        ["actions"] = ("250000 words", () => "{{.}}".Times(800_000)),
        ["a tree of calls"] = (Steps, () =>
            """{{define "a"}}{{if lt (len .) 50}}{{template "a" (print . "x")}}{{template "a" (print . "x")}}{{end}}{{end}}"""
            + """{{template "a" ""}}"""
        ),
        ["a tree of definitions"] = (Steps, () =>
            Texts.Each(60, n => $$$"""{{define "{{{n}}}"}}{{template "{{{n + 1}}}"}}{{template "{{{n + 1}}}"}}{{end}}""")
            + """{{define "61"}}{{end}}{{template "1"}}"""
        ),
        ["a long body"] = (Steps, () => "{{range 900000}}" + "{{$a := 1}}".Times(10_000) + "{{end}}"),
        ["many variables"] = (Steps, () => "{{$a := 1}}".Times(50_000) + "{{range 900000}}{{$b := $}}{{end}}"),
        ["many copies"] = (AllTexts, () => Large + "{{$b := print $a $a $a}}".Times(200)),
        ["comparing"] = (Steps, () => Large + "{{$b := print $a}}{{range 900000}}{{if eq $a $b}}{{end}}{{end}}"),
        ["indexing"] = (Steps, () => Large + "{{range 900000}}{{$b := index $a 0}}{{end}}"),
        ["printing nothing of much"] = (Steps, () => """{{range 900000}}{{printf "%.0s" $}}{{end}}"""),
        ["sorting"] = (Steps, () => "{{range 900000}}{{range $.Service.Labels}}{{break}}{{end}}{{end}}"),
        ["widths"] = (Result, () => "{{printf \"" + "%9999d".Times(100_000) + "\"" + " 1".Times(100_000) + "}}"),
        ["separators"] = (Result, () => Large + "{{join $a" + " 1".Times(100_000) + "}}"),
        ["arguments"] = (Steps, () => "{{print" + " $".Times(100_000) + "}}"),
        ["escapes"] = (Result, () => Large + "{{urlquery (print $a $a $a)}}"),
        ["escapes of escapes"] = (Result, () => "{{`\\`" + " | js".Times(60) + "}}"),
        ["a number as a list"] = ("can't index item of type int", () => "{{index 9999999999 2000000000}}"),
    };

    public static TheoryData<string> Names => [.. Cases.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void Template_past_a_limit_is_refused(string name)
    {
        var (text, template) = (Cases[name].Text(), NewTask());
        Cost.AssertRefused<TemplateException>(Cases[name].Limit, () => template.Expand(text));
    }

    [Fact]
    public void Templates_of_a_task_share_one_budget()
    {
        var template = NewTask();
        Assert.Equal("", template.Expand("{{range 1000000}}{{end}}"));
        Cost.AssertRefused<TemplateException>(Steps, () => Texts.Each(1000, _ => template.Expand("{{range 1000000}}{{end}}")));
    }

    [Fact]
    public void Long_chain_of_branches_is_expanded() =>
        Cost.Of(() => Assert.Equal("x", NewTask().Expand("{{if 0}}" + "{{else if 0}}".Times(490) + "{{else}}x{{end}}")));

    [Fact]
    public void Actions_may_be_as_deep_as_the_limit() =>
        Assert.Equal("x", NewTask().Expand("{{if 1}}".Times(500) + "x" + "{{end}}".Times(500)));

    [Fact]
    public void Result_of_a_function_is_limited_although_it_is_not_printed()
    {
        var functions = new Dictionary<string, TemplateFunction> { ["long"] = _ => new string('x', Template.MaxLength + 1) };
        var template = Template.Parse("{{$a := long}}", functions.ContainsKey);
        Assert.Contains(Result, Assert.Throws<TemplateException>(() => template.Execute(null, functions)).Message);
    }

    [Fact]
    public void Config_of_a_megabyte_with_a_call_on_each_line_is_expanded() =>
        Assert.Equal(30_000 * 53, NewTask().Expand("a={{index .Service.Labels `7`}}\n".Times(30_000)).Length);

    [Fact]
    public void Cost_is_linear() =>
        Cost.AssertLinear(4000, size => NewTask().Expand("""a={{index .Service.Labels "7" | printf "%q"}};""".Times(size)));

    [Theory]
    [InlineData("""{{printf "%03s" ""}}""", "000")]
    [InlineData("""{{printf "%.1s" "😀" | js}}""", @"\uFFFD")]
    public void Empty_and_cut_texts_are_formatted(string text, string expected) => Assert.Equal(expected, NewTask().Expand(text));

    [Fact]
    public void Error_does_not_quote_a_value() =>
        Assert.DoesNotContain("MARK", Assert.Throws<TemplateException>(() => NewTask().Expand("""{{range "MARK"}}{{end}}""")).Message);

    private static TaskTemplate NewTask()
    {
        var labels = Enumerable.Range(0, 1000).ToImmutableSortedDictionary(n => $"{n}", _ => "v".Times(50), StringComparer.Ordinal);
        return new TaskTemplate(new SwarmTask { Id = "t", ServiceLabels = labels }, new NodeDescription());
    }
}
