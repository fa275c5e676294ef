using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Swarm.Api.Http;
using Swarm.Api.Images;
using Swarm.Images;

namespace Swarm.Api.Tests.Http;

public sealed class FiltersTests
{
    [Theory]
    [InlineData("{\"name\":[\"web\",\"db\"]}")]
    [InlineData("{\"name\":{\"web\":true,\"db\":true}}")]
    public void Both_json_formats_of_docker_are_accepted(string json)
    {
        var filters = Parse(json);
        Assert.True(filters.Exact("name", "web"));
        Assert.True(filters.Exact("name", "db"));
        Assert.False(filters.Exact("name", "webs"));
        Assert.True(filters.Prefix("name", "webs"));
        Assert.True(filters.Exact("other", "anything"));
    }

    [Theory]
    [InlineData("[]")]
    [InlineData("{")]
    [InlineData("{\"name\":\"web\"}")]
    [InlineData("{\"name\":[1]}")]
    public void Malformed_filters_are_rejected(string json)
    {
        var refused = Assert.Throws<EngineException>(() => Parse(json));
        Assert.Equal((400, "invalid filter"), (refused.Status, refused.Message));
    }

    [Fact]
    public void Label_filter_requires_all_labels()
    {
        var labels = new Dictionary<string, string> { ["a"] = "1", ["b"] = "x=y" };
        Assert.True(Parse("{\"label\":[\"a\",\"b=x=y\"]}").Labels("label", labels));
        Assert.True(Parse("{\"label\":[\"a=\"]}").Labels("label", labels));
        Assert.False(Parse("{\"label\":[\"a=1\",\"c\"]}").Labels("label", labels));
        Assert.False(Parse("{\"label\":[\"a=2\"]}").Labels("label", labels));
    }

    [Theory]
    [InlineData("name", "^n1$", true)]
    [InlineData("name", "^1", false)]
    [InlineData("name", "*", false)]
    [InlineData("label", "env=prod", true)]
    [InlineData("label", "env=", false)]
    [InlineData("label", "empty=", true)]
    public void Objects_of_the_engine_match_patterns_and_whole_labels(string key, string value, bool matches)
    {
        var filters = Parse($$"""{"{{key}}":["{{value}}"]}""");
        var labels = new Dictionary<string, string> { ["env"] = "prod", ["empty"] = "" };
        Assert.Equal(matches, filters.Pattern("name", "n1") && filters.ExactLabels("label", labels));
    }

    private static Filters Parse(string json) =>
        Filters.Read(new DefaultHttpContext { Request = { QueryString = QueryString.Create("filters", json) } }, "name", "label");

    [Fact]
    public async Task Unknown_filter_is_rejected_with_its_name()
    {
        await using var host = await ClusterHost.StartManagerAsync();
        foreach (var path in new[] { "/services", "/nodes", "/tasks", "/networks", "/secrets", "/configs" })
        {
            Assert.Equal((400, "invalid filter 'x'"), await host.ErrorAsync(HttpMethod.Get, $"{path}?filters={{\"x\":[\"y\"]}}"));
        }
    }

    [Theory]
    [InlineData("^[[:alpha:]_]+.[[:digit:]]$")]
    [InlineData(@"\Qweb.1\E$")]
    [InlineData(@"p\_web\.")]
    [InlineData(@"(?P<slot>\.1)")]
    public void Patterns_have_the_syntax_of_Go(string pattern)
    {
        var filters = Filters.Parse($$"""{"name":["{{JsonEncodedText.Encode(pattern)}}"]}""");
        Assert.Equal((true, false), (filters.Pattern("name", "app_web.1"), filters.Pattern("name", "app-web-1")));
    }

    [Fact]
    public void Null_is_no_filter() => Assert.True(Filters.Parse("null").Exact("name", "anything"));

    [Theory]
    [InlineData("app:[0-9]*", "app:1.2", true)]
    [InlineData("app:[^0-9]*", "app:1.2", false)]
    [InlineData("a?p", "app@sha256:0", true)]
    [InlineData("*", "team/app:1", false)]
    public void References_are_shell_patterns(string pattern, string name, bool matches) =>
        Assert.Equal(matches, ReferencePattern.Parse(pattern).Matches(name));
}
