using System.Net;
using Swarm.Api.Client;
using Swarm.Lab.Nodes;

namespace Swarm.Lab.Tests;

public sealed class ClusterFormationTests
{
    [Fact]
    public async Task Join_that_reached_no_manager_is_repeated()
    {
        var answers = new Queue<Task>([Failure(HttpStatusCode.ServiceUnavailable), Task.CompletedTask]);
        List<string> reasons = [];
        await ClusterFormation.RetryWhileUnavailableAsync(answers.Dequeue, reasons.Add);
        Assert.Empty(answers);
        Assert.Equal(["no"], reasons);
    }

    [Theory]
    [InlineData(HttpStatusCode.ServiceUnavailable, 2)]
    [InlineData(HttpStatusCode.BadRequest, 0)]
    public async Task Join_that_keeps_failing_reports_its_error(HttpStatusCode status, int retries)
    {
        List<string> reasons = [];
        await Assert.ThrowsAsync<EngineClientException>(() =>
            ClusterFormation.RetryWhileUnavailableAsync(() => Failure(status), reasons.Add)
        );
        Assert.Equal(retries, reasons.Count);
    }

    private static Task Failure(HttpStatusCode status) => Task.FromException(new EngineClientException(status, "no"));
}
