using System.Text.Json;
using Swarm.Model.Templates;

namespace Swarm.Parsers.Tests.Fuzzing;

public sealed class TemplateFuzzTests(ITestOutputHelper output)
{
    private static readonly Grammar Grammar = new(
        """
        template → {{$a := "ab"}}{{$b := .List}}{{define "t"}}«node»{{end}}«node»«node*»
        node → text ¦ {{«pipe»}} ¦ {{«call»}} ¦ ·{{- «value» -}}↵ ¦ {{/* c */}} ¦ {{$a = «pipe»}} ¦ {{$b := «pipe»}}
          ¦ {{template "t" «value»}}
          ¦ {{if «pipe»}}«node*»«else»{{end}} ¦ {{with «pipe»}}«node*»«else»{{end}} ¦ {{range «list»}}«node*»«exit»{{end}}
          ¦ {{range $i, $a := «list»}}«node*»{{else}}«node»{{end}} ¦ {{block "u" .}}«node»{{end}} ¦ {{$a = print $a $a}}
        else → ¦ {{else}}«node» ¦ {{else if «pipe»}}«node»«else» ¦ {{else with «value»}}«node»
        exit → ¦ ¦ {{break}} ¦ {{continue}}
        pipe → «value» ¦ «call» ¦ «value» | «unary» ¦ «call» | printf "«verb»"
        call → «unary» «value» ¦ «binary» «value» «value» ¦ printf "«verb»«verb*»" «value» «value» ¦ slice «value» «number» «number»
          ¦ index «list» «number» ¦ index «value» «string» ¦ join «list» «string» ¦ call $.Method «value»
        unary → print ¦ println ¦ html ¦ js ¦ urlquery ¦ len ¦ not
        binary → print ¦ and ¦ or ¦ eq ¦ ne ¦ lt ¦ ge ¦ index ¦ slice ¦ join
        verb → %v ¦ %«flag»«width»«letter» ¦ %«flag»«width».«width»«letter»
        flag → ¦ 0 ¦ - ¦ + ¦ #
        width → ¦ 1 ¦ 0 ¦ 9 ¦ 9999 ¦ «number»
        letter → s ¦ v ¦ q ¦ d ¦ x ¦ X ¦ o ¦ b ¦ c ¦ f ¦ e ¦ g ¦ t ¦ T ¦ %
        value → «string» ¦ «number» ¦ «list» ¦ $a ¦ . ¦ $ ¦ $.Text ¦ $.Json.Real ¦ $.Json.Absent ¦ $.Json.None ¦ nil ¦ true ¦ 'x' ¦ («pipe»)
        list → $.List ¦ $b ¦ $.Map ¦ $.Labels ¦ $.Bytes ¦ $.Json ¦ $.Json.Items ¦ 3 ¦ 30
        string → "a" ¦ "" ¦ "😀é" ¦ `<\n>` ¦ "\x00\u20ac\U0001F600"
        """
    );

    private static readonly Dictionary<string, object?> Data = new()
    {
        ["Text"] = "text",
        ["List"] = new object?[] { "a", 2, null, 1.5 },
        ["Bytes"] = new byte[] { 0, 255 },
        ["Labels"] = new Dictionary<string, string> { ["a"] = "b" },
        ["Map"] = new TemplateMap([("a", 1), ("b", "c")], ""),
        ["Method"] = (TemplateFunction)(arguments => arguments.Count),
        ["Json"] = JsonElement.Parse("""{"Items": [1, "a", {"b": null}], "Real": 1e300, "None": null, "Labels": {}}"""),
    };

    [Fact]
    public void Templates_are_expanded_or_refused() =>
        new Fuzzer(output).Run(
            5000,
            Target.Of<TemplateException>("templates", Grammar.Of("template"), text => Template.Parse(text).Execute(Data), Cost.MaxAllocated)
        );
}
