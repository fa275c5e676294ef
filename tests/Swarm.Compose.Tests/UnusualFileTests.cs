using Swarm.Compose.Conversion;
using Swarm.Model.Templates;

namespace Swarm.Compose.Tests;

/// <summary>What Compose accepts although a cluster or strict YAML does not, and the edges of limits.</summary>
public sealed class UnusualFileTests : IDisposable
{
    private readonly Files _files = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    public void Dots_become_hyphens_and_the_written_name_stays_an_alias()
    {
        var stack = Convert(
            """
            services:
              web: {image: x, depends_on: [xmpp.meet], networks: [meet.jitsi]}
              xmpp.meet: {image: x, networks: [meet.jitsi]}
            networks: {meet.jitsi: }
            """
        );

        var attachment = stack.Services[0].Spec.TaskTemplate!.Networks![0];
        Assert.Equal(["shop_xmpp-meet", "shop_web"], stack.Services.Select(service => service.Name));
        Assert.Equal(("shop_meet-jitsi", "shop_meet-jitsi"), (stack.Networks.Single().Name, attachment.Target));
        Assert.Equal(["xmpp.meet"], attachment.Aliases);
        Assert.Equal("shop_xmpp.meet", _files.Convert().Services[0].Name);
    }

    [Theory]
    [InlineData("services: {a.b: {image: x}, a-b: {image: x}}")]
    [InlineData("{services: {web: {image: x, networks: [a.b, a-b]}}, networks: {a.b: {}, a-b: {}}}")]
    public void Names_that_would_become_one_must_be_renamed(string compose)
    {
        Assert.Matches("compose.yaml:1: .*rename one", Files.ErrorOf(() => Convert(compose)));
        Convert(compose.Replace("a-b", "other", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("{{.Service.Name}}", "web")]
    [InlineData("Hello {{ user.name }}", null)]
    [InlineData("{{.Name}} of {{.Service.Name}}", null)]
    [InlineData("{{{`x`}}} {{- {{{{", null)]
    public void Braces_that_are_no_template_reach_the_task_as_text(string value, string? expanded)
    {
        var stack = Convert($"services:\n  web:\n    image: x\n    environment: ['TEXT={value}']");

        Assert.Equal($"TEXT={expanded ?? value}", new TaskTemplate(new() { ServiceName = "web" }, new()).Expand(VariablesOf(stack)));
        Assert.Equal(expanded is null, stack.Warnings.Any(warning => warning.Contains("variable TEXT", StringComparison.Ordinal)));
        Assert.Equal($"TEXT={value}", VariablesOf(_files.Convert()));
    }

    [Theory]
    [InlineData("{a: &x 1, b: *x, c: &y '3', d: &z 4}", "a=1,b=1,c=3,d=4")]
    [InlineData("a: \"one\n      \\\"two\\\"\nthree\"\n      b: \"x\\\r\n      y\n\n      \"", "a=one \"two\" three,b=xy\n")]
    [InlineData("a: 'one\n      two'", "a=one two")]
    public void Yaml_is_read_as_by_Compose(string variables, string expected) =>
        Assert.Equal(expected, VariablesOf(Convert($"services:\n  web:\n    image: x\n    environment:\n      {variables}")));

    [Fact]
    public void A_forgotten_quote_is_named_by_its_line() =>
        Assert.Contains("quote in line 3", Files.ErrorOf(() => Convert("services:\n  web:\n    image: \"x\n    user: \"me\"\n")));

    [Fact]
    public void A_long_range_of_ports_names_the_limit_and_can_be_split()
    {
        Assert.Contains("limit of 1000 ports", Files.ErrorOf(() => Convert("services: {web: {image: x, ports: [2000-3000]}}")));
        Assert.Equal(1001, Convert("services: {web: {image: x, ports: [2000-2999, 3000]}}").Services[0].Spec.EndpointSpec!.Ports!.Count);
    }

    [Theory]
    [InlineData("secrets: {key: {file: data}}", 511_999)]
    [InlineData("secrets: {key: {environment: DATA}}", 511_999)]
    [InlineData("configs: {key: {file: data}}", 1_023_999)]
    public void Content_that_the_manager_would_refuse_is_refused_with_the_file(string entry, int largest)
    {
        ConvertWith(largest);
        Assert.Contains($"larger than {largest} bytes", Files.ErrorOf(() => ConvertWith(largest + 1)));

        void ConvertWith(int size)
        {
            _files.Variables["DATA"] = new string('x', size);
            _files.With("data", _files.Variables["DATA"]);
            Convert("services: {web: {image: x}}\n" + entry);
        }
    }

    private static string VariablesOf(Stack stack) => string.Join(',', stack.Services[0].Spec.TaskTemplate!.ContainerSpec!.Env!);

    private Stack Convert(string compose) => StackConversion.ConvertWithBuilds(_files.With("compose.yaml", compose).Load());
}
