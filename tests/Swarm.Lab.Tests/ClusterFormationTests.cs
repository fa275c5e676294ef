using System.Net;
using Microsoft.AspNetCore.Http;
using Swarm.Api.Client;
using Swarm.Lab.Members;
using Swarm.Lab.Nodes;
using Swarm.Lab.State;

namespace Swarm.Lab.Tests;

public sealed class ClusterFormationTests
{
    private const string NoLeader = """{"message":"no leader"}""";
    private const string ReadyLeader =
        """[{"ID":"a","Description":{"Hostname":"m1"},"Status":{"State":"ready"},"ManagerStatus":{"Leader":true}}]""";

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

    [Fact]
    public async Task Lab_waits_through_an_election()
    {
        var refusals = 2;
        await using var manager = await FakeEngine.StartAsync(context =>
        {
            context.Response.StatusCode = refusals-- > 0 ? 503 : 200;
            return context.Response.WriteAsync(context.Response.StatusCode == 200 ? ReadyLeader : NoLeader);
        });
        await WaitReadyAsync(manager, patience: TimeSpan.FromMinutes(1));
        Assert.Equal(3, manager.Requests.Count);
    }

    [Fact]
    public async Task Lab_that_gives_up_names_the_answer_of_its_manager()
    {
        await using var manager = await FakeEngine.AnsweringAsync(503, NoLeader);
        var failure = await Assert.ThrowsAsync<LabException>(() => WaitReadyAsync(manager, patience: TimeSpan.Zero));
        Assert.EndsWith("no leader", failure.Message, StringComparison.Ordinal);
    }

    private static async Task WaitReadyAsync(FakeEngine manager, TimeSpan patience)
    {
        using var temporary = new TemporaryHost();
        var record = Records.Lab(managers: 1, workers: 0);
        new LabStore(temporary.Host).Save(record);
        var lab = Lab.Open(temporary.Host, record.Name);
        Directory.CreateDirectory(lab.Paths("m1").Run);
        File.CreateSymbolicLink(lab.Paths("m1").Socket, manager.Client.Endpoint.SocketPath!);
        await new LabCluster(lab, ["m1"]) { Patience = patience }.WaitReadyAsync(new Dictionary<string, string> { ["m1"] = "a" }, default);
    }

    private static Task Failure(HttpStatusCode status) => Task.FromException(new EngineClientException(status, "no"));
}
