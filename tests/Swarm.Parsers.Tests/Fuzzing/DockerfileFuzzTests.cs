using System.Text.RegularExpressions;
using Swarm.Images;
using Swarm.Images.Dockerfiles;

namespace Swarm.Parsers.Tests.Fuzzing;

public sealed class DockerfileFuzzTests(ITestOutputHelper output)
{
    private static readonly Grammar Grammar = new(
        """
        dockerfile → «directive»ARG A=«word»↵«stage»«stage*»
        directive → ¦ ¦ # syntax=docker/dockerfile:1↵ ¦ # escape=`↵ ¦ # check=skip=all;error=true↵ ¦ # check=experimental=all↵
        stage → FROM «base»↵«line»«line*»
        base → busybox ¦ busybox AS a ¦ a ¦ --platform=$BUILDPLATFORM ${A:-a} as B ¦ scratch
        line → «instruction»↵ ¦ # A comment↵«instruction»↵ ¦ # check=skip=UndefinedVar↵«instruction»↵ ¦ ONBUILD «instruction»↵
        instruction → ENV A=«word» B=«word» ¦ ENV A «word» ¦ ARG A ¦ ARG B=«word» C ¦ LABEL a=«word» \↵  b=«word» ¦ WORKDIR /«word»
          ¦ USER «word»
          ¦ EXPOSE «number» 1-«number»/udp ¦ VOLUME «list» ¦ CMD «list» ¦ ENTRYPOINT «list» ¦ SHELL ["a", "«json»"] ¦ STOPSIGNAL «number»
          ¦ HEALTHCHECK --interval=«duration» --retries=«number» CMD «list» ¦ COPY --from=a --chmod=«number» «word» / ¦ ADD «word» secret /
          ¦ RUN --mount=«mount» «list» ¦ COPY <<«end» /a↵«word»↵E ¦ RUN <<E cat <<«end»↵a↵E↵«word»↵E ¦ RUN echo $((1 << 2))
        end → E ¦ -E ¦ "E" ¦ ·E
        mount → type=cache,target=/«word»,uid=«number»,mode=«number» ¦ type=secret,id=«word»,required ¦ type=ssh
          ¦ from=a,source=«word»,target=/
          ¦ type=tmpfs,target=/t,size=«size»
        list → a ¦ «word» «word» ¦ ["«json»", "b"] ¦ []
        json → a ¦ \u0000 ¦ \ud83d ¦ 😀 ¦ $A
        word → a ¦ $A ¦ $A$A ¦ ${B} ¦ "«word» «word»" ¦ '«word»' ¦ ${A«modifier»«word»} ¦ ${A«trim»«glob»} ¦ ${PATH/«glob»/«word»}
          ¦ ${A//«glob»/«word»} ¦ \$ ¦ 😀
        modifier → :- ¦ - ¦ :+ ¦ + ¦ :?
        trim → # ¦ ## ¦ % ¦ %%
        ignore → «rule»«rule*»
        rule → «glob»↵ ¦ !«glob»↵ ¦ # c↵ ¦ /«glob»/./«glob»/↵
        glob → «part»«part*»
        part → a ¦ b ¦ * ¦ ** ¦ **/ ¦ / ¦ ? ¦ [a-b] ¦ [^a] ¦ \*
        path → «letter*»«letter*»«letter*»
        letter → a ¦ b ¦ / ¦ *
        """
    );

    [Fact]
    public void Dockerfiles_and_their_patterns_are_evaluated_or_refused() =>
        new Fuzzer(output).Run(
            6000,
            Target.Of<EngineException>("dockerfile", Grammar.Of("dockerfile"), text => Dockerfiles.Evaluate(text, "s*"), Cost.MaxAllocated),
            Target.Of<EngineException>("dockerignore", Grammar.Of("ignore"), text => IgnoreList.Parse(text).Excludes("a/b/ab/" + text)),
            new Target("patterns", PatternAndPath, MatchesAsRegex, Refusal: null, Target.Small)
        );

    private static string PatternAndPath(Random random) => $"{Grammar.Generate("glob", random)} {Grammar.Generate("path", random)}";

    /// <summary>Compares the matcher with regular expressions of the same meaning.</summary>
    private static bool MatchesAsRegex(string input)
    {
        var (pattern, text) = (input.Split(' ')[0], input.Split(' ')[1]);
        var whole = new Regex($"^{Translate(pattern, isPath: false)}\\z");
        var lengths = Enumerable.Range(0, text.Length + 1).ToList();
        var (starts, ends) = (lengths.FindAll(n => whole.IsMatch(text[..n])), lengths.FindAll(n => whole.IsMatch(text[^n..])));
        Assert.Equal(text[starts.FirstOrDefault()..], Patterns.TrimStart(text, pattern, longest: false, new()));
        Assert.Equal(text[starts.LastOrDefault()..], Patterns.TrimStart(text, pattern, longest: true, new()));
        Assert.Equal(text[..^ends.FirstOrDefault()], Patterns.TrimEnd(text, pattern, longest: false, new()));
        Assert.Equal(text[..^ends.LastOrDefault()], Patterns.TrimEnd(text, pattern, longest: true, new()));
        var replaced = new Regex(Translate(pattern, isPath: false)).Replace(text, "X", count: 1);
        Assert.Equal(replaced, Patterns.Replace(text, pattern, "X", all: false, new()));

        var (path, wildcard) = (Translate(pattern, isPath: true), Patterns.Path(pattern, deep: true));
        Assert.Equal(Regex.IsMatch(text, $"^{path}(/.*)?\\z"), wildcard.IsMatch(text, orParent: true));
        Assert.Equal(Regex.IsMatch(text, $"^{path}\\z"), wildcard.IsMatch(text));
        return wildcard.IsMatch(text);
    }

    private static string Translate(string pattern, bool isPath) =>
        Regex.Replace(pattern, isPath ? @"\\\*|\*\*/?|[*?]" : @"\\\*|[*?]", match => match.Value switch
            {
                "**/" => "(.*/)?",
                "**" => ".*",
                "*" => isPath ? "[^/]*" : ".*",
                "?" => isPath ? "[^/]" : ".",
                var escaped => escaped,
            });
}
