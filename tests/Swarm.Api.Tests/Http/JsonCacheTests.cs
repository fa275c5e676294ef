using System.Text;
using Microsoft.AspNetCore.Http;
using Swarm.Api.Http;
using Swarm.Api.Wire;

namespace Swarm.Api.Tests.Http;

public sealed class JsonCacheTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(3)]
    public async Task List_has_the_bytes_of_an_ordinary_response_and_describes_each_record_once(int count)
    {
        var records = Enumerable.Range(0, count).Select(index => new Service { ID = $"<é\"{index}>" }).ToList();
        var described = 0;
        var cache = new JsonCache<Service, Service>(SwarmJson.Default.Service);
        var expected = await AnswerAsync(context => context.WriteJsonAsync(records, SwarmJson.Default.IReadOnlyListService));

        Assert.Equal(expected, await AnswerAsync(context => cache.WriteListAsync(context, records, Describe)));
        Assert.Equal(expected, await AnswerAsync(context => cache.WriteListAsync(context, records, Describe)));
        Assert.Equal(count, described);

        Service Describe(Service record)
        {
            described++;
            return record;
        }
    }

    private static async Task<(string? Type, long? Length, string Body)> AnswerAsync(Func<HttpContext, Task> write)
    {
        using var body = new MemoryStream();
        var context = new DefaultHttpContext { Response = { Body = body } };
        await write(context);
        return (context.Response.ContentType, context.Response.ContentLength, Encoding.UTF8.GetString(body.ToArray()));
    }
}
