using System.Net;
using System.Text.Json;
using Swarm.Model;

namespace Swarm.Api.Tests;

public sealed class DryRunTests
{
    private const string Route = "/swarm/dry-run";
    private const string Web = """{"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"busybox"}}}""";
    private const string Global = """{"Name":"web","Mode":{"Global":{}},"TaskTemplate":{"ContainerSpec":{"Image":"busybox"}}}""";
    private const string Demoted = """{"Role":"worker","Availability":"active"}""";

    [Fact]
    public async Task New_service_is_placed_and_not_created()
    {
        await using var host = await ClusterHost.StartManagerAsync();
        var index = host.Store.View.Index;

        var result = await host.PostAsync(Route, "{\"CreateServices\":[" + Web + "]}");

        Assert.Equal("web.1 would start on n1", LineOf(result));
        var task = Assert.Single(result.GetProperty("Tasks").EnumerateArray());
        Assert.Equal("start", task.GetProperty("Action").GetString());
        Assert.Equal(FakeNode.NodeId, task.GetProperty("ToNodeID").GetString());
        Assert.Equal(index, host.Store.View.Index);
    }

    [Fact]
    public async Task Removed_node_keeps_its_name_in_the_answer_and_stays()
    {
        await using var host = await ClusterHost.StartManagerAsync();
        await host.PostAsync("/services/create", Web, HttpStatusCode.Created);
        var worker = new Node
        {
            Id = "worker",
            Description = new() { Hostname = "w1" },
            Status = new() { State = NodeState.Ready },
        };
        await host.CommitAsync(all => all.Create(worker).Create(ServiceTasks.Running(host.Store.View.Services.Single(), 1, worker.Id)));
        var index = host.Store.View.Index;

        var result = await host.PostAsync(Route, """{"RemoveNodes":[{"ID":"w1","Force":true}]}""");

        Assert.Contains("move from w1 to n1", LineOf(result));
        Assert.Equal(index, host.Store.View.Index);
    }

    [Theory]
    [InlineData("POST", "/services/create", Web, "{\"CreateServices\":[" + Web + "]}")]
    [InlineData("POST", "/services/create", "{}", "{\"CreateServices\":[{}]}")]
    [InlineData("POST", "/services/web/update", Global, "{\"UpdateServices\":[{\"ID\":\"web\",\"Spec\":" + Global + "}]}")]
    [InlineData("POST", "/services/none/update", Web, "{\"UpdateServices\":[{\"ID\":\"none\",\"Spec\":" + Web + "}]}")]
    [InlineData("POST", "/services/web/update?rollback=previous", Web, "{\"RollBackServices\":[{\"ID\":\"web\"}]}")]
    [InlineData("POST", "/nodes/n1/update", Demoted, "{\"UpdateNodes\":[{\"ID\":\"n1\",\"Spec\":" + Demoted + "}]}")]
    [InlineData("DELETE", "/nodes/n1", null, "{\"RemoveNodes\":[{\"ID\":\"n1\"}]}")]
    [InlineData("DELETE", "/nodes/other", null, "{\"RemoveNodes\":[{\"ID\":\"other\"}]}")]
    public async Task Refusal_is_that_of_the_real_request(string method, string path, string? body, string tried)
    {
        await using var host = await ClusterHost.StartManagerAsync();
        await host.PostAsync("/services/create", Web, HttpStatusCode.Created);
        var separator = path.Contains('?', StringComparison.Ordinal) ? '&' : '?';
        var version = host.Store.View.Services.Single().Meta.Version;

        var real = await host.ErrorAsync(new HttpMethod(method), $"{path}{separator}version={version}", body);

        Assert.Equal(real, await host.ErrorAsync(HttpMethod.Post, Route, tried));
    }

    [Theory]
    [InlineData("true")]
    [InlineData("false")]
    public async Task Check_of_a_stack_places_its_tasks_only_on_request(string isRecorded)
    {
        await using var host = await ClusterHost.StartManagerAsync();
        const string steps = """
            "Used":{"Stack":"shop"},
            "Networks":[{"Name":"shop_default","Driver":"overlay"}],
            "Secrets":[{"Name":"shop_key","Data":"YQ=="}],
            "Services":[{"Name":"shop_web","Labels":{"com.docker.stack.namespace":"shop"},"TaskTemplate":{
            "Networks":[{"Target":"shop_default"}],
            "ContainerSpec":{"Image":"busybox","Secrets":[{"SecretName":"shop_key","File":{"Name":"key","UID":"0","GID":"0"}}]}}}]}
            """;
        var index = host.Store.View.Index;

        var plain = await host.PostAsync("/swarm/stack/check", "{\"IsRecorded\":" + isRecorded + "," + steps);
        var check = await host.PostAsync("/swarm/stack/check", "{\"WantsForecast\":true,\"IsRecorded\":" + isRecorded + "," + steps);

        Assert.False(plain.TryGetProperty("Forecast", out _));
        Assert.Equal("[]", check.GetProperty("Refusals").GetRawText());
        Assert.Equal("shop_web.1 would start on n1", LineOf(check.GetProperty("Forecast")));
        Assert.Equal(index, host.Store.View.Index);
    }

