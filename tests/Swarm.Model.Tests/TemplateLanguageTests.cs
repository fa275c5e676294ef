using System.Text.Json;
using Swarm.Model.Templates;

namespace Swarm.Model.Tests;

/// <summary>
/// Tests the template language. The expected results are those of Go's text/template with docker's functions.
/// </summary>
public sealed class TemplateLanguageTests
{
    private const string Data = """
        {"Id":"abc","Count":3,"Ratio":1.5,"On":true,"None":null,"Cmd":["sh","-c","true"],"Labels":{"b":"2","a":"1"},
         "Ports":{"80/tcp":[{"HostIp":"0.0.0.0","HostPort":"8080"}],"90/udp":null},"State":{"Running":true,"Pid":7},"Empty":[],"Links":null,"Options":null}
        """;

    [Theory]
    [InlineData("{{range .Cmd}}<{{.}}>{{end}}", "<sh><-c><true>")]
    [InlineData("{{range $i, $e := .Cmd}}{{if $i}},{{end}}{{$i}}={{$e}}{{end}}", "0=sh,1=-c,2=true")]
    [InlineData("{{.Links}}{{.Options}}{{len .Links}}{{range .Links}}x{{end}}", "[]map[]0")]
    [InlineData("{{range $k, $v := .Labels}}{{$k}}={{$v}} {{end}}", "a=1 b=2 ")]
    [InlineData("{{range .Empty}}x{{else}}none{{end}}", "none")]
    [InlineData("{{range .Cmd}}{{if eq . \"-c\"}}{{continue}}{{end}}{{if eq . \"true\"}}{{break}}{{end}}{{.}}{{end}}", "sh")]
    [InlineData("{{range 3}}{{.}}{{end}}", "012")]
    [InlineData("{{with .State}}{{.Pid}} {{$.Id}}{{end}}", "7 abc")]
    [InlineData("{{with .Missing}}x{{else}}none{{end}}{{if .State.Health}}y{{end}}", "none")]
    [InlineData("{{with .Missing}}x{{else with .Id}}{{.}}{{end}}", "abc")]
    [InlineData("{{$x := 1}}{{if true}}{{$x = 2}}{{end}}{{$x}}", "2")]
    [InlineData("{{$x := 1}}{{if true}}{{$x := 2}}{{end}}{{$x}}", "1")]
    [InlineData("{{.ID}} {{.Count}} {{.Ratio}} {{.On}}", "abc 3 1.5 true")]
    [InlineData("{{.Cmd}} {{.Labels}} {{.State}}", "[sh -c true] map[a:1 b:2] {true 7}")]
    [InlineData("{{.Ports}}", "map[80/tcp:[{0.0.0.0 8080}] 90/udp:<nil>]")]
    [InlineData("{{(index (index .Ports \"80/tcp\") 0).HostPort}}", "8080")]
    [InlineData("{{index .Labels \"a\"}}{{index .Labels \"x\"}}{{index .Cmd 1}}", "1-c")]
    [InlineData("{{len .Cmd}} {{len .Id}} {{len .Labels}} {{slice .Id 1 2}} {{slice .Cmd 1}}", "3 3 2 b [-c true]")]
    [InlineData("{{and .Id .Count}} {{or .None .Id}} {{not .On}} {{and .None (index .Cmd 9)}}", "3 abc false <nil>")]
    [InlineData("{{eq .Count 1 3}} {{lt .Count 4}} {{ge .Ratio 1.5}} {{ne .Id \"x\"}}", "true true true true")]
    [InlineData(
        "{{printf \"%-5s|%5d|%05d|%.2f|%q|%v|%x\" .Id .Count .Count .Ratio .Id .On 255}}",
        "abc  |    3|00003|1.50|\"abc\"|true|ff"
    )]
    [InlineData("{{print .Count 4 \"a\" .Id}}{{println .Id}}", "3 4aabcabc\n")]
    [InlineData("{{.Id | printf \"%s-%s\" \"x\"}}", "x-abc")]
    [InlineData("{{define \"t\"}}[{{.}}]{{end}}{{template \"t\" .Id}}{{block \"u\" .Count}}({{.}}){{end}}", "[abc](3)")]
    [InlineData("{{0444}} {{0o444}} {{-0b11}} {{0}} {{0.5}}", "292 292 -3 0 0.5")]
    [InlineData("{{'a'}} {{0x10}} {{`r\\`}} {{\"\\u00e9\\x41\"}}", "97 16 r\\ éA")]
    [InlineData("{{join .Cmd \" \"}}", "sh -c true")]
    [InlineData("{{- .Id -}}  x", "abcx")]
    [InlineData("{{.State.Health}} {{.SizeRw}} {{.Variant}}{{.Peers}}", "<nil> <nil> []")]
    [InlineData("{{eq .Variant \"\"}} {{if .State.Health}}x{{end}}{{len .Peers}}", "true 0")]
    [InlineData("{{.Labels.nope}} {{.Labels.nope.more}}{{if .Labels.nope}}x{{end}}", "<no value> <no value>")]
    public void Templates_yield_the_same_results_as_Go(string template, string expected)
    {
        using var json = JsonDocument.Parse(Data);
        Assert.Equal(expected, Template.Parse(template).Execute(json.RootElement));
    }

    [Theory]
    [InlineData("{{.Nope}}", "map has no entry for key \"Nope\"")]
    [InlineData("{{.State.Health.Status}}", "map has no entry for key \"Health\"")]
    [InlineData("{{.Id.Nope}}", "can't evaluate field Nope in type string")]
    [InlineData("{{index .Cmd 3}}", "index out of range: 3")]
    [InlineData("{{eq .Id 1}}", "incompatible types for comparison")]
    [InlineData("{{range .On}}{{end}}", "range can't iterate over true")]
    [InlineData("{{break}}", "{{break}} outside {{range}}")]
    [InlineData("{{template \"t\"}}", "template \"t\" not defined")]
    [InlineData("{{not}}", "wrong number of args for not")]
    [InlineData("{{|}}", "missing value for command")]
    [InlineData("{{(.Id}}", "unclosed left paren")]
    [InlineData("{{if .Id}}{{else}}{{else}}{{end}}", "expected end; found {{else}}")]
    public void An_error_message_names_the_cause(string template, string reason)
    {
        using var json = JsonDocument.Parse(Data);
        var error = Assert.Throws<TemplateException>(() => Template.Parse(template).Execute(json.RootElement));
        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Deeply_nested_templates_are_rejected()
    {
        var nested = string.Concat(Enumerable.Repeat("{{if true}}", 10_000)) + string.Concat(Enumerable.Repeat("{{end}}", 10_000));
        Assert.Contains("nested", Assert.Throws<TemplateException>(() => Template.Parse(nested)).Message, StringComparison.Ordinal);
        Assert.Throws<TemplateException>(() => Template.Parse("{{" + new string('(', 10_000)));
    }
}
