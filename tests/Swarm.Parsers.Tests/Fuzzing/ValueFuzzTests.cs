using System.Collections.Immutable;
using Swarm.Compose.Conversion;
using Swarm.Engine;
using Swarm.Engine.Configuration;
using Swarm.Images;
using Swarm.Linux;
using Swarm.Manager.Features.Cron;
using Swarm.Manager.Features.Scaling;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Model;

namespace Swarm.Parsers.Tests.Fuzzing;

public sealed class ValueFuzzTests(ITestOutputHelper output)
{
    private static readonly Grammar Grammar = new(
        """
        cron → swarm.cron=«times»«cronOption*»
        times → «field» «field» «day» «field» «weekday» ¦ «field» «field» * * * * ¦ @daily ¦ @every_second ¦ off
        field → * ¦ 1 ¦ */«number» ¦ 1-«number» ¦ «field»,«field» ¦ «number»
        day → * ¦ L ¦ LW ¦ L-«number» ¦ «number»W ¦ 31 ¦ ?
        weekday → * ¦ MON-FRI ¦ 5L ¦ 1#«number» ¦ H
        cronOption → ↵swarm.cron.timezone=«zone» ¦ ↵swarm.cron.deadline=«duration» ¦ ↵swarm.cron.timeout=«duration»
          ¦ ↵swarm.cron.history=«number» ¦ ↵swarm.cron.days=either
        zone → UTC ¦ Europe/Berlin ¦ Europe ¦ ../a ¦ zone.tab
        site → swarm.http=«address»«another*»«siteOption*»
        another → ,«address»
        address → «host» ¦ http://«host»/a/b ¦ *.«host» ¦ «host»/«number» ¦ «host»:«number»
        host → a.test ¦ b.«host» ¦ xn--a.test ¦ 10.0.0.«number»
        siteOption → ↵swarm.http.port=«number» ¦ ↵swarm.http.redirect=«address» ¦ ↵swarm.http.sticky=true
        scale → swarm.scale=1-«number»«scaleOption»«scaleOption*»
        scaleOption → ↵swarm.scale.cpu=«number» ¦ ↵swarm.scale.cpu=«number»% ¦ ↵swarm.scale.memory=«size» ¦ ↵swarm.scale.requests=«number»
          ¦ ↵swarm.scale.calm=«duration»
        reference → «repository»«tag» ¦ «host»:«number»/«repository»«tag» ¦ [::1]/«repository»
        repository → a ¦ a-b__c ¦ «repository»/«repository» ¦ A
        tag → ¦ :«number» ¦ @sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
        constraint → node.«property»==«wanted» ¦ node.«property» != «wanted»
        property → role ¦ ip ¦ labels.a ¦ LABELS. ¦ platform.arch
        wanted → manager ¦ 10.0.0.0/«number» ¦ ::1 ¦ «number»
        words → a ¦ «words» «words» ¦ "«words»" ¦ '«words»' ¦ \"
        json → 1 ¦ {"a": «json»} ¦ [«json», «json»] ¦ «number» ¦ "\ud83d" ¦ "é" ¦ null ¦ ↵«json» ¦ [1,]
        """
    );

    private static readonly Node Node = new()
    {
        Id = "n",
        Status = new() { Address = "10.0.0.1" },
    };

    [Fact]
    public void Labels_and_short_values_are_read_or_refused() =>
        new Fuzzer(output).Run(
            20_000,
            Target.Of<FormatException>("cron", Grammar.Of("cron"), text =>
                CronSettings.Of(Labelled(text))?.After(DateTimeOffset.UnixEpoch)
            ),
            Target.Of<FormatException>("site", Grammar.Of("site"), text => SiteLabels.Parse(Labelled(text))),
            Target.Of<FormatException>("scale", Grammar.Of("scale"), text => ScaleLabels.Parse(Labelled(text))),
            Target.Of<FormatException>("words", Grammar.Of("words"), text => ShellWords.Split(text)),
            Target.Of<TextFileException>("json", Grammar.Of("json"), text => JsonFile.Parse(text, "daemon.json")),
            Target.Of<EngineException>("reference", Grammar.Of("reference"), ReadReference),
            Test("reference", Manager.Control.ImageReference.IsValid),
            Test("constraint", IsConstraint),
            Test("duration", text => GoDuration.ParseOrNull(text) is not null),
            Test("size", text => ByteSize.TryParse(text, out _))
        );

    private static Target Test(string rule, Func<string, bool> parse) => new(rule, Grammar.Of(rule), parse, Refusal: null, Target.Small);

    private static ServiceSpec Labelled(string lines)
    {
        var pairs = lines.Split('\n').Select(line => line.Split('=', 2)).DistinctBy(pair => pair[0]);
        var labels = pairs.ToImmutableSortedDictionary(pair => pair[0], pair => pair[^1], StringComparer.Ordinal);
        return new ServiceSpec
        {
            Annotations = new() { Name = "web", Labels = labels },
        };
    }

    private static void ReadReference(string text)
    {
        var reference = Images.Images.ImageReference.Parse(text);
        Assert.Equal(reference, Images.Images.ImageReference.TryParse(reference.Canonical, out _));
    }

    private static bool IsConstraint(string text)
    {
        var parsed = Constraint.Parse([text], out var error);
        Assert.Equal(parsed is null, error is not null);
        parsed?[0].IsSatisfiedBy(Node);
        return parsed is not null;
    }
}
