using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Swarm.Api.Http;

namespace Swarm.Api.Tests.Http;

public sealed class QueryTests
{
    /// <summary>docker-py sends both the name of a Dockerfile and its content as the same parameter.</summary>
    [Fact]
    public void First_value_of_a_repeated_parameter_is_used()
    {
        var context = new DefaultHttpContext
        {
            Request = { QueryString = new QueryString("?dockerfile=name&dockerfile=content&force=1&force=0&empty=&n=3&n=x") },
        };
        Assert.Equal("name", context.QueryString("dockerfile"));
        Assert.Equal(["name", "content"], context.QueryStrings("dockerfile"));
        Assert.Equal(
            (true, false, true),
            (context.QueryBool("force"), context.QueryBool("empty", fallback: true), context.QueryBool("absent", fallback: true))
        );
        Assert.Equal(3, context.QueryInt("n"));
    }

    [Theory]
    [InlineData("/containers/a/kill", "a+b")]
    [InlineData("/v1.45/volumes/prune?key=query", "a+b")]
    [InlineData("/images/team/app/tag", "a+b")]
    [InlineData("/images/create", "a+b")]
    [InlineData("/images/create?fromSrc=-", "")]
    [InlineData("/images/load", "")]
    public async Task Form_holds_parameters_unless_the_route_takes_a_body(string path, string value)
    {
        await using var host = await TestHost.StartAsync(routes =>
            routes.MapPost("/{**path}", context => context.Response.WriteAsync(context.QueryString("key")))
        );
        using var form = new StringContent("key=a%2Bb", Encoding.UTF8, "application/x-www-form-urlencoded");
        using var response = await host.Client.PostAsync(new Uri(path, UriKind.Relative), form);
        Assert.Equal(value, await response.Content.ReadAsStringAsync());
    }
}