    [Theory]
    [InlineData("key", 0)]
    [InlineData("other", 1)]
    public async Task Check_accepts_a_version_number_that_another_deployment_has_just_taken(string takenBy, int refusals)
    {
        await using var host = await ClusterHost.StartManagerAsync();
        await host.PostAsync("/secrets/create", SecretOf(takenBy), HttpStatusCode.Created);

        var check = await host.PostAsync("/swarm/stack/check", $$"""{"IsRecorded":true,"Secrets":[{{SecretOf("key")}}]}""");

        Assert.Equal(refusals, check.GetProperty("Refusals").GetArrayLength());

        static string SecretOf(string key) =>
            $$"""{"Name":"shop_key.2","Labels":{"{{StackName.Label}}":"shop","{{ProjectLabels.Key}}":"{{key}}"},"Data":"YQ=="}""";
    }

    [Fact]
    public async Task Promoted_node_meets_a_constraint_on_the_role()
    {
        await using var host = await ClusterHost.StartManagerAsync();
        const string spec = """
            {"Name":"web","Mode":{"Global":{}},
            "TaskTemplate":{"Placement":{"Constraints":["node.role==manager"]},"ContainerSpec":{"Image":"busybox"}}}
            """;
        await host.PostAsync("/services/create", spec, HttpStatusCode.Created);
        var worker = new Node
        {
            Id = "worker",
            Description = new() { Hostname = "w1" },
            Status = new() { State = NodeState.Ready },
        };
        await host.CommitAsync(all => all.Create(worker));

        var result = await host.PostAsync(Route, """{"UpdateNodes":[{"ID":"w1","Spec":{"Role":"manager","Availability":"active"}}]}""");

        Assert.Contains("start on w1", result.GetProperty("Lines").GetRawText());
        Assert.Equal(NodeRole.Worker, host.Store.View.Nodes.Find("worker")!.Role);
    }

    [Fact]
    public async Task Empty_request_runs_no_loops()
    {
        await using var host = await ClusterHost.StartManagerAsync();
        await host.PostAsync("/services/create", Web, HttpStatusCode.Created);

        Assert.Equal("No task would start, move or stop", LineOf(await host.PostAsync(Route, "{}")));
    }

    [Fact]
    public async Task Dry_rebalance_has_the_warnings_of_its_forecast()
    {
        await using var host = await ClusterHost.StartManagerAsync();
        await host.PostAsync("/services/create", Web, HttpStatusCode.Created);

        var result = await host.PostAsync("/services/web/rebalance?dryRun=true", "{}");

        Assert.Contains("The cluster is changing already (web)", result.GetProperty("Warnings").GetRawText());
    }

    [Fact]
    public async Task Line_of_a_task_that_waits_is_a_warning()
    {
        await using var host = await ClusterHost.StartManagerAsync();
        const string body = """
            {"CreateServices":[{"Name":"web",
            "TaskTemplate":{"Placement":{"Constraints":["node.hostname==none"]},"ContainerSpec":{"Image":"busybox"}}}]}
            """;

        var line = Assert.Single((await host.PostAsync(Route, body)).GetProperty("Lines").EnumerateArray());

        Assert.True(line.GetProperty("IsWarning").GetBoolean());
    }

    [Fact]
    public async Task Demotion_says_what_it_has_not_checked()
    {
        await using var host = await ClusterHost.StartManagerAsync();
        var manager = new Node
        {
            Id = "m2",
            Role = NodeRole.Manager,
            Spec = new() { Role = NodeRole.Manager },
        };
        await host.CommitAsync(all => all.Create(manager));

        var result = await host.PostAsync(Route, "{\"UpdateNodes\":[{\"ID\":\"m2\",\"Spec\":" + Demoted + "}]}");

        Assert.Contains("is refused if no other takes them", result.GetProperty("Warnings").GetRawText());
    }

    [Fact]
    public void Forecast_of_a_stack_has_the_options_of_its_deployment()
    {
        var steps = new Swarm.Api.Wire.StackSteps(null, null, null, null, null) { StopJobs = true, RollbackOnFailure = true };

        var release = Swarm.Api.Stacks.DeploymentEndpoints.ReleaseOf("shop", [], Swarm.Api.Stacks.StackRehearsal.RequestOf(steps));

        Assert.Equal((true, true), (release.StopsJobs, release.RollsBackOnFailure));
    }

    private static string? LineOf(JsonElement result) => result.GetProperty("Lines")[0].GetProperty("Text").GetString();
}
